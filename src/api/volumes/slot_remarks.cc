#include "api/volumes/slot_remarks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "api/stacks/revisions.h"
#include "core/model/numbered.h"

namespace hs {
namespace {

// What the slots of one service write.
struct SlotWrites {
  int first_slot = 1;
  std::map<std::pair<std::string, std::string>, std::set<std::string>> writers;  // by volume and subpath
};

// By the name of the numbered service.
std::map<std::string, SlotWrites> SlotWritesOf(const std::vector<DesiredService>& services,
                                               std::string_view stack) {
  std::map<std::string, SlotWrites> sets;
  for (const DesiredService& service : services) {
    const ServiceSpec& spec = service.spec;
    if (service.stack != stack || !IsNumberOfSet(spec)) continue;
    SlotWrites& set = sets[spec.set.name];
    if (spec.name == spec.set.name + "-0") set.first_slot = 0;
    for (const Mount& mount : spec.mounts) {
      if (mount.kind != MountKind::kVolume || mount.read_only) continue;
      set.writers[{mount.source, mount.file}].insert(spec.name);
    }
  }
  return sets;
}

// Returns the volumes, or their subpaths, that `one` writes and `other` does not.
std::vector<std::string> WrittenOnlyBy(const SlotWrites& one, const SlotWrites& other) {
  std::vector<std::string> places;
  for (const auto& [place, slots] : one.writers) {
    if (other.writers.contains(place)) continue;
    places.push_back(place.second.empty() ? place.first : place.first + ":" + place.second);
  }
  return places;
}

}  // namespace

std::vector<std::string> SlotRemarks(const std::vector<DesiredService>& before,
                                     const std::vector<DesiredService>& after, std::string_view stack) {
  std::vector<std::string> remarks;
  const auto present = SlotWritesOf(before, stack);
  for (const auto& [name, set] : SlotWritesOf(after, stack)) {
    for (const auto& [place, slots] : set.writers) {
      if (slots.size() < 2) continue;
      remarks.push_back(fmt::format(
          "the {} numbered replicas of {} all write to the volume {}, and may overwrite each other's files. "
          "To give each replica its own volume, mount a volume whose `name` contains {}",
          slots.size(), name, place.first, kSlotTemplate));
    }
    const auto old = present.find(name);
    if (old == present.end() || old->second.first_slot == set.first_slot) continue;
    const auto added = WrittenOnlyBy(set, old->second), left = WrittenOnlyBy(old->second, set);
    if (added.empty()) continue;
    remarks.push_back(fmt::format(
        "x-first-slot of {0} changes from {1} to {2}, and data does not move between slots: {0} gets {3}, "
        "which is empty unless it was used before{4}. To keep the present volumes, set x-first-slot: {1}",
        name, old->second.first_slot, set.first_slot, fmt::join(added, ", "),
        left.empty() ? "" : fmt::format(", and no longer mounts {}", fmt::join(left, ", "))));
  }
  return remarks;
}

std::vector<std::string> SlotRemarks(const NodeView& view, const Writes& writes, std::string_view stack) {
  const auto has_slots = [](const DocumentBody& body) {
    const auto* spec = std::get_if<StackSpec>(&body);
    return spec != nullptr && std::ranges::any_of(spec->services, IsNumbered);
  };
  if (std::ranges::none_of(writes, has_slots, &Writes::value_type::second) &&
      std::ranges::none_of(view.services, IsNumberOfSet, &DesiredService::spec))
    return {};
  return SlotRemarks(view.services, DesiredServices(DocumentsAfter(view, writes)), stack);
}

}  // namespace hs
