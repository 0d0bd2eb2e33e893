// One operation of a simulated data program. It runs the real ObjectDriver and RepairPass, carries their requests out in
// virtual time, and shows the outcome to the checker.
//
// A request may be lost, refused by a full disk, or carried out without an answer. A write whose answer is lost may be synced
// seconds later, and is dropped if its box stops before that. Parts, cached copies and the store behind the cluster are left out.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/data/repair_pass.h"
#include "sim/data/object_boxes.h"

namespace hs::sim {

class ObjectClient : private ObjectEffects, private RepairEffects {
 public:
  // `skew`: of the box's clock.
  ObjectClient(ObjectBoxes& boxes, HostIndex host, Duration skew = {});

  Async<Result<std::vector<PutResult>>> Put(std::vector<Placing>& placings);
  // `before`: unless 0, as ObjectDriver::RemoveBefore has it.
  Async<Result<void>> Remove(const std::string& name, std::uint64_t before = 0);
  // As `homeostat data get` does.
  Async<> Read(const std::string& name);
  Async<Result<std::vector<SeenObject>>> List(const std::string& prefix);
  Async<> Repair();

  // The way of a request to a box. Nothing: it does not arrive.
  Async<std::optional<HostIndex>> Send(NodeId box);
  // The way of its answer. False: it does not arrive.
  Async<bool> Receive(NodeId box, HostIndex from);

  ObjectChecker& Checker();
  ObjectDriver& driver() { return driver_; }
  const ObjectCall& call() const { return call_; }

 private:
  std::shared_ptr<const DataWorld> View() const override;
  std::uint64_t NowUs() const override;
  Async<> LookAt(std::map<NodeId, LookRequest>& requests) override;
  Async<> ListAt(const ListWord& list, std::map<NodeId, Result<LookRows>>& answers) override;
  Async<> StoreAt(std::map<NodeId, StoreRequest>& requests) override;
  Async<StoreAnswers> GiveTo(NodeId box, const std::vector<ObjectRecord>& records) override;
  bool IsMarked(const std::string& marker) override { return boxes_.MemoryOf(host_).marked.contains(marker); }
  void NoteMarked(const std::string& marker) override { boxes_.MemoryOf(host_).marked.insert(marker); }

  std::vector<LookRow> Copies(const std::string& after, std::size_t limit) override;
  void BeginCount(const DataWorld& world) override;
  void Count(const DataWorld& world, const ObjectRecord& record, std::uint32_t copies) override;
  bool EndCount(const DataWorld& world) override;
  Async<StoreAnswers> GiveSlowly(NodeId box, const std::vector<ObjectRecord>& records,
                                 std::uint64_t bytes) override;
  void GiveRecords(NodeId, const LookRows&) override { HS_CHECK(false); }
  void KeepCached(const ObjectRecord&) override { HS_CHECK(false); }
  void SetSurplus(std::set<std::string> names) override { boxes_.MemoryOf(host_).surplus = std::move(names); }
  Async<> Pause(Duration span) override;
  void DropSurplus(const std::vector<ObjectRecord>& records) override;
  void DropOrphans(const std::vector<ObjectRecord>&) override { HS_CHECK(false); }

  Async<> LookOn(NodeId box, LookRequest& request);
  Async<> ListOn(NodeId box, const ListWord& list, Result<LookRows>& answer);
  Async<> StoreOn(NodeId box, StoreRequest& request);
  Async<> TimeOut(NodeId box);
  OwedVersions Owed(const std::string& prefix);

  ObjectBoxes& boxes_;
  const HostIndex host_;
  const Duration skew_;
  ObjectDriver driver_{*this};
  mutable ObjectCall call_;
  ObjectRecord offered_;  // to a box, the last time
};

}  // namespace hs::sim
