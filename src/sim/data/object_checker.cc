#include "sim/data/object_checker.h"

#include <algorithm>

namespace hs::sim {

std::vector<NodeId> ObjectChecker::DisksWith(const ObjectRecord& record) const {
  std::vector<NodeId> boxes;
  for (const auto& [box, disk] : disks_) {
    const auto held = disk.find(record.name);
    if (held != disk.end() && held->second.version >= record.version) boxes.push_back(box);
  }
  return boxes;
}

void ObjectChecker::CheckCopiesOf(const ObjectCall& call, const ObjectRecord& record,
                                  const std::string& what) {
  const auto places = static_cast<std::size_t>(std::ranges::count(call.view.boxes, true, &WorldBox::placed));
  const std::size_t asked = record.kind == ObjectKind::kRemoved ? 1 : record.copies;
  const std::size_t owed = std::clamp<std::size_t>(places, 1, asked);
  if (const std::size_t made = DisksWith(record).size(); made < owed)
    violations_.push_back(call.who + what + record.name + " with " + std::to_string(made) + " of " +
                          std::to_string(owed) + " copies on disks");
}

void ObjectChecker::OnAcknowledged(const ObjectCall& call, const ObjectRecord& record) {
  CheckCopiesOf(call, record, " acknowledges ");
  ObjectRecord& newest = acknowledged_[record.name];
  if (record.version > newest.version) newest = record;
}

void ObjectChecker::OnDropped(const ObjectCall& call, const ObjectRecord& record) {
  CheckCopiesOf(call, record, " drops a copy and leaves ");
}

void ObjectChecker::OnDiskLost() {
  disk_lost_in_run_ = true;
  std::erase_if(acknowledged_, [&](const auto& entry) { return DisksWith(entry.second).empty(); });
}

void ObjectChecker::CheckKept() {
  for (const auto& [name, record] : acknowledged_) {
    if (DisksWith(record).empty()) violations_.push_back(name + " was acknowledged and is on no disk");
  }
}

bool ObjectChecker::MayBeHidden(const ObjectCall& call, const ObjectRecord& record) {
  std::uint32_t known = 0;
  for (const NodeId& box : DisksWith(record)) {
    if (call.heard.contains(box)) return false;
    known +=
        std::ranges::any_of(call.view.boxes, [&](const WorldBox& b) { return b.id == box && !b.replaced; })
            ? 1U
            : 0U;
  }
  if (known < record.copies) {
    ++counts_["versions hidden while short of copies (a limit)"];
    return true;
  }
  if (record.name.starts_with('.')) return false;
  const std::string markers = ".folders/" + record.name.substr(0, record.name.find('/') + 1);
  for (const NodeId& box : call.heard) {
    for (std::uint32_t copies = 1; copies <= record.copies; ++copies) {
      if (disks_.at(box).contains(markers + std::to_string(copies))) return false;
    }
  }
  ++counts_["versions hidden with their marker (a limit)"];
  return true;
}

void ObjectChecker::CheckShown(const ObjectCall& call, const ObjectRecord& owed, const Records& shown,
                               const std::string& what) {
  const auto row = shown.find(owed.name);
  const bool good =
      row == shown.end() ? owed.kind == ObjectKind::kRemoved : row->second.version >= owed.version;
  if (!good && !MayBeHidden(call, owed))
    violations_.push_back(call.who + what + " succeeds without the acknowledged version of " + owed.name);
}

void ObjectChecker::OnRead(const ObjectCall& call, const std::string& name, const Records& shown) {
  if (const auto owed = acknowledged_.find(name); owed != acknowledged_.end())
    CheckShown(call, owed->second, shown, ": a read");
}

void ObjectChecker::OnListed(const ObjectCall& call, const std::string& prefix, const Records& shown) {
  for (const auto& [name, owed] : acknowledged_) {
    if (name.starts_with(prefix)) CheckShown(call, owed, shown, ": a list");
  }
}

void ObjectChecker::OnRunFinished(const ObjectCall& call, const std::string& job, const std::string& prefix,
                                  const std::set<std::string>& results, bool replaces) {
  Records newest;
  for (const auto& [box, disk] : disks_) {
    for (const auto& [name, record] : disk) {
      if (name.starts_with(prefix) && record.version > newest[name].version) newest[name] = record;
    }
  }
  for (const std::string& name : results) {
    if (!disk_lost_in_run_ && newest[name].about != job)
      violations_.push_back(call.who + " finishes " + job + " without its result " + name);
  }
  for (const auto& [name, record] : newest) {
    if (!replaces || results.contains(name) || record.kind == ObjectKind::kRemoved) continue;
    if (!MayBeHidden(call, record))
      violations_.push_back(call.who + " finishes " + job + " and leaves " + name + " of " + record.about);
  }
}

}  // namespace hs::sim
