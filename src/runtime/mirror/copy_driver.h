// Runs the decisions of one copy (core/mirror/copy.h) against the kernel, the disk and etcd.
//
// Its calls come from the program's loop, and none waits for a mount, a tool or etcd. Every Device is read on that loop, so
// they reach the decisions in order.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "core/mirror/copy.h"
#include "runtime/etcd/client.h"
#include "runtime/mirror/drbd.h"
#include "runtime/mirror/syncer.h"
#include "runtime/mirror/tasks.h"
#include "runtime/mirror/workers.h"

namespace hs::mirror {

// What the copies of a box share. It lasts until the process ends.
struct Host {
  std::string data_dir;
  Tools tools;
  Settings settings;
  Inbox inbox;
  std::function<void(Decision)> tell;
};

Now ReadClocks();

class CopyDriver {
 public:
  // Begins from what the disk and the kernel have.
  CopyDriver(Host& host, const std::string& id);

  void Step(const Input& input);
  // Looks at DRBD, and at the deadline. Call it 20 times a second.
  void Look();

  const std::optional<MirrorStatus>& status() const { return status_; }
  bool forgotten() const { return forgotten_; }
  // Nothing is under way, and the box has nothing of this mirror.
  bool IsEmpty() const;

 private:
  enum class Depth : bool { kDrbd, kAll };
  const Device& ReadDevice(Depth depth);
  void TakeFiles(const FilesLook& look);
  void KeepRoomAndHelper();
  void KeepPatience();

  void On(const Task& task);
  void On(const Persist& persist);
  void On(const Call& call);
  void On(const MirrorStatus& status);
  void On(const Decision& event);
  void Finish(const Task& task, const TaskResult& result);
  // `work` runs on the worker, and must not use this object. The job that it returns runs on the loop, if this object still exists.
  void Post(Worker& worker, std::function<Job()> work);

  Host& host_;
  const Place place_;
  const Drbd drbd_;
  Copy copy_;
  const std::shared_ptr<EtcdClient> etcd_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  Worker device_worker_;
  Worker files_worker_;
  Worker precopy_worker_;
  Worker state_worker_;
  Worker etcd_worker_;
  Worker room_worker_;
  int under_way_ = 0;
  std::optional<Syncer> syncer_;
  bool mounting_ = false;
  bool unmounting_ = false;
  bool keeping_ = false;  // KeepRoomAndHelper is under way
  std::string keeping_fault_;
  Duration patience_{};      // zero: no agent has told it
  Duration patience_set_{};  // that DRBD was last given
  Device device_;
  FilesLook files_;
  Time looked_at_all_;
  std::optional<MirrorStatus> status_;
  bool forgotten_ = false;
};

}  // namespace hs::mirror
