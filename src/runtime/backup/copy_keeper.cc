#include "runtime/backup/copy_keeper.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <string.h>

#include <boost/asio/post.hpp>
#include <map>
#include <utility>

#include "api/exec_frames.h"
#include "core/intent/bonds.h"
#include "core/intent/keys.h"
#include "core/volumes/backup_schedule.h"
#include "runtime/backup/catch.h"
#include "runtime/backup/copy_taker.h"

namespace hs {
namespace {

namespace fs = std::filesystem;

}  // namespace

class CopyKeeper::Impl : public std::enable_shared_from_this<Impl> {
 public:
  Impl(boost::asio::io_context& loop, CopyHands hands)
      : loop_(loop),
        hands_(std::move(hands)),
        inside_(hands_.data_dir),
        beside_(loop),
        taker_(hands_, beside_) {
    std::error_code ignored;
    fs::remove_all(Folder(), ignored);  // what an earlier agent left half done
  }

  void Look(Now now, const std::vector<CopyDuty>& duties) {
    now_ = now;
    for (const CopyDuty& duty : duties) RenewNote(duty);
    if (busy_) {
      if (talk_ && !talk_->Full()) talk_->Write(ExecFrame('k', ""));
      if (out_) out_->EndIfSilent();
      return;
    }
    for (const CopyDuty& duty : duties) {
      const BackupStep step = known_[duty.plan.volume].schedule.Next(now, duty.plan.every);
      if (step == BackupStep::kList) return Ask(duty);
      if (step == BackupStep::kMake) return Begin(now, duty);
    }
  }

  CopyTaker& taker() { return taker_; }

 private:
  struct Known {
    BackupSchedule schedule;
    bool failed = false;
  };

  fs::path Folder() const { return hands_.data_dir / "copies"; }

  void Ask(const CopyDuty& duty) {
    busy_ = true;
    beside_.Do([inside = inside_,
                volume = duty.plan.volume](const std::stop_token& stop) { return inside.List(volume, stop); },
               [this, duty](const Result<std::vector<Backup>>& rows) {
                 busy_ = false;
                 BackupSchedule& schedule = known_[duty.plan.volume].schedule;
                 rows ? schedule.Listed(now_, *rows) : schedule.ListFailed(now_.mono);
               });
  }

