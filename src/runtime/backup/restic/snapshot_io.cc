#include "runtime/backup/restic/snapshot_io.h"

#include <fmt/format.h>

#include <utility>

#include "api/exec/exec_frames.h"
#include "base/check.h"
#include "base/quote.h"
#include "base/text.h"
#include "runtime/backup/catch.h"
#include "runtime/backup/restic/folder_baseline.h"
#include "runtime/container/volume_folder.h"

namespace hs {
namespace {

constexpr int kLivePassesMax =
    4;  // with `stop: false`; a file that is renamed during a pass may fail that pass
constexpr std::size_t kLostFilesListedMax = 1000;

struct LivePass {
  std::shared_ptr<const FolderBaseline> baseline;
  DraftSnapshot draft;
};

// A store that hangs must not keep the services stopped. This allows for 500 files/s and 500 kB/s.
Duration NextPassTimeout(const FolderBaseline& baseline, std::uint64_t bytes) {
  return 2min + std::chrono::seconds(baseline.listing.size() / 500 + bytes / 500'000);
}

Result<LivePass> RunLivePass(const SnapshotOrder& order, const std::stop_token& stop) {
  const std::string& volume = order.plan.volume;
  if (const auto mounted = CheckMirrorMounted(order.data_dir, volume); !mounted)
    return std::unexpected(mounted.error());
  auto taken = TakeBaseline(VolumeFolder(order.data_dir, volume), stop);
  if (!taken) return std::unexpected(taken.error());
  const auto baseline = std::make_shared<const FolderBaseline>(*std::move(taken));
  const bool is_last = order.plan.keeps_running;
  if (const auto plain = is_last ? CheckNoDatabase(*baseline) : Result<void>(); !plain)
    return std::unexpected(plain.error());
  auto draft = order.repository.FirstPass(baseline->folder, stop);
  for (int passes = 1; is_last && draft && !draft->gaps.empty() && passes < kLivePassesMax; ++passes)
    draft = order.repository.NextPass(baseline->folder, false, 0s, stop);
  if (!draft) return std::unexpected(draft.error());
  if (is_last) {  // the next backup reads again what was written during this one
    if (const auto marked = MarkChangedFiles(*baseline); !marked) return std::unexpected(marked.error());
  }
  return LivePass{baseline, *draft};
}

Result<void> RunPassAtRest(const ResticRepository& repository, const LivePass& live,
                           const std::stop_token& stop) {
  const FolderBaseline& baseline = *live.baseline;
  const auto changes = MarkChangedFiles(baseline);
  if (!changes) return std::unexpected(changes.error());
  if (!changes->any && live.draft.gaps.empty()) return {};  // the draft is proven to equal the volume at rest
  const std::uint64_t bytes = changes->size_bytes + (changes->all_marked ? 0 : baseline.size_bytes);
  const auto draft =
      repository.NextPass(baseline.folder, !changes->all_marked, NextPassTimeout(baseline, bytes), stop);
  if (!draft) return std::unexpected(draft.error());
  return draft->gaps.empty() ? Result<void>() : Fail(Reaction::kRetryLater, draft->gaps);
}

class SnapshotStepInput final : public ByteSink {
 public:
  explicit SnapshotStepInput(std::stop_source given_up) : given_up_(std::move(given_up)) {}
  bool Write(std::string_view) override { return true; }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override { given_up_.request_stop(); }
  void OnGone(std::function<void()>) override {}

 private:
  std::stop_source given_up_;
};

void ReportLostFiles(const std::vector<std::string>& lost, ByteSink& out) {
  if (lost.empty()) return;
  out.Write(
      ExecFrame('n', fmt::format("{} of the backup could not be restored:", Plural(lost.size(), "path"))));
  for (std::size_t i = 0; i < std::min(lost.size(), kLostFilesListedMax); ++i)
    out.Write(ExecFrame('n', fmt::format("  {:?}", lost[i])));
  if (lost.size() > kLostFilesListedMax)
    out.Write(ExecFrame('n', fmt::format("  and {} more", lost.size() - kLostFilesListedMax)));
}

std::shared_ptr<ByteSink> StartSnapshotStep(SideWork& beside,
                                            std::function<Result<void>(const std::stop_token&)> work,
                                            std::shared_ptr<ByteSink> out,
                                            std::shared_ptr<const std::vector<std::string>> lost = nullptr) {
  std::stop_source given_up;
  beside.Do(
      [work = std::move(work), given_up](const std::stop_token& agent_ends) mutable {
        const std::stop_callback forward(agent_ends, [&given_up] { given_up.request_stop(); });
        return work(given_up.get_token());
      },
      [out = std::move(out), lost = std::move(lost)](const Result<void>& done) {
        if (done && lost) ReportLostFiles(*lost, *out);
        out->Write(done ? ExecFrame('x', "0") : ExecFrame('f', done.error().message));
        out->End();
      });
  return std::make_shared<SnapshotStepInput>(given_up);
}

}  // namespace

void SnapshotIo::Make(const SnapshotOrder& order) {
  backups_.Do(
      [order](const std::stop_token& stop) { return RunLivePass(order, stop); },
      [this, order](const Result<LivePass>& live) {
        if (!live) return order.done(live.error().message);
        if (order.plan.keeps_running) return Conclude(order, live->draft.gaps);
        passes_at_rest_[order.plan.volume] = std::bind_front(RunPassAtRest, order.repository, *live);
        order.hold(CatchOutput(-1, [this, order, alive = std::weak_ptr(alive_)](const std::string& error) {
          if (!alive.expired()) Conclude(order, error);
        }));
      });
}

// The drafts of a failed backup are forgotten at once, since `restic restore latest` would choose them.
void SnapshotIo::Conclude(const SnapshotOrder& order, const std::string& error) {
  passes_at_rest_.erase(order.plan.volume);
  if (error.empty()) return order.done("");
  backups_.Do(
      [repository = order.repository, error](const std::stop_token& stop) {
        repository.Tidy(stop);
        return error;
      },
      order.done);
}

std::shared_ptr<ByteSink> SnapshotIo::PassAtRest(const std::string& volume, std::shared_ptr<ByteSink> out) {
  auto pass = passes_at_rest_.extract(volume);
  HS_CHECK(!pass.empty());
  return StartSnapshotStep(backups_, std::move(pass.mapped()), std::move(out));
}

std::shared_ptr<ByteSink> SnapshotIo::Restore(const Result<ResticRepository>& repository,
                                              const std::string& name, const std::filesystem::path& folder,
                                              bool accept_errors, std::shared_ptr<ByteSink> out,
                                              const std::string& only) {
  const auto lost = accept_errors ? std::make_shared<std::vector<std::string>>() : nullptr;
  const auto restore = [repository, name, folder, lost, only](const std::stop_token& stop) {
    Result<void> done = repository ? repository->Get(name, folder, stop, lost.get(), only)
                                   : std::unexpected(repository.error());
    if (!done) done.error().message = RevealQuotes(done.error().message);
    return done;
  };
  return StartSnapshotStep(restores_, restore, std::move(out), lost);
}

}  // namespace hs
