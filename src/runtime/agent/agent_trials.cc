// Tests of backups: which service a trial runs, and what it gets from this box.
#include <unistd.h>

#include <algorithm>

#include "api/find.h"
#include "api/revisions.h"
#include "core/intent/keys.h"
#include "core/intent/notes.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/backup/trial_runner.h"
#include "runtime/crypto/secret_box.h"

namespace hs {
namespace {

constexpr int kLooksBetweenTrials = 5;  // seconds

}  // namespace

TrialHost Agent::HostForTrials() {
  return {.data_dir = std::filesystem::absolute(directory_.path()),
          .self = identity_.node,
          .find = [this](const std::string& name) -> const VolumeDoc* {
            const Document* document = node_->FindDocument(VolumeKey(name));
            return document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
          },
          .tell = [this](Decision decision) { Feed(Happened{std::move(decision)}); },
          .write = [this](auto writes, auto done) { Write(std::move(writes), "", std::move(done)); }};
}

std::shared_ptr<ByteSink> Agent::StartTrial(const ServiceSpec& spec, const CopyPlan& plan,
                                            std::shared_ptr<ByteSink> out) {
  const NodeView view = View();
  Trial trial{{}, copies_->PlacesOf(plan), processes_->containers(), ""};
  TrialOrder& order = trial.order;
  order.data_dir = std::filesystem::absolute(directory_.path());
  order.program_dir = std::filesystem::absolute(options_.program_dir);
  order.node = identity_.node;
  order.node_name = NodeName(view, identity_.node);
  order.work_user = options_.work_user;
  order.agent = getpid();
  order.open_files = options_.replica_files;
  order.allow_host_paths = options_.allow_host_paths;
  order.volume = plan.volume;
  order.spec = spec;
  const Documents documents = DocumentMap(view);
  for (const Mount& mount : spec.mounts) {
    const SecretDoc* secret =
        mount.kind == MountKind::kSecret ? SecretWithMark(documents, mount.source, mount.content) : nullptr;
    if (secret == nullptr) continue;
    const Result<std::string> text = OpenSecret(SecretsOf(identity_), Unkept(*secret));
    if (text) order.secrets.push_back({mount.source, *text, {}});
    if (!text) trial.problem = text.error().message;
  }
  trials_->Tick({view.now, view.wall_ms});
  return trials_->Start(std::move(trial), std::move(out));
}

void Agent::WorkOnBackups(const BackupCommand& command, std::function<void(ApiResponse)> done) {
  if (!backup_verbs_) {
    backup_verbs_ = std::make_unique<BackupVerbRunner>(
        loop_, std::filesystem::absolute(options_.program_dir) / "homeostat",
        std::filesystem::absolute(directory_.path()));
  }
  backup_verbs_->Do(command, std::move(done));
}

void Agent::LookAtTrials() {
  const auto has_copies = [](const DesiredService& service) { return !service.spec.copies.empty(); };
  if (++trial_looks_ % kLooksBetweenTrials != 0 || std::ranges::none_of(node_->Services(), has_copies))
    return;
  const NodeView view = node_->View(ReadClocks());
  trials_->Tick({view.now, view.wall_ms});
  for (const DesiredService& service : node_->Services()) {
    for (const CopyPlan& plan : service.spec.copies) {
      if (trials_->IsDue(plan)) return void(StartTrial(ServiceSpec(service.spec), CopyPlan(plan), nullptr));
    }
  }
}

}  // namespace hs
