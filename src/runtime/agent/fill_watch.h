// Samples the disk of the data directory, and the other disks that replicas write to, for core/health/filling_disk.h.
//
// Every call to a file system runs on a thread of its own, which nobody waits for. A disk that hangs holds up only its own
// samples. The samples are kept in DATA/fill-history, so that the next agent goes on with them.
#pragma once

#include <sys/types.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/health/fill_places.h"
#include "core/health/filling_disk.h"
#include "runtime/agent/box_driver.h"
#include "runtime/process/process_host.h"

namespace hs {

class FillWatch {
 public:
  FillWatch(BoxDriver& box, std::filesystem::path data_dir) : box_(box), data_dir_(std::move(data_dir)) {}
  ~FillWatch() { *stop_ = true; }
  FillWatch(const FillWatch&) = delete;
  FillWatch& operator=(const FillWatch&) = delete;

  // Once a second. True: `troubles()` have changed.
  bool Look(Time now, const ProcessHost& processes);

  const std::vector<Condition>& troubles() const { return troubles_; }
  std::vector<FillMeasure> Measures() const;

 private:
  struct Reading {
    DiskRoom room;  // all 0: it cannot be read
    dev_t device = 0;
  };
  struct Place {
    FillingDisk disk;
    std::future<Reading> reading{};
    dev_t device = 0;
    Time used_at{};      // by a replica
    Time rests_until{};  // it is on the disk of another place
    std::uint64_t free_bytes = 0;
  };
  struct Survey {
    std::vector<DiskUser> users;
    Duration took{};
  };

  Place& PlaceNamed(const std::string& name);
  void Load(Time now, const std::string& text);
  void BeginReadings(Time now, const ProcessHost& processes);
  void TakeReading(Time now, const std::string& name, Place& place);
  void LookAtSurvey(Time now);
  void Save(Time now);
  std::map<std::string, MirrorSpace> OwnMirrors();

  BoxDriver& box_;
  const std::filesystem::path data_dir_;
  const std::shared_ptr<std::atomic<bool>> stop_ = std::make_shared<std::atomic<bool>>(false);
  std::map<std::string, Place> places_;  // the empty name is the data directory
  std::vector<Condition> troubles_;
  std::future<std::string> loading_;
  std::future<Survey> survey_;
  std::future<bool> saving_;
  Time due_ = kNever;  // until the history is loaded
  Time saved_at_{};
  std::map<std::string, std::uint64_t> saved_free_;
  bool saved_warning_ = false;
};

}  // namespace hs