  void Begin(Now began, const CopyDuty& duty) {
    const fs::path draft = Folder() / duty.plan.volume;
    std::error_code error;
    fs::create_directories(Folder(), error);
    const int file = open(draft.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (file < 0) return Failed(duty, fmt::format("{}: {}", draft.string(), strerror(errno)));
    busy_ = true;
    const bool dumps = !duty.plan.by.empty();
    const auto done = [weak = weak_from_this(), &loop = loop_, began, duty, draft](std::string why) {
      // Not within the call that tells: the other side goes on with what it does.
      boost::asio::post(loop, [weak, began, duty, draft, why = std::move(why)] {
        if (const auto self = weak.lock()) self->Written(began, duty, draft, why);
      });
    };
    out_ = CatchOutput(file, done);
    if (dumps) {
      talk_ = hands_.run(duty.replica, duty.plan.by, out_);
      if (talk_) talk_->Write(ExecFrame('e', ""));
    } else {
      CopyVolumeCommand order{.work = VolumeWork::kRead, .box = hands_.self, .volumes = {duty.plan.volume}};
      order.pack = "zstd";
      talk_ = hands_.copy(order, out_);
    }
  }

  void Written(Now began, const CopyDuty& duty, const fs::path& draft, const std::string& why) {
    out_.reset();
    const std::shared_ptr<ByteSink> talk = std::exchange(talk_, nullptr);
    if (!why.empty()) {
      busy_ = false;
      if (talk) talk->End();  // what makes the copy may still be at it, and the service wait for that
      std::error_code ignored;
      fs::remove(draft, ignored);
      return Failed(duty, why);
    }
    const std::string name = BackupName(duty.plan.volume, began.wall_ms, !duty.plan.by.empty());
    beside_.Do([inside = inside_, name, draft, plan = duty.plan](
                   const std::stop_token& stop) { return inside.Put(name, draft, plan, stop); },
               [this, began, duty, name, draft](const Result<void>& kept) {
                 if (!kept) return Ended(duty, draft, name, kept);
                 known_[duty.plan.volume].schedule.Made(began);
                 WriteNote(duty, name, began.wall_ms);
                 if (duty.plan.outside.empty()) return Ended(duty, draft, name, kept);
                 SendOutside(duty, draft, name);
               });
  }

  void SendOutside(const CopyDuty& duty, const fs::path& draft, const std::string& name) {
    const auto outside = taker_.OutsideOf(duty.plan);
    if (!outside) return Ended(duty, draft, name, std::unexpected(outside.error()));
    beside_.Do([outside = *outside, name, draft, plan = duty.plan](
                   const std::stop_token& stop) { return outside.Put(name, draft, plan, stop); },
               [this, duty, draft, name](const Result<void>& kept) {
                 Result<void> told = kept;
                 if (!kept)
                   told = Fail(kept.error().reaction, duty.plan.outside + ": " + kept.error().message);
                 Ended(duty, draft, name, told);
               });
  }

  void Ended(const CopyDuty& duty, const fs::path& draft, const std::string& name, const Result<void>& kept) {
    busy_ = false;
    std::error_code ignored;
    fs::remove(draft, ignored);
    if (!kept) return Failed(duty, kept.error().message);
    known_[duty.plan.volume].failed = false;
    hands_.tell({"copy.made", duty.service,
                 fmt::format("the volume {} was copied to {}{}", duty.plan.volume, name,
                             duty.plan.outside.empty() ? "" : ", and to " + duty.plan.outside)});
  }

  // So that a controller knows what there is when this box is gone.
  void WriteNote(const CopyDuty& duty, const std::string& copy, WallMs at_ms) {
    if (!duty.plan.by.empty() && duty.plan.back.empty()) return;  // nothing reads it
    const std::string name = CopyNoteOf(duty.plan.volume);
    const VolumeDoc note{.name = name,
                         .box = hands_.self,
                         .copy = copy,
                         .copied_ms = at_ms,
                         .before = duty.tethered ? hands_.self : NodeId{}};
    hands_.write({{VolumeKey(name), note}}, [](const Result<Stamp>&) {});
  }
  void RenewNote(const CopyDuty& duty) {
    const VolumeDoc* note = hands_.find(CopyNoteOf(duty.plan.volume));
    if (note == nullptr || note->before == (duty.tethered ? hands_.self : NodeId{})) return;
    WriteNote(duty, std::string(note->copy), note->copied_ms);
  }

  void Failed(const CopyDuty& duty, const std::string& why) {
    Known& known = known_[duty.plan.volume];
    known.schedule.Failed(now_.mono, duty.plan.every);
    if (!std::exchange(known.failed, true))
      hands_.tell(
          {"copy.failed", duty.service, "the volume " + duty.plan.volume + " could not be copied: " + why});
  }

  boost::asio::io_context& loop_;
  const CopyHands hands_;
  const InsideCopies inside_;
  std::map<std::string, Known> known_;  // by volume
  Now now_;                             // of the last look
  bool busy_ = false;
  std::shared_ptr<ByteSink> talk_;     // to what makes the copy
  std::shared_ptr<CaughtOutput> out_;  // what it makes
  SideWork beside_;
  CopyTaker taker_;
};

CopyKeeper::CopyKeeper(boost::asio::io_context& loop, CopyHands hands)
    : impl_(std::make_shared<Impl>(loop, std::move(hands))) {}
CopyKeeper::~CopyKeeper() = default;
void CopyKeeper::Look(Now now, const std::vector<CopyDuty>& duties) { impl_->Look(now, duties); }
void CopyKeeper::BringBack(Now now, const std::vector<ReturnDuty>& duties) {
  impl_->taker().BringBack(now, duties);
}
void CopyKeeper::KeepFormer(const std::string& volume) { impl_->taker().KeepFormer(volume); }
std::shared_ptr<ByteSink> CopyKeeper::ShowOutside(const CopyVolumeCommand& command, const CopyPlan& plan,
                                                  std::shared_ptr<ByteSink> out) {
  return impl_->taker().ShowOutside(command, plan, std::move(out));
}

}  // namespace hs
