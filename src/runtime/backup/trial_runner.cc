#include "runtime/backup/trial_runner.h"

#include <random>
#include <utility>

#include "api/backup/backup_test_results.h"
#include "api/exec/exec_frames.h"
#include "core/backup/trial.h"
#include "core/intent/bonds.h"
#include "core/intent/keys.h"
#include "runtime/backup/trial_program.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// The caller's side of a trial. It only says that the caller is still there.
class TrialCaller final : public ByteSink {
 public:
  explicit TrialCaller(std::stop_source given_up) : given_up_(std::move(given_up)) {}
  bool Write(std::string_view) override { return true; }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override { given_up_.request_stop(); }
  void OnGone(std::function<void()>) override {}

 private:
  std::stop_source given_up_;
};

// Fails if one of the places cannot be listed, since that one may have the newest copy.
BackupResult ListAllPlaces(const BackupPlaces& places, const std::stop_token& stop) {
  BackupResult all = places.List(BackupPlace::kCluster, stop);
  if (!all || places.plan.outside.empty()) return all;
  const BackupResult more = places.List(BackupPlace::kOutside, stop);
  if (!more) return Fail(more.error().reaction, places.plan.outside + ": " + more.error().message);
  all->insert(all->end(), more->begin(), more->end());
  return all;
}

// Brings the copy to this box, and names the copy in the order.
Result<void> PrepareTrial(Trial& trial, const std::stop_token& stop, WallMs now_ms) {
  TrialOrder& order = trial.order;
  if (!trial.problem.empty()) return BadInput(trial.problem);
  const auto backups = ListAllPlaces(trial.places, stop);
  if (!backups) return BadInput("the copies cannot be listed: " + backups.error().message);
  const auto backup = BackupToTry(*backups, trial.places.plan, now_ms);
  if (!backup) return std::unexpected(backup.error());
  order.copy = backup->name;
  if (auto room = CheckTrialRoom(order, backup->size); !room) return room;
  const auto made = MakeTrialFolder(order);
  if (!made) return std::unexpected(made.error());
  const std::filesystem::path& file = *made;
  Result<void> got = trial.places.Get(BackupPlace::kCluster, backup->name, file, stop);
  if (!got && !trial.places.plan.outside.empty())
    got = trial.places.Get(BackupPlace::kOutside, backup->name, file, stop);
  if (!got) return BadInput("the copy cannot be fetched: " + got.error().message);
  if (const auto small = ReadFile(file, kEmptyDumpBytesMax); small && IsEmptyDump(*small))
    return BadInput("the copy is empty");
  return {};
}

}  // namespace

TrialRunner::TrialRunner(boost::asio::io_context& loop, TrialHost host)
    : host_(std::move(host)), beside_(loop) {
  for (const ReplicaId id : TrialsIn(host_.data_dir)) {
    beside_.Do(
        [data_dir = host_.data_dir, node = host_.self, id](const std::stop_token&) {
          RemoveTrial(data_dir, node, id);
          return true;
        },
        [](bool) {});
  }
}

void TrialRunner::Tick(Now now) {
  now_ = now;
  for (const Waiting& each : queue_) {
    if (each.out && !each.out->Full()) each.out->Write(ExecFrame('k', ""));
  }
}

bool TrialRunner::IsDue(const CopyPlan& plan) const {
  const VolumeDoc* volume = host_.find(plan.volume);
  if (!queue_.empty() || volume == nullptr || volume->box != host_.self ||
      volume->state != VolumeState::kHere)
    return false;
  if (const auto wait = not_before_.find(plan.volume); wait != not_before_.end() && now_.mono < wait->second)
    return false;
  const bool has_copy = host_.find(CopyNoteOf(plan.volume)) != nullptr;
  return IsTrialDue(plan, has_copy, TrialInNote(host_.find(TrialNoteOf(plan.volume))), now_.wall_ms);
}

std::shared_ptr<ByteSink> TrialRunner::Start(Trial trial, std::shared_ptr<ByteSink> out) {
  std::random_device random;
  trial.order.id = ReplicaId{std::uint64_t{random()} << 32 | random() | 1};
  std::stop_source given_up;
  if (out) out->OnGone([given_up]() mutable { given_up.request_stop(); });
  if (out && !queue_.empty())
    out->Write(ExecFrame('n', "another test runs on " + trial.order.node_name + "; this one waits for it"));
  queue_.push_back({std::move(trial), std::move(out), given_up});
  if (queue_.size() == 1) StartFirst();
  return std::make_shared<TrialCaller>(given_up);
}

TrialRunner::Ended TrialRunner::Perform(Trial trial, const std::stop_token& stop, WallMs now_ms) {
  const Result<void> ready = PrepareTrial(trial, stop, now_ms);
  const TrialOrder& order = trial.order;
  if (!ready) return {order.copy, ready, ""};
  TrialEnd end = RunTrial(order, *trial.containers, stop);
  return {order.copy, std::move(end.ran), std::move(end.output)};
}

void TrialRunner::StartFirst() {
  beside_.Do(
      [trial = queue_.front().trial, given_up = queue_.front().given_up,
       now_ms = now_.wall_ms](const std::stop_token& agent_ends) mutable {
        const std::stop_callback forward(agent_ends, [&given_up] { given_up.request_stop(); });
        Ended ended = Perform(trial, given_up.get_token(), now_ms);
        RemoveTrial(trial.order.data_dir, trial.order.node, trial.order.id);
        return ended;
      },
      [this](const Ended& ended) {
        const Waiting done = std::move(queue_.front());
        queue_.pop_front();
        if (!queue_.empty()) StartFirst();
        if (!done.given_up.stop_requested()) Report(done, ended);
        if (done.out && done.given_up.stop_requested()) done.out->End();
      });
}

void TrialRunner::Report(const Waiting& done, const Ended& ended) {
  const TrialOrder& order = done.trial.order;
  const TrialResult result = JudgeTrial(order.spec.health, ended.copy, ended.ran, now_.wall_ms);
  const VolumeDoc note = NoteOfTrial(order.volume, host_.self, result);
  not_before_[order.volume] = now_.mono + TrialPause(done.trial.places.plan);
  host_.tell({ended.ran ? "backup.tested" : "backup.test-failed", order.spec.name,
              DescribeTrial(order.volume, *TrialInNote(&note))});
  host_.write({{VolumeKey(note.name), note}}, [out = done.out, text = TrialJson(order.volume, result),
                                               output = ended.output](const Result<Stamp>& written) {
    if (!out) return;
    if (!output.empty()) out->Write(ExecFrame('n', "the last output of the service in the test:\n" + output));
    if (!written) out->Write(ExecFrame('n', "the result is not stored: " + written.error().message));
    out->Write(ExecFrame('o', text));
    out->Write(ExecFrame('x', "0"));
    out->End();
  });
}

}  // namespace hs
