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
#include "core/volumes/pipefail.h"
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
    // In turns, so that a volume with a short period does not starve the others.
    for (std::size_t looked = 0; looked < duties.size(); ++looked) {
      const CopyDuty& duty = duties[turn_++ % duties.size()];
      const BackupSchedule& schedule = known_[duty.plan.volume].schedule;
      const BackupStep step = schedule.Next(now, duty.plan.every);
      if (step == BackupStep::kDeliver) return Deliver(duty, *schedule.pending(), false);
      if (step == BackupStep::kList) return Ask(duty);
      if (step == BackupStep::kMake) return Begin(now, duty);
    }
  }

  void BringBack(Now now, const std::vector<ReturnDuty>& duties) {
    // Another box may have made copies meanwhile.
    for (const ReturnDuty& duty : duties) known_.erase(duty.plan.volume);
    taker_.BringBack(now, duties);
  }

  CopyTaker& taker() { return taker_; }

 private:
  struct Known {
    BackupSchedule schedule;
    DeliveryOutcome told = DeliveryOutcome::kGood;  // a trouble is told once
  };

  fs::path Folder() const { return hands_.data_dir / "copies"; }

  void Ask(const CopyDuty& duty) {
    busy_ = true;
    beside_.Do([inside = inside_,
                volume = duty.plan.volume](const std::stop_token& stop) { return inside.List(volume, stop); },
               [this, duty](const Result<std::vector<Backup>>& rows) {
                 busy_ = false;
                 BackupSchedule& schedule = known_[duty.plan.volume].schedule;
                 if (!rows) return schedule.ListFailed(now_.mono);
                 const VolumeDoc* good = hands_.find(GoodBackupNoteOf(duty.plan.volume));
                 schedule.Listed(now_, *rows, good == nullptr ? std::string() : good->copy);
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
      talk_ = hands_.run(duty.replica, WithPipefail(duty.plan.by, PipeFailure::kFailsScript), out_);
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
    known_[duty.plan.volume].schedule.Made(began);
    Deliver(duty, {BackupName(duty.plan.volume, began.wall_ms, !duty.plan.by.empty())}, true);
  }

  void Deliver(const CopyDuty& duty, const PendingBackup& backup, bool fresh) {
    busy_ = true;
    beside_.Do(
        [places = taker_.PlacesOf(duty.plan), backup, fresh, draft = Folder() / duty.plan.volume,
         boxes = hands_.cluster_boxes()](const std::stop_token& stop) {
          std::error_code ignored;
          fs::create_directories(draft.parent_path(), ignored);
          DeliveryVerdict verdict = places.Deliver(backup, draft, fresh, boxes, stop);
          fs::remove(draft, ignored);
          return verdict;
        },
        [this, duty, name = backup.name](const DeliveryVerdict& verdict) { Delivered(duty, name, verdict); });
  }

  void Delivered(const CopyDuty& duty, const std::string& name, const DeliveryVerdict& verdict) {
    busy_ = false;
    Known& known = known_[duty.plan.volume];
    known.schedule.Delivered(now_.mono, duty.plan.every, name, verdict);
    if (verdict.restorable) WriteNote(duty, name, BackupTime(name));
    if (verdict.outcome != DeliveryOutcome::kGood) return TellTrouble(duty, verdict.outcome, verdict.remark);
    known.told = DeliveryOutcome::kGood;
    const VolumeDoc good{.name = GoodBackupNoteOf(duty.plan.volume),
                         .box = hands_.self,
                         .copy = name,
                         .copied_ms = BackupTime(name)};
    hands_.write({{VolumeKey(good.name), good}}, [](const Result<Stamp>&) {});
    hands_.tell({"copy.made", duty.service,
                 fmt::format("the volume {} was copied to {}{}{}", duty.plan.volume, name,
                             duty.plan.outside.empty() ? "" : ", and to " + duty.plan.outside,
                             verdict.remark.empty() ? "" : "; " + verdict.remark)});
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
    known_[duty.plan.volume].schedule.Failed(now_.mono, duty.plan.every);
    TellTrouble(duty, DeliveryOutcome::kLost, why);
  }

  void TellTrouble(const CopyDuty& duty, DeliveryOutcome outcome, const std::string& why) {
    if (std::exchange(known_[duty.plan.volume].told, outcome) == outcome) return;
    const char* what = outcome == DeliveryOutcome::kShrunk ? "has a suspect copy" : "could not be copied";
    hands_.tell(
        {"copy.failed", duty.service, fmt::format("the volume {} {}: {}", duty.plan.volume, what, why)});
  }

  boost::asio::io_context& loop_;
  const CopyHands hands_;
  const InsideCopies inside_;
  std::map<std::string, Known> known_;  // by volume
  Now now_;                             // of the last look
  std::size_t turn_ = 0;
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
void CopyKeeper::BringBack(Now now, const std::vector<ReturnDuty>& duties) { impl_->BringBack(now, duties); }
void CopyKeeper::KeepFormer(const std::string& volume) { impl_->taker().KeepFormer(volume); }
std::shared_ptr<ByteSink> CopyKeeper::ShowOutside(const CopyVolumeCommand& command, const CopyPlan& plan,
                                                  std::shared_ptr<ByteSink> out) {
  return impl_->taker().ShowOutside(command, plan, std::move(out));
}

}  // namespace hs
