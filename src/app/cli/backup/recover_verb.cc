#include "app/cli/backup/recover_verb.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <CLI/CLI.hpp>
#include <algorithm>
#include <memory>
#include <set>
#include <thread>

#include "api/recovery/recovery_plan.h"
#include "api/recovery/saved_json.h"
#include "app/cli/backup/cluster_backup_verb.h"
#include "app/cli/backup/recovery_source.h"
#include "app/cli/times.h"
#include "app/cli/volumes/volume_talk.h"
#include "app/cli/words.h"
#include "core/backup/restic_place.h"
#include "core/model/pool.h"
#include "runtime/os/clock.h"

namespace hs {
namespace {

constexpr const char* kRecoveryPath = "/v1/recovery";
constexpr Duration kRecoveryLook = 200ms;
constexpr Duration kRecoveredHolds = 1s;  // for the doors to take up the services
constexpr Duration kMissingHolds = 5s;    // A shortage may be the controller's word on an earlier stack.
constexpr Duration kAgentAwayMax = 30s;

struct RecoverFlags {
  std::string repository;
  std::string keys;
  std::string snapshot;
  std::string timeout = "5m";
  bool drill = false;
  bool yes = false;
};

template <typename Value>
std::size_t CountNotes(const SavedCluster& saved) {
  return static_cast<std::size_t>(std::ranges::count_if(saved.secrets, [](const SecretDoc& secret) {
    const Document document{.body = secret};
    return TypedNote<Value>::Read(&document).has_value();
  }));
}

std::string DescribeBackup(const ClusterSnapshot& snapshot, const SavedCluster& saved, bool drill) {
  std::string text = fmt::format("found       snapshot {} of the cluster {}, from {}\n",
                                 snapshot.id.substr(0, 8), snapshot.cluster, WhenAndAge(snapshot.saved_ms));
  for (const SavedStack& stack : saved.stacks) {
    std::vector<std::string> services;
    for (const ServiceSpec& service : stack.spec.services) services.push_back(NameInFile(service));
    text += fmt::format("stack       {}, revision {}: {}\n", stack.spec.name, stack.revision,
                        fmt::join(services, ", "));
  }
  for (const FormerVolume& volume : saved.volumes) {
    if (volume.source == FormerVolume::Source::kBackup)
      text += fmt::format("volume      {}, from its newest backup\n", volume.name);
  }
  text += fmt::format("secrets     {} secrets and certificates\n",
                      std::ranges::count_if(saved.secrets, std::not_fn(IsNote), &SecretDoc::name));
  for (const auto& [count, what] : {std::pair(CountNotes<AlertTarget>(saved), "destinations of alerts"),
                                    std::pair(CountNotes<AddedAddress>(saved), "floating addresses"),
                                    std::pair(CountNotes<PoolSpec>(saved), "pools")}) {
    if (count > 0) text += fmt::format("{:<12}{}: {}\n", drill ? "left off" : "also", what, count);
  }
  for (const std::string& sentence : NotCoveredBy(saved)) text += "not covered " + sentence + "\n";
  return text;
}

class Recovery {
 public:
  Recovery(CliContext& context, const RecoverFlags& flags) : context_(context), flags_(flags) {}

  void Run(const FindIdleAgent& find_idle_agent) {
    if (const auto valid = CheckResticPlace(flags_.repository); !valid)
      throw CliError("the repository " + valid.error().message);
    const auto timeout_s = ParseSpan(flags_.timeout);
    if (!timeout_s) throw CliError("--timeout: " + timeout_s.error().message);
    const StartAgent start_agent = find_idle_agent(context_);
    const json::value before =
        start_agent ? json::value(json::object()) : ParseBody(GetFromRecoveryRoute(context_, kRecoveryPath));
    if (!HasDeployedAll(before)) Deploy(Word(before, "cluster"), start_agent);
    Conclude(AwaitReport(std::chrono::seconds(*timeout_s)));
  }

 private:
  bool HasDeployedAll(const json::value& before) const {
    if (Word(before, "state") != "deployed") return false;
    if (IsSameRepository(Word(before, "repository"), flags_.repository) &&
        Word(before, "snapshot").starts_with(flags_.snapshot) && before.at("drill").as_bool() == flags_.drill)
      return true;
    throw CliError(
        fmt::format("this cluster {} from the snapshot {} in {}. Run recover on a newly installed box",
                    before.at("drill").as_bool() ? "is a drill" : "was already recovered",
                    Word(before, "snapshot").substr(0, 8), Word(before, "repository")));
  }

  void Tell(const std::string& text) const {
    if (!context_.options.json) PrintError(text);
  }

  HttpReply Send(const SavedCluster& part, const char* flag = "") {
    request_["part"] = json::parse(SavedClusterToJson(part));
    HttpCall call;
    call.method = "POST";
    call.target = fmt::format("{}?drill={:d}{}", kRecoveryPath, flags_.drill, flag);
    call.body = json::serialize(request_);
    return context_.Raw(call);
  }
  void MustSend(const SavedCluster& part, const char* flag = "") {
    if (const HttpReply reply = Send(part, flag); reply.status != 200) throw CliError(ErrorText(reply));
  }

