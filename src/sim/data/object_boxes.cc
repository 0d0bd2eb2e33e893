#include "sim/data/object_boxes.h"

#include <algorithm>
#include <utility>

#include "core/data/coverage.h"
#include "core/data/put.h"
#include "core/data/repair.h"
#include "core/model/notes.h"
#include "core/node/object_holders.h"

namespace hs::sim {
namespace {

constexpr int kPutTries = 5;

std::vector<NodeId> EveryBox(const ObjectCall& call) {
  std::vector<NodeId> boxes = PresentBoxes(call.view);
  if (!std::ranges::binary_search(boxes, call.view.self)) boxes.push_back(call.view.self);
  return boxes;
}

const ObjectRecord* OnlyRecord(const Records& found) {
  return found.empty() ? nullptr : &found.begin()->second;
}

}  // namespace

DataWorld ObjectBoxes::ViewOf(const Host& host) const {
  Documents documents = notes_;
  for (const auto& [key, document] : DocumentsUnder(host.node->AllDocuments(), "drain/"))
    documents[key] = document;
  return {.self = host.disk.node, .boxes = ObjectHolders(world_.now(), host.node->Members(), documents)};
}

void ObjectBoxes::Publish(NodeId box) {
  const HoldingsNote note{box, world_.host(world_.IndexOf(box)).address,
                          ToText(*trackers_.at(box).statement())};
  notes_[HoldingsNoteOf(box).Key()].body = HoldingsNoteOf(box).Body(note);
  notes_[NodeKey(box)].body = NodeDoc{.node = box};
}

void ObjectBoxes::Sync() {
  std::set<NodeId> boxes;
  for (HostIndex i = 0; i < world_.size(); ++i) {
    boxes.insert(world_.host(i).disk.node);
    disks_[world_.host(i).disk.node];
  }
  if (std::erase_if(disks_, [&](const auto& disk) { return !boxes.contains(disk.first); }) > 0) {
    ++counts_["disks with objects lost"];
    checker_.OnDiskLost();
  }
  std::erase_if(unsynced_, [&](const Unsynced& write) {
    const Host& host = world_.host(write.host);
    if (host.life != write.life) {
      ++counts_["unsynced copies dropped"];
      return true;
    }
    if (write.until > world_.now()) return false;
    Keep(host.disk.node, write.record);
    return true;
  });
}

ObjectCall ObjectBoxes::Begin(HostIndex host, double loss) {
  clock_us_ = std::max(clock_us_ + 10, static_cast<std::uint64_t>(world_.TrueWall()) * 1000);
  ObjectCall call;
  call.who = std::to_string(ToSeconds(world_.now().time_since_epoch()) - 3600) + " s, " +
             world_.host(host).meta.name;
  call.view = ViewOf(world_.host(host));
  call.now_us = clock_us_;
  for (HostIndex i = 0; i < world_.size(); ++i) {
    const NodeId id = world_.host(i).disk.node;
    const WorldBox* box = FindBox(call.view, id);
    if (i != host && (box == nullptr || !box->present || !world_.Answers(host, i))) continue;
    call.reached.insert(id);
    if (i == host || !prng_.Chance(loss)) call.heard.insert(id);
  }
  return call;
}

std::optional<ObjectRecord> ObjectBoxes::Keep(NodeId box, const ObjectRecord& record) {
  if (trackers_[box].Storing(ViewOf(world_.host(world_.IndexOf(box))), record)) Publish(box);
  ObjectRecord& held = disks_.at(box)[record.name];
  if (Replaces(held, record)) return held;
  held = record;
  return std::nullopt;
}

bool ObjectBoxes::Store(const ObjectCall& call, NodeId box, const ObjectRecord& record,
                        std::optional<ObjectRecord>& better) {
  if (!call.reached.contains(box)) return false;
  const Host& host = world_.host(world_.IndexOf(box));
  if (host.disk_full) {
    ++counts_["copies refused by a full disk"];
    return false;
  }
  if (!call.heard.contains(box)) {
    ++counts_["copies whose answer was lost"];
    unsynced_.push_back(
        {host.index, host.life, world_.now() + host.disk_delay + prng_.Between(0ms, 3s), record});
    return false;
  }
  better = Keep(box, record);
  return true;
}

ObjectBoxes::Placed ObjectBoxes::Place(const ObjectCall& call, const ObjectRecord& record) {
  PutTracker tracker(record, false, call.view);
  for (auto round = tracker.NextRound(); !round.empty(); round = tracker.NextRound()) {
    for (const NodeId& box : round) {
      std::optional<ObjectRecord> better;
      if (Store(call, box, record, better)) tracker.Answered(box, std::move(better));
    }
  }
  return {tracker.copies(), tracker.better()};
}

bool ObjectBoxes::Put(const ObjectCall& call, ObjectRecord record, bool first) {
  if (!CheckWeakening(call.view, record, Lister(call))) return false;
  if (const auto marker = MarkerFor(record); marker && Place(call, *marker).copies == 0) return false;
  for (int i = 0; i < kPutTries; ++i) {
    const Placed placed = Place(call, record);
    if (!placed.better) {
      if (!CheckCopies(record, placed.copies, call.view, "")) break;
      ++counts_[record.kind == ObjectKind::kRemoved ? "removals acknowledged" : "puts acknowledged"];
      checker_.OnAcknowledged(call, record);
      return true;
    }
    if (const auto version = VersionAbove(*placed.better, first, call.now_us)) {
      record.version = *version;
    } else {
      record = *placed.better;  // it counts, once it has its copies
    }
  }
  ++counts_["writes refused for too few copies"];
  return false;
}

Records ObjectBoxes::Ask(const ObjectCall& call, const std::vector<NodeId>& boxes, const std::string& prefix,
                         bool exact, std::set<NodeId>& unheard) const {
  Records found;
  for (const NodeId& box : boxes) {
    if (!call.heard.contains(box)) {
      unheard.insert(box);
      continue;
    }
    const Records& disk = disks_.at(box);
    for (auto row = disk.lower_bound(prefix); row != disk.end() && row->first.starts_with(prefix); ++row) {
      if (exact && row->first != prefix) break;
      if (ObjectRecord& newest = found[row->first]; Replaces(row->second, newest)) newest = row->second;
    }
  }
  return found;
}

NameLister ObjectBoxes::Lister(const ObjectCall& call) const {
  return [this, &call](const std::string& prefix, std::set<NodeId>& unheard) {
    std::vector<std::string> names;
    for (const auto& [name, record] : Ask(call, EveryBox(call), prefix, false, unheard))
      names.push_back(name);
    return names;
  };
}

Records ObjectBoxes::Look(const ObjectCall& call, const std::string& name, bool everywhere,
                          std::set<NodeId>& unheard) const {
  Records found = Ask(call, FirstAsked(name, call.view, everywhere), name, true, unheard);
  if (EndsLook(OnlyRecord(found), unheard.empty())) return found;
  return Ask(call, EveryBox(call), name, true, unheard);
}

void ObjectBoxes::Read(const ObjectCall& call, const std::string& name) {
  std::set<NodeId> unheard;
  const Records found = Look(call, name, true, unheard);
  if (!CheckLook(call.view, name, OnlyRecord(found), unheard, Lister(call))) {
    ++counts_["reads with a warning or an error"];
    return;
  }
  ++counts_["reads checked"];
  checker_.OnRead(call, name, found);
}

bool ObjectBoxes::Remove(const ObjectCall& call, const std::string& name) {
  std::set<NodeId> unheard;
  const Records found = Look(call, name, false, unheard);
  const ObjectRecord* seen = OnlyRecord(found);
  if (seen != nullptr && seen->kind != ObjectKind::kRemoved) return Put(call, RemovalOf(*seen, call.now_us));
  if (!CheckLook(call.view, name, seen, unheard, Lister(call))) return false;
  checker_.OnRead(call, name, found);
  return true;
}

std::optional<std::vector<ObjectRecord>> ObjectBoxes::List(const ObjectCall& call,
                                                           const std::string& prefix) {
  std::set<NodeId> unheard;
  const Records found = Ask(call, EveryBox(call), prefix, false, unheard);
  std::vector<ObjectRecord> rows;
  std::uint32_t fewest = kCopiesMax;
  for (const auto& [name, record] : found) {
    if (record.kind == ObjectKind::kRemoved) continue;
    rows.push_back(record);
    fewest = std::min(fewest, record.copies);
  }
  if (!CheckWhole(call.view, prefix, unheard, fewest, "", Lister(call))) {
    ++counts_["lists refused as not whole"];
    return std::nullopt;
  }
  ++counts_["lists checked"];
  checker_.OnListed(call, prefix, found);
  return rows;
}

void ObjectBoxes::Repair(const ObjectCall& call) {
  const std::vector<DataBox> boxes = PlacedBoxes(call.view);
  const std::vector<NodeId> present = PresentBoxes(call.view);
  Records& own = disks_.at(call.view.self);
  HoldingsTracker& tracker = trackers_[call.view.self];
  if (tracker.BeginLook(call.view)) Publish(call.view.self);
  for (auto row = own.begin(); row != own.end();) {
    const ObjectRecord& record = row->second;
    const std::vector<NodeId> ranking = RankHolders(record.name, boxes);
    const CopyCare care = CareFor(ranking, record.copies, call.view.self, present);
    std::vector<HolderAnswer> answers;
    for (const NodeId& box : care.others) {
      HolderAnswer& answer = answers.emplace_back();
      answer.answered = call.heard.contains(box);
      if (answer.answered && disks_.at(box).contains(record.name))
        answer.record = disks_.at(box).at(record.name);
    }
    const RepairPlan plan = PlanRepair(record, false, care, answers, call.now_us);
    std::uint32_t copies = CopiesSeen(record, ranking, call.view.self, answers);
    for (const NodeId& box : plan.give_to) {
      std::optional<ObjectRecord> better;
      if (!Store(call, box, record, better)) continue;
      ++counts_["copies given by repair"];
      if (copies != 0) ++copies;
    }
    if (!plan.drop) {
      tracker.Count(call.view, record, copies);
      ++row;
      continue;
    }
    const auto dropped = own.extract(row++);
    ++counts_["copies dropped by repair"];
    checker_.OnDropped(call, dropped.mapped());
  }
  tracker.EndLook(call.view);
  Publish(call.view.self);
}

}  // namespace hs::sim
