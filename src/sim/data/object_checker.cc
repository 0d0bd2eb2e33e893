#include "sim/data/object_checker.h"

#include <algorithm>
#include <limits>
#include <span>

namespace hs::sim {
namespace {

bool WasHeard(const ObjectCall& call, NodeId id) {
  return !call.unheard.contains(id) && std::ranges::all_of(call.views, [&](const auto& view) {
    const WorldBox* box = FindBox(*view, id);
    return id == view->self || (box != nullptr && box->present);
  });
}

bool WasKnown(const ObjectCall& call, NodeId id) {
  return std::ranges::all_of(call.views, [&](const auto& view) {
    const WorldBox* box = FindBox(*view, id);
    return box != nullptr && !box->replaced;
  });
}

// The fewest boxes that could hold copies in any view of the call, and at least 1.
std::size_t FewestPlaces(const ObjectCall& call) {
  std::size_t fewest = std::numeric_limits<std::size_t>::max();
  for (const auto& view : call.views) {
    const auto places = static_cast<std::size_t>(std::ranges::count(view->boxes, true, &WorldBox::placed));
    fewest = std::clamp<std::size_t>(places, 1, fewest);
  }
  return fewest;
}

}  // namespace

std::vector<NodeId> ObjectChecker::DisksWith(const ObjectRecord& record) const {
  std::vector<NodeId> boxes;
  for (const auto& [box, disk] : disks_) {
    const auto held = disk.find(record.name);
    if (held != disk.end() && held->second.version >= record.version) boxes.push_back(box);
  }
  return boxes;
}

Records ObjectChecker::Newest(const std::string& prefix) const {
  Records newest;
  for (const auto& [box, disk] : disks_) {
    for (auto row = disk.lower_bound(prefix); row != disk.end() && row->first.starts_with(prefix); ++row) {
      if (row->second.version > newest[row->first].version) newest[row->first] = row->second;
    }
  }
  return newest;
}

void ObjectChecker::CheckCopiesOf(const ObjectCall& call, const ObjectRecord& record,
                                  const std::string& what) {
  const std::vector<NodeId> boxes = DisksWith(record);
  std::size_t owed = record.kind == ObjectKind::kRemoved ? 1 : record.copies;
  // A newer version may have come meanwhile, and ask for fewer.
  for (const NodeId& box : boxes) owed = std::min<std::size_t>(owed, disks_.at(box).at(record.name).copies);
  owed = std::min(owed, FewestPlaces(call));
  // A box that learned of a drain before the caller may have dropped its copy meanwhile.
  for (const auto& [name, places] : std::span(drops_).subspan(call.drops)) {
    if (name == record.name) owed = std::min(owed, places);
  }
  if (boxes.size() + (disks_lost_ - call.disks_lost) < owed)
    violations_.push_back(call.who + what + record.name + " with " + std::to_string(boxes.size()) + " of " +
                          std::to_string(owed) + " copies on disks");
}

void ObjectChecker::OnStored(const ObjectRecord& record) {
  if (record.kind == ObjectKind::kRemoved)
    removals_[record.name] = std::max(removals_[record.name], record.version);
}

void ObjectChecker::OnAcknowledged(const ObjectCall& call, const ObjectRecord& record) {
  CheckCopiesOf(call, record, " acknowledges ");
  if (DisksWith(record).empty()) return;  // lost already, or reported above
  ObjectRecord& newest = acknowledged_[record.name];
  if (record.version > newest.version) newest = record;
}

void ObjectChecker::OnDropped(const ObjectCall& call, const ObjectRecord& record) {
  CheckCopiesOf(call, record, " drops a copy and leaves ");
  drops_.emplace_back(record.name, FewestPlaces(call));
  if (DisksWith(record).empty()) acknowledged_.erase(record.name);  // the same
}

void ObjectChecker::OnDiskLost() {
  ++disks_lost_;
  std::erase_if(acknowledged_, [&](const auto& entry) { return DisksWith(entry.second).empty(); });
}

void ObjectChecker::CheckKept() {
  for (const auto& [name, record] : acknowledged_) {
    if (DisksWith(record).empty()) violations_.push_back(name + " was acknowledged and is on no disk");
  }
}

OwedVersions ObjectChecker::Acknowledged(const std::string& prefix) const {
  OwedVersions owed;
  for (auto row = acknowledged_.lower_bound(prefix);
       row != acknowledged_.end() && row->first.starts_with(prefix); ++row)
    owed.emplace_back(row->second, DisksWith(row->second));
  return owed;
}

OwedVersions ObjectChecker::OnDisks(const std::string& prefix) const {
  OwedVersions there;
  for (const auto& [name, record] : Newest(prefix)) there.emplace_back(record, DisksWith(record));
  return there;
}

bool ObjectChecker::MayBeHidden(const ObjectCall& call, const ObjectRecord& record,
                                const std::vector<NodeId>& before) {
  const std::vector<NodeId> after = DisksWith(record);
  for (const NodeId& box : before) {
    if (WasHeard(call, box) && std::ranges::count(after, box) > 0) return false;
  }
  const auto is_known = [&](NodeId box) { return WasKnown(call, box); };
  if (std::min(std::ranges::count_if(before, is_known), std::ranges::count_if(after, is_known)) <
      record.copies) {
    ++counts_["versions hidden while short of copies (a limit)"];
    return true;
  }
  if (record.name.starts_with('.')) return false;
  const std::string markers = ".folders/" + record.name.substr(0, record.name.find('/') + 1);
  for (const auto& [box, disk] : disks_) {
    for (std::uint32_t copies = 1; copies <= record.copies && WasHeard(call, box); ++copies) {
      if (disk.contains(markers + std::to_string(copies))) return false;
    }
  }
  ++counts_["versions hidden with their marker (a limit)"];
  return true;
}

void ObjectChecker::OnShown(const ObjectCall& call, const OwedVersions& owed, const Records& shown,
                            const std::string& what) {
  for (const auto& [record, before] : owed) {
    const auto row = shown.find(record.name);
    if ((row == shown.end() ? removals_[record.name] : row->second.version) >= record.version) continue;
    if (MayBeHidden(call, record, before)) continue;
    violations_.push_back(call.who + ": a " + what +
                          (record.kind == ObjectKind::kRemoved
                               ? " shows the removed object "
                               : " succeeds without the acknowledged version of ") +
                          record.name);
  }
}

void ObjectChecker::OnResult(const ObjectRecord& result) {
  first_results_.try_emplace({result.about, result.name}, PutTime(result.version));
}

void ObjectChecker::OnRunFinished(const ObjectCall& call, const Run& run, const OwedVersions& before) {
  Records newest = Newest(run.prefix);
  for (const std::string& name : run.results) {
    const ObjectRecord& result = newest[name];
    if (disks_lost_ > run.disks_lost || (run.next_stamp != 0 && result.version.major >= run.next_stamp))
      continue;
    const auto first = first_results_.find({run.job, name});
    if (result.about != run.job || first == first_results_.end()) {
      violations_.push_back(call.who + " finishes " + run.job + " without its result " + name);
    } else if (PutTime(result.version) > first->second) {
      violations_.push_back(call.who + " finishes " + run.job + " with a second result for " + name);
    }
  }
  for (const auto& [record, disks] : before) {
    if (!run.replaces || run.results.contains(record.name) || record.kind == ObjectKind::kRemoved) continue;
    // One that was stored over this run's removal has its stamp: the last limit of docs/JOBS.md.
    if (record.version.major >= run.stamp || newest[record.name] != record) continue;
    if (!MayBeHidden(call, record, disks))
      violations_.push_back(call.who + " finishes " + run.job + " and leaves " + record.name + " of " +
                            record.about);
  }
}

}  // namespace hs::sim
