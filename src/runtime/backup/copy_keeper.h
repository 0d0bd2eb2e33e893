// Keeps copies of this box's volumes as objects, as x-copies in the compose file asks for, and brings volumes here from
// them when the controller says so (core/controller/volume_return.h).
//
// When a copy is due, the service writes it itself (a dump), or stands still while its files are packed. The copy is made
// on this box first, and then goes to its places. core/volumes decides when, whether it counts, and which older ones go.
//
// Invariants:
//  1. Files of a running service are never copied.
//  2. One copy at a time.
//  3. When the last copy was made is read from the objects themselves, so that another box, or a later agent, goes on.
//  4. What a volume had here is never deleted: it becomes a volume with a name of its own.
//
// Copies are named backups/VOLUME/TIME.dump, or .tar.zst. One thread, that of the io_context; what blocks runs beside it.
#pragma once

#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "core/model/document.h"
#include "core/model/event.h"
#include "runtime/http/backend.h"

namespace hs {

struct CopyHands {
  std::filesystem::path data_dir;
  std::filesystem::path helper;  // the program homeostat-bundle
  NodeId self;
  bool allow_host_paths = false;  // copies may go to a folder of this box
  // Both end with a frame x or f: api/exec_frames.h.
  std::function<std::shared_ptr<ByteSink>(ReplicaId, const std::vector<std::string>& command,
                                          std::shared_ptr<ByteSink> out)>
      run;
  std::function<std::shared_ptr<ByteSink>(const CopyVolumeCommand&, std::shared_ptr<ByteSink> out)> copy;
  std::function<void(Decision)> tell;
  // The volume's document, or the note about its newest copy; null: there is none.
  std::function<const VolumeDoc*(const std::string& name)> find;
  std::function<void(std::vector<std::pair<std::string, DocumentBody>>, std::function<void(Result<Stamp>)>)>
      write;
  std::function<Result<std::string>(const std::string& name)> secret;  // its text
  std::function<bool()> in_greater_part;
  std::function<std::uint32_t()> cluster_boxes;  // that may hold objects, present or not
};

// A replica here that serves, and a volume of it that is to be copied.
struct CopyDuty {
  ReplicaId replica;
  std::string service;
  CopyPlan plan;
  bool tethered = false;  // it ends when this box is cut off: core/worker/tether.h
};

// A volume that is to begin here from a copy.
struct ReturnDuty {
  VolumeDoc volume;
  std::string service;
  CopyPlan plan;
  ReplicaId replica;  // that runs and waits for it to be read in; zero: none yet
};

class CopyKeeper {
 public:
  CopyKeeper(boost::asio::io_context& loop, CopyHands hands);
  ~CopyKeeper();

  // Every few seconds.
  void Look(Now now, const std::vector<CopyDuty>& duties);
  void BringBack(Now now, const std::vector<ReturnDuty>& duties);
  // Services use the volume of this name on another box: what this one has stays, under a new name.
  void KeepFormer(const std::string& volume);

  // VolumeWork::kCopies and kFetch, of a volume with this plan.
  std::shared_ptr<ByteSink> ShowOutside(const CopyVolumeCommand& command, const CopyPlan& plan,
                                        std::shared_ptr<ByteSink> out);

  class Impl;

 private:
  std::shared_ptr<Impl> impl_;
};

}  // namespace hs
