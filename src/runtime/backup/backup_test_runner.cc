#include "runtime/backup/backup_test_runner.h"

#include <random>
#include <utility>

#include "api/access/hidden.h"
#include "api/backup/backup_test_results.h"
#include "api/exec/exec_frames.h"
#include "core/backup/backup_tests.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "runtime/backup/backup_test_program.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// The caller's side of a backup test. It only says that the caller is still there.
class BackupTestCaller final : public ByteSink {
 public:
  explicit BackupTestCaller(std::stop_source given_up) : given_up_(std::move(given_up)) {}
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
Result<void> PrepareBackupTest(BackupTest& backup_test, const std::stop_token& stop, WallMs now_ms) {
  BackupTestOrder& order = backup_test.order;
  if (!backup_test.problem.empty()) return BadInput(backup_test.problem);
  const auto backups = ListAllPlaces(backup_test.places, stop);
  if (!backups) return BadInput("the copies cannot be listed: " + backups.error().message);
  const auto backup = BackupToTry(*backups, backup_test.places.plan, now_ms);
  if (!backup) return std::unexpected(backup.error());
  order.copy = backup->name;
  if (auto room = CheckBackupTestRoom(order, backup->size); !room) return room;
  const auto made = MakeBackupTestFolder(order);
  if (!made) return std::unexpected(made.error());
  const std::filesystem::path& file = *made;
  Result<void> got = backup_test.places.Get(BackupPlace::kCluster, backup->name, file, stop);
  if (!got && !backup_test.places.plan.outside.empty())
    got = backup_test.places.Get(BackupPlace::kOutside, backup->name, file, stop);
  if (!got) return BadInput("the copy cannot be fetched: " + got.error().message);
  if (const auto small = ReadFile(file, kEmptyDumpBytesMax); small && IsEmptyDump(*small))
    return BadInput("the copy is empty");
  return {};
}

}  // namespace

BackupTestRunner::BackupTestRunner(boost::asio::io_context& loop, BackupTestHost host)
    : host_(std::move(host)), beside_(loop) {
  for (const ReplicaId id : BackupTestsIn(host_.data_dir)) {
    beside_.Do(
        [data_dir = host_.data_dir, node = host_.self, id](const std::stop_token&) {
          RemoveBackupTest(data_dir, node, id);
          return true;
        },
        [](bool) {});
  }
}

void BackupTestRunner::Tick(Now now) {
  now_ = now;
  for (const Waiting& each : queue_) {
    if (each.out && !each.out->Full()) each.out->Write(ExecFrame('k', ""));
  }
}

bool BackupTestRunner::IsDue(const BackupPlan& plan) const {
  const VolumeDoc* volume = host_.find(plan.volume);
  if (!queue_.empty() || volume == nullptr || volume->box != host_.self ||
      volume->state != VolumeState::kHere)
    return false;
  if (const auto wait = not_before_.find(plan.volume); wait != not_before_.end() && now_.mono < wait->second)
    return false;
  const bool has_copy = host_.find(BackupNoteOf(plan.volume)) != nullptr;
  return IsBackupTestDue(plan, has_copy, BackupTestInNote(host_.find(BackupTestNoteOf(plan.volume))),
                         now_.wall_ms);
}

std::shared_ptr<ByteSink> BackupTestRunner::Start(BackupTest backup_test, std::shared_ptr<ByteSink> out) {
  std::random_device random;
  backup_test.order.id = ReplicaId{std::uint64_t{random()} << 32 | random() | 1};
  std::stop_source given_up;
  if (out) out->OnGone([given_up]() mutable { given_up.request_stop(); });
  if (out && !queue_.empty())
    out->Write(
        ExecFrame('n', "another test runs on " + backup_test.order.node_name + "; this one waits for it"));
  queue_.push_back({std::move(backup_test), std::move(out), given_up});
  if (queue_.size() == 1) StartFirst();
  return std::make_shared<BackupTestCaller>(given_up);
}

BackupTestRunner::Ended BackupTestRunner::Perform(BackupTest backup_test, const std::stop_token& stop,
                                                  WallMs now_ms) {
  const Result<void> ready = PrepareBackupTest(backup_test, stop, now_ms);
  const BackupTestOrder& order = backup_test.order;
  if (!ready) return {order.copy, ready, ""};
  BackupTestEnd end = RunBackupTest(order, *backup_test.containers, stop);
  return {order.copy, std::move(end.ran), std::move(end.output)};
}

void BackupTestRunner::StartFirst() {
  beside_.Do(
      [backup_test = queue_.front().backup_test, given_up = queue_.front().given_up,
       now_ms = now_.wall_ms](const std::stop_token& agent_ends) mutable {
        const std::stop_callback forward(agent_ends, [&given_up] { given_up.request_stop(); });
        Ended ended = Perform(backup_test, given_up.get_token(), now_ms);
        RemoveBackupTest(backup_test.order.data_dir, backup_test.order.node, backup_test.order.id);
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

void BackupTestRunner::Report(const Waiting& done, const Ended& ended) {
  const BackupTestOrder& order = done.backup_test.order;
  BackupTestResult result = JudgeBackupTest(order.spec.health, ended.copy, ended.ran, now_.wall_ms);
  Passwords passwords;
  AddPasswordsOf(order.spec, passwords);
  for (const SecretDoc& opened : order.secrets) passwords.Add(opened.sealed);
  result.cause = passwords.HideInText(RevealQuotes(result.cause));
  const VolumeDoc note = NoteOfBackupTest(order.volume, host_.self, result);
  not_before_[order.volume] = now_.mono + BackupTestPause(done.backup_test.places.plan);
  host_.tell({ended.ran ? "backup.tested" : "backup.test-failed", order.spec.name,
              DescribeBackupTest(order.volume, *QuotedBackupTest(&note))});
  host_.write({{VolumeKey(note.name), note}}, [out = done.out, text = BackupTestJson(order.volume, result),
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
