// Brings copies of volumes back: into a volume of this box that begins from one, and out of places outside the cluster to
// the person who asks. For the files of this folder.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "runtime/backup/copy_keeper.h"
#include "runtime/backup/places.h"
#include "runtime/backup/side_work.h"

namespace hs {

class CopyTaker {
 public:
  // Both outlive it.
  CopyTaker(const CopyHands& hands, SideWork& beside)
      : hands_(hands), inside_(hands.data_dir), beside_(beside) {}

  void BringBack(Now now, const std::vector<ReturnDuty>& duties);
  void KeepFormer(const std::string& volume);
  std::shared_ptr<ByteSink> ShowOutside(const CopyVolumeCommand& command, const CopyPlan& plan,
                                        std::shared_ptr<ByteSink> out);
  BackupPlaces PlacesOf(const CopyPlan& plan) const { return {plan, inside_, OutsideOf(plan)}; }

 private:
  struct Known {
    Time not_before{};
    Time missed{};       // since when its folder is gone from this box
    std::string placed;  // the copy that is in the volume
    bool failed = false;
  };

  std::filesystem::path At(const std::string& volume) const { return hands_.data_dir / "volumes" / volume; }
  // Why there is none: its secret is missing, or this box does not allow its paths.
  Result<OutsideCopies> OutsideOf(const CopyPlan& plan) const;
  Result<std::filesystem::path> Draft(const std::string& volume);
  void Seek(const ReturnDuty& duty);
  void PutInPlace(const ReturnDuty& duty);
  void ReadIn(const ReturnDuty& duty);
  void Feed(const ReturnDuty& duty, const std::filesystem::path& file);
  void SetState(const ReturnDuty& duty, VolumeState state);
  void Change(const ReturnDuty& duty, const VolumeDoc& volume);
  void Failed(const ReturnDuty& duty, const std::string& why);

  const CopyHands& hands_;
  const InsideCopies inside_;
  SideWork& beside_;
  std::map<std::string, Known> known_;  // by volume
  Time now_{};                          // of the last look
  WallMs wall_ms_ = 0;
  bool busy_ = false;
  std::uint64_t drafts_ = 0;
  std::shared_ptr<ByteSink> talk_;  // to what reads a copy in
};

}  // namespace hs
