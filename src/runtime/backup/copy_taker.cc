#include "runtime/backup/copy_taker.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <string.h>
#include <unistd.h>

#include <boost/json.hpp>
#include <ctime>
#include <utility>

#include "api/exec_frames.h"
#include "core/intent/keys.h"
#include "core/volumes/pipefail.h"
#include "core/volumes/restore.h"
#include "runtime/backup/catch.h"
#include "runtime/backup/file_pump.h"
#include "runtime/process/spawn.h"

namespace hs {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr Duration kReturnAgain = 10s;
constexpr Duration kWriteTime = 2s;  // until a document that is written is seen

// The copy, unpacked beside the volume, becomes the volume in one step.
Result<void> Unpack(const fs::path& helper, const fs::path& copy, const fs::path& draft,
                    const fs::path& volume, std::stop_token stop) {
  std::error_code error;
  fs::create_directories(draft, error);
  if (!error) fs::permissions(draft, static_cast<fs::perms>(0755), error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", draft.string(), error.message()));
  if (auto done = RunToEnd({.argv = {helper.string(), "restore", draft.string(), "-"}, .input = copy},
                           std::move(stop));
      !done) {
    fs::remove_all(draft, error);
    return done;
  }
  fs::rename(draft, volume, error);
  if (error) return Fail(Reaction::kRetryLater, fmt::format("{}: {}", volume.string(), error.message()));
  const Fd folder(open(volume.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder) fsync(folder.get());
  return {};
}

}  // namespace

Result<OutsideCopies> CopyTaker::OutsideOf(const CopyPlan& plan) const {
  if (plan.outside.empty()) return BadInput("its x-copies name no place outside the cluster");
  std::string keys;
  if (plan.outside.starts_with('/')) {
    if (!hands_.allow_host_paths)
      return BadInput("copies go to a folder of this box, and it was started without --allow-host-paths");
  } else {
    auto text = hands_.secret(plan.keys);
    if (!text) return std::unexpected(text.error());
    keys = *std::move(text);
  }
  return OutsideCopies(plan.outside, std::move(keys));
}

Result<fs::path> CopyTaker::Draft(const std::string& volume) {
  std::error_code error;
  fs::create_directories(hands_.data_dir / "copies", error);
  if (error) return Fail(Reaction::kRetryLater, error.message());
  return hands_.data_dir / "copies" / fmt::format(".back-{}-{}", volume, ++drafts_);
}

void CopyTaker::BringBack(Now now, const std::vector<ReturnDuty>& duties) {
  now_ = now.mono;
  wall_ms_ = now.wall_ms;
  if (busy_) {
    if (talk_ && !talk_->Full()) talk_->Write(ExecFrame('k', ""));
    return;
  }
  for (const ReturnDuty& duty : duties) {
    if (now_ < known_[duty.volume.name].not_before || !hands_.in_greater_part()) continue;
    if (duty.volume.state == VolumeState::kComing)
      return duty.volume.copy.empty() ? Seek(duty) : PutInPlace(duty);
    if (duty.volume.state == VolumeState::kReading && duty.replica) return ReadIn(duty);
  }
}

// A volume that is new to this cluster, or whose folder is gone from this box (`before` is the box itself).
void CopyTaker::Seek(const ReturnDuty& duty) {
  const std::string& name = duty.volume.name;
  VolumeDoc next = duty.volume;
  next.before = {};
  next.state = VolumeState::kHere;
  std::error_code error;
  if (fs::exists(At(name), error) && !fs::is_empty(At(name), error)) return Change(duty, next);
  if (duty.volume.before) {  // its disk may only not be mounted yet
    Known& known = known_[name];
    if (known.missed == Time{}) known.missed = now_;
    known.not_before = now_ + kWriteTime;
    if (now_ < known.missed + (duty.plan.after == 0s ? kReturnAfter : duty.plan.after)) return;
  }
  busy_ = true;
  beside_.Do([places = PlacesOf(duty.plan)](const std::stop_token& stop) { return places.List(stop); },
             [this, duty](const Result<std::vector<Backup>>& backups) {
               busy_ = false;
               const auto planned = PlanRestore(duty.volume, duty.plan, backups, wall_ms_);
               planned ? Change(duty, *planned) : Failed(duty, planned.error().message);
             });
}

void CopyTaker::PutInPlace(const ReturnDuty& duty) {
  const std::string& name = duty.volume.name;
  // That it is here could not be written, or is not seen yet.
  if (known_[name].placed == duty.volume.copy) return SetState(duty, VolumeState::kHere);
  KeepFormer(name);
  if (IsDump(duty.volume.copy)) return SetState(duty, VolumeState::kReading);
  const auto file = Draft(name);
  if (!file) return Failed(duty, file.error().message);
  busy_ = true;
  beside_.Do(
      [places = PlacesOf(duty.plan), copy = duty.volume.copy, file = *file, helper = hands_.helper,
       volume = At(name), draft = At(fmt::format(".copy-{}-back", name))](const std::stop_token& stop) {
        std::error_code ignored;
        fs::remove_all(draft, ignored);
        fs::create_directories(volume.parent_path(), ignored);
        Result<void> done = places.Get(copy, file, stop);
        if (done) done = Unpack(helper, file, draft, volume, stop);
        fs::remove(file, ignored);
        return done;
      },
      [this, duty](const Result<void>& done) {
        busy_ = false;
        if (!done) return Failed(duty, done.error().message);
        known_[duty.volume.name].placed = duty.volume.copy;
        SetState(duty, VolumeState::kHere);
      });
}

void CopyTaker::ReadIn(const ReturnDuty& duty) {
  const auto file = Draft(duty.volume.name);
  if (!file) return Failed(duty, file.error().message);
  busy_ = true;
  beside_.Do([places = PlacesOf(duty.plan), copy = duty.volume.copy,
              file = *file](const std::stop_token& stop) { return places.Get(copy, file, stop); },
             [this, duty, file = *file](const Result<void>& got) {
               if (got) return Feed(duty, file);
               busy_ = false;
               Failed(duty, got.error().message);
             });
}

void CopyTaker::Feed(const ReturnDuty& duty, const fs::path& file) {
  const auto done = [this, duty, file](const std::string& error) {
    busy_ = false;
    talk_.reset();
    std::error_code ignored;
    fs::remove(file, ignored);
    error.empty() ? SetState(duty, VolumeState::kHere) : Failed(duty, error);
  };
  // Not within the call that tells: the other side goes on with what it does.
  const auto later = [this, done](const std::string& error) {
    beside_.Do([](const std::stop_token&) { return 0; }, [done, error](int) { done(error); });
  };
  talk_ = hands_.run(duty.replica, WithPipefail(duty.plan.back, PipeFailure::kFailsPipeline),
                     CatchOutput(-1, later));
  if (!talk_) return;
  PumpFile(file, 'i', talk_, [talk = talk_](bool whole) {
    if (whole) talk->Write(ExecFrame('e', ""));
    if (!whole) talk->End();
  });
}

void CopyTaker::SetState(const ReturnDuty& duty, VolumeState state) {
  VolumeDoc volume = duty.volume;
  volume.state = state;
  Change(duty, volume);
}

void CopyTaker::Change(const ReturnDuty& duty, const VolumeDoc& volume) {
  known_[volume.name].not_before = now_ + kWriteTime;
  // Another order may have come in between.
  const VolumeDoc* known = hands_.find(volume.name);
  if (known == nullptr || *known != duty.volume || !hands_.in_greater_part()) return;
  hands_.write({{VolumeKey(volume.name), volume}}, [this, duty, volume](const Result<Stamp>& written) {
    if (!written || volume.state != VolumeState::kHere) return;
    known_[volume.name] = {};
    const std::string how = volume.copy.empty() ? ", and did not begin from a copy" : " as it was in ";
    hands_.tell({"volume.back", duty.service,
                 fmt::format("the volume {} is here{}{}", volume.name, how, volume.copy)});
  });
}

void CopyTaker::Failed(const ReturnDuty& duty, const std::string& why) {
  Known& known = known_[duty.volume.name];
  known.not_before = now_ + kReturnAgain;
  if (!std::exchange(known.failed, true))
    hands_.tell({"volume.waits", duty.service,
                 fmt::format("the volume {} cannot begin from {} yet: {}", duty.volume.name,
                             duty.volume.copy.empty() ? "its newest copy" : duty.volume.copy, why)});
}

void CopyTaker::KeepFormer(const std::string& volume) {
  std::error_code error;
  if (!fs::exists(At(volume), error) || fs::is_empty(At(volume), error)) return;
  const std::string stem = fmt::format("{}.kept-{:%Y%m%d-%H%M%S}", volume, fmt::gmtime(std::time(nullptr)));
  std::string name = stem;
  for (int n = 2; fs::exists(At(name), error); ++n) name = fmt::format("{}-{}", stem, n);
  fs::rename(At(volume), At(name), error);
  if (error) return;
  hands_.write({{VolumeKey(name), VolumeDoc{name, hands_.self}}}, [](const Result<Stamp>&) {});
  hands_.tell(
      {"volume.kept", volume,
       fmt::format("services use the one on another box; what this box had is kept as the volume {}", name)});
}

// ------------------------------------------------------------------------------------------------ for people

namespace {

std::string RowsText(const std::vector<Backup>& rows) {
  json::array list;
  for (const Backup& row : rows)
    list.push_back({{"name", row.name}, {"size", row.size}, {"at_ms", row.at_ms}});
  return json::serialize(list);
}

void Refuse(const std::shared_ptr<ByteSink>& out, const std::string& why) {
  out->Write(ExecFrame('f', why));
  out->End();
}

// What the person says: that they are still there.
class Listener final : public ByteSink {
 public:
  bool Write(std::string_view) override { return true; }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override {}
  void OnGone(std::function<void()>) override {}
};

}  // namespace

std::shared_ptr<ByteSink> CopyTaker::ShowOutside(const CopyVolumeCommand& command, const CopyPlan& plan,
                                                 std::shared_ptr<ByteSink> out) {
  auto listener = std::make_shared<Listener>();
  const auto outside = OutsideOf(plan);
  if (!outside) return Refuse(out, outside.error().message), listener;
  if (command.work == VolumeWork::kCopies) {
    beside_.Do([outside = *outside,
                volume = plan.volume](const std::stop_token& stop) { return outside.List(volume, stop); },
               [out](const Result<std::vector<Backup>>& rows) {
                 if (!rows) return Refuse(out, rows.error().message);
                 const std::string text = RowsText(*rows);
                 for (std::size_t at = 0; at < text.size(); at += kExecFrameMax)
                   out->Write(ExecFrame('o', std::string_view(text).substr(at, kExecFrameMax)));
                 out->Write(ExecFrame('x', "0"));
                 out->End();
               });
    return listener;
  }
  const auto file = Draft(plan.volume);
  if (!file) return Refuse(out, file.error().message), listener;
  beside_.Do([outside = *outside, name = command.path,
              file = *file](const std::stop_token& stop) { return outside.Get(name, file, stop); },
             [out, file = *file](const Result<void>& got) {
               const auto forget = [file] {
                 std::error_code ignored;
                 fs::remove(file, ignored);
               };
               if (!got) return forget(), Refuse(out, got.error().message);
               PumpFile(file, 'o', out, [out, forget](bool whole) {
                 forget();
                 if (!whole) return Refuse(out, "the copy could not be sent whole");
                 out->Write(ExecFrame('x', "0"));
                 out->End();
               });
             });
  return listener;
}

}  // namespace hs
