// homeostat nodes add: installs Homeostat on boxes over ssh and joins them. No box is changed before all have passed the checks.
#include <fmt/format.h>

#include <CLI/App.hpp>
#include <algorithm>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "app/install/add_box.h"
#include "app/install/outcomes.h"
#include "app/install/own_box.h"
#include "app/install/package_files.h"
#include "app/install/shell.h"
#include "app/install/verbs.h"
#include "app/install/watch.h"
#include "core/install/plans.h"

namespace hs::install {
namespace {

// Longer than a silent member takes to be suspected, so that a closed port shows.
constexpr Duration kJoinHold = 5s;

struct AddFlags {
  std::vector<std::string> targets;
  std::vector<std::string> packages;
  std::string timeout = "5m";
};

class Adder {
 public:
  Adder(CliContext& context, const AddFlags& flags)
      : context_(context), flags_(flags), timeout_(ParseTimeout(flags.timeout)) {}

  void Run() {
    files_.Read(flags_.packages);
    own_ = FindOwnBox(context_);
    for (const std::string& target : flags_.targets) {
      Outcome& outcome = outcomes_.emplace_back(Outcome{.target = target});
      Shell& shell = shells_.emplace_back();
      const Result<void> connected = shell.Connect(target);
      if (connected) outcome.Tell("checking");
      const Result<BoxFacts> box = connected ? shell.Probe() : std::unexpected(connected.error());
      // Seen after the probe, which waits while the box finishes an earlier run's join.
      const ClusterSeen now = own_.is_idle ? own_.cluster : SeeCluster(context_);
      const Result<AddPlan> plan = box ? Plan(*box, target, now) : std::unexpected(box.error());
      if (!plan) outcome.Refuse(plan.error().message);
    }
    if (std::ranges::any_of(outcomes_, [](const Outcome& outcome) { return !outcome.error.empty(); }))
      return Conclude(context_, outcomes_, "no box was changed");
    if (std::exchange(own_.is_idle, false)) StartOwnBox(own_, files_);
    for (std::size_t i = 0; i < shells_.size(); ++i) {
      try {
        Add(shells_[i], outcomes_[i]);
      } catch (const CliError& error) {
        if (*error.what() == '\0') throw;  // standard output is closed
        outcomes_[i].Refuse(error.what());
      }
    }
    Conclude(context_, outcomes_, "not all boxes were added");
  }

 private:
  Result<AddPlan> Plan(BoxFacts box, const std::string& target, const ClusterSeen& cluster) {
    // Until this box's node runs, the members are unknown.
    if (own_.is_idle && box.cluster == cluster.id) box.node.clear();
    if (!box.active && files_.all().empty()) files_.RepackInstalled();
    return PlanAdd(box, target, cluster, files_.all(), own_.facts.value_or(BoxFacts()));
  }

  // Probes again: an earlier target may have been the same box.
  void Add(Shell& shell, Outcome& outcome) {
    const Result<BoxFacts> box = shell.Probe();
    const Result<AddPlan> plan =
        box ? Plan(*box, outcome.target, SeeCluster(context_)) : std::unexpected(box.error());
    if (!plan) throw CliError(plan.error().message);
    std::string node_id = box->node;
    if (plan->enables) node_id = AddBox(context_, files_, shell, outcome, *plan);
    const std::string why_not = Await(outcome.Subject(), plan->starts ? kJoinHold : 0s, timeout_, [&] {
      const ClusterSeen cluster = SeeCluster(context_);
      if (const NodeSeen* node = cluster.Find(node_id)) outcome.node = node->name;
      return Look{WhyNotJoined(cluster, node_id)};
    });
    if (!why_not.empty()) {
      throw CliError(fmt::format(
          "Homeostat and its keys are installed on the box, but {}. Run homeostat doctor on that box",
          why_not));
    }
    plan->starts ? outcome.Succeed(context_, "joined", "joined")
                 : outcome.Succeed(context_, "member", "is a member already");
  }

  CliContext& context_;
  const AddFlags& flags_;
  const Duration timeout_;
  PackageFiles files_;
  OwnBox own_;
  std::deque<Shell> shells_;
  std::vector<Outcome> outcomes_;  // in the same order
};

}  // namespace

void AddNodesAddVerb(CLI::App& nodes, CliContext& context) {
  auto* add = nodes.add_subcommand(
      "add",
      "Install Homeostat on boxes over ssh and join them; also starts this box's node if it is not running");
  auto flags = std::make_shared<AddFlags>();
  add->add_option(
         "TARGET", flags->targets,
         "[USER@]HOST[:PORT], or a Host alias from ~/.ssh/config; the user must be root or have sudo rights")
      ->required();
  add->add_option(
         "--package", flags->packages,
         "a .deb or .tar.gz to install, one for each architecture (default: what this box has installed)")
      ->allow_extra_args(false);
  add->add_option("--timeout", flags->timeout, "how long to wait for a new box to join the cluster")
      ->capture_default_str();
  add->callback([&context, flags] { Adder(context, *flags).Run(); });
}

}  // namespace hs::install