  // `begun_from` is the cluster of an interrupted recovery, or empty.
  void Deploy(const std::string& begun_from, const StartAgent& start_agent) {
    const RecoverySource source(flags_.repository, flags_.keys);
    Tell("reading " + flags_.repository + "\n");
    const ClusterSnapshot snapshot = source.Choose(flags_.snapshot, begun_from);
    SavedCluster saved = source.Read(snapshot);
    Tell(DescribeBackup(snapshot, saved, flags_.drill));
    for (const std::string& change : AdaptToRepository(saved, flags_.repository, source.keys()))
      Tell("changed     " + change + "\n");
    json::array stacks;
    for (const SavedStack& stack : saved.stacks) stacks.push_back(JsonText(stack.spec.name));
    request_ = {
        {"snapshot", JsonText(snapshot.id)}, {"saved_ms", snapshot.saved_ms}, {"stacks", std::move(stacks)}};
    const std::vector<SavedCluster> parts = PartsToRecover(saved);
    if (!start_agent) MustSend(parts.front(), "&check=1");
    const FirstSettings settings{saved.door_ports.empty() ? std::uint16_t{0} : saved.door_ports.front(),
                                 NeedsHostPaths(flags_.repository)};
    if (!flags_.yes && begun_from.empty()) AskToGoOn(Question(start_agent != nullptr, settings));
    if (start_agent) start_agent(settings);
    MustSend(parts.front());
    Tell("fetching the images and uploaded folders\n");
    failures_ = source.UploadBundles(context_, snapshot, BundlesOf(saved));
    for (std::size_t i = 1; i < parts.size(); ++i) {
      if (parts[i].stacks.empty()) {
        MustSend(parts[i]);
      } else if (const HttpReply reply = Send(parts[i]); reply.status != 200) {
        failures_.push_back("the deploy of " + parts[i].stacks.front().spec.name + ": " + ErrorText(reply));
      }
    }
    if (failures_.empty()) MustSend(parts.front(), "&finish=1");
  }

  std::string Question(bool starts_agent, const FirstSettings& settings) const {
    return fmt::format(
        "{}{}",
        !starts_agent                ? ""
        : settings.allows_host_paths ? "The agent of this box starts, and allows host paths. "
                                     : "The agent of this box starts. ",
        flags_.drill
            ? "These stacks start as a drill, cut off from the outside"
            : "These stacks start, send alerts and make backups. If the old cluster still runs, use --drill");
  }

  // The time limit counts from the last change, and does not run while data is transferred.
  json::value AwaitReport(Duration timeout) {
    Time answered = MonotonicNow(), progressed = answered, unsettled = answered;
    std::set<std::string> told;
    for (;; std::this_thread::sleep_for(kRecoveryLook)) {
      json::value report;
      try {
        report = ParseBody(context_.Get(kRecoveryPath));
      } catch (const CliError& error) {
        if (MonotonicNow() < answered + kAgentAwayMax) continue;
        throw CliError(fmt::format("{}. Run this command again to go on", error.what()));
      }
      const Time now = answered = MonotonicNow();
      for (const char* list : {"restoring", "back"}) {
        for (const json::value& sentence : report.at(list).as_array()) {
          if (!told.insert(TextOf(sentence)).second) continue;
          Tell(TextOf(sentence) + "\n");
          progressed = now;
        }
      }
      if (!report.at("restoring").as_array().empty()) progressed = unsettled = now;
      if (!report.at("waiting").as_array().empty()) unsettled = now;
      const Duration hold = report.at("missing").as_array().empty() ? kRecoveredHolds : kMissingHolds;
      if (now >= unsettled + hold || now > progressed + std::max(timeout, kMissingHolds)) return report;
    }
  }

  void Conclude(json::value report) {
    json::array& missing = report.at("missing").as_array();
    for (const json::value& sentence : report.at("waiting").as_array()) missing.push_back(sentence);
    for (const std::string& failure : failures_) missing.push_back(SafeText(failure));
    report.at("waiting").as_array().clear();
    context_.exit_code = missing.empty() ? 0 : 1;
    if (context_.options.json) return PrintLine(json::serialize(report));
    for (const json::value& sentence : report.at("remarks").as_array())
      PrintLine("note        " + TextOf(sentence));
    PrintLine(
        "note        API tokens, S3 keys, labels of boxes and objects of 'homeostat data' are in no backup");
    for (const json::value& sentence : missing) PrintLine("not back    " + TextOf(sentence));
    if (!missing.empty())
      throw CliError("not everything came back. After you have fixed a cause, this command checks again");
    PrintLine(flags_.drill ? "the drill passed: every stack and volume came back"
                           : "the cluster is recovered. Point your DNS names at its boxes");
  }

  CliContext& context_;
  const RecoverFlags& flags_;
  json::object request_;
  std::vector<std::string> failures_;  // of this run, which the cluster does not know
};

}  // namespace

void AddRecoverVerb(CLI::App& app, CliContext& context, FindIdleAgent find_idle_agent) {
  auto flags = std::make_shared<RecoverFlags>();
  auto* recover =
      app.add_subcommand("recover", "Bring a lost cluster back on a new box, from 'backup cluster'");
  recover->add_option("REPOSITORY", flags->repository, "restic:REPOSITORY, as given to 'backup cluster'")
      ->required();
  recover->add_option(
      "--keys", flags->keys,
      "a file with RESTIC_PASSWORD=... and the store's credentials (default: these environment "
      "variables; a missing password is asked for)");
  recover->add_option("--snapshot", flags->snapshot, "the id of the backup to use (default: the newest)");
  recover->add_flag(
      "--drill", flags->drill,
      "only practice: write nothing to the repository, start no alerts, schedules, pools, certificate "
      "orders or floating addresses, and cut the containers off from the outside");
  recover->add_flag("-y,--yes", flags->yes, "do not ask");
  recover
      ->add_option("--timeout", flags->timeout,
                   "how long to wait while no volume is restored and nothing comes back")
      ->capture_default_str();
  recover->callback(
      [&context, flags, find = std::move(find_idle_agent)] { Recovery(context, *flags).Run(find); });
}

}  // namespace hs
