#include "core/intent/affinity_groups.h"

#include <algorithm>
#include <map>
#include <set>

#include "core/intent/mirror_notes.h"
#include "core/intent/path_notes.h"
#include "core/model/architecture.h"
#include "core/model/devices.h"
#include "core/model/host_paths.h"
#include "core/model/mounts.h"
#include "core/model/places.h"

namespace hs {
namespace {

// Things that belong together, each pointing to a lesser one of its kind; the least is the name of all.
class Groups {
 public:
  const std::string& Find(const std::string& thing) {
    const std::string* at = &parents_.try_emplace(thing, thing).first->first;
    while (parents_.at(*at) != *at) at = &parents_.find(parents_.at(*at))->first;
    return *at;
  }
  void Join(const std::string& a, const std::string& b) {
    const std::string of_a = Find(a), of_b = Find(b);
    parents_.at(std::max(of_a, of_b)) = std::min(of_a, of_b);
  }

 private:
  std::map<std::string, std::string> parents_;
};

// What it must be together with; volumes have a / in front, which no service's name has.
std::vector<std::string> TiesOf(const ServiceSpec& spec) {
  std::vector<std::string> ties;
  for (const std::string& volume : BindingVolumes(spec)) ties.push_back("/" + volume);
  if (!NetworkOwnerOf(spec).empty() && !spec.global) ties.push_back(NetworkOwnerOf(spec));
  return ties;
}

// What it asks of the architecture of its box, by constraints or by an image with one variant.
std::set<Constraint> ArchitectureNeedsOf(const ServiceSpec& spec) {
  std::set<Constraint> needs;
  for (const Constraint& constraint : spec.constraints) {
    if (constraint.label == kArchitectureOfBox) needs.insert(constraint);
  }
  if (spec.container && spec.container->layers.size() == 1)
    needs.insert({kArchitectureOfBox, spec.container->layers.front().architecture, true});
  return needs;
}

std::set<std::string> DevicesOf(const ServiceSpec& spec) {
  std::set<std::string> devices;
  if (!spec.container) return devices;
  for (const Device& device : spec.container->devices) devices.insert(device.host);
  return devices;
}

void MarkMirrors(const Documents& documents, std::map<std::string, AffinityGroup>& affinity_groups) {
  const std::vector<MirrorOrder> orders = MirrorOrders(documents);
  for (auto& [name, group] : affinity_groups) {
    group.survives = group.survives && name.starts_with('/');  // else it has no volume
    const MirrorOrder* order = MirrorOfVolume(orders, group.volume);
    if (order == nullptr || order->ends) continue;
    for (const NodeId& box : order->boxes) {
      if (box != group.box) group.standby = box;
    }
  }
}

// A global service stops only on the box that holds the volume.
void KeepOffHolders(const Documents& documents, ServiceSpec& spec) {
  for (const DataPlace& place : PlacesOfService(spec)) {
    if (place.kind == PlaceKind::kVolume && IsHeld(documents, place.root))
      spec.constraints.push_back({"node.id", FindVolume(documents, place.root)->box.Hex(), false});
  }
}

// Data on two boxes leaves the service no box, and its affinity group then names the path. Call it before the group's constraint.
void BindToOtherBoxes(const std::vector<PathRecord>& own, DesiredService& service) {
  for (const PathRecord& record : own) {
    if (service.group.survives || record.box == service.group.box) continue;
    service.spec.constraints.push_back({"node.id", service.group.box.Hex(), true});
    service.group.box = record.box;
    service.group.volume = record.path;
  }
}

}  // namespace

const VolumeDoc* FindVolume(const Documents& documents, const std::string& name) {
  const auto it = documents.find(VolumeKey(name));
  return it == documents.end() ? nullptr : std::get_if<VolumeDoc>(&it->second.body);
}

void MarkSecrets(const Documents& documents, ServiceSpec& spec, const RevisionId& revision) {
  for (Mount& mount : spec.mounts) {
    if (SecretOf(mount).empty()) continue;
    const SecretDoc* secret = SecretOfRevision(documents, revision, SecretOf(mount));
    mount.content = secret == nullptr ? Digest{} : secret->mark;
  }
}

std::vector<std::string> BindingVolumes(const ServiceSpec& spec) {
  std::vector<std::string> volumes;
  if (spec.global) return volumes;
  for (const DataPlace& place : PlacesOfService(spec)) {
    if (place.kind == PlaceKind::kVolume) volumes.push_back(place.root);
  }
  return volumes;
}

std::vector<std::string> VolumesBeside(const std::vector<DesiredService>& services,
                                       const std::string& volume) {
  std::set<std::string> together{volume};
  for (const DesiredService& user : services) {
    const auto mounted = BindingVolumes(user.spec);
    if (std::ranges::find(mounted, volume) == mounted.end()) continue;
    for (const DesiredService& other : services) {
      if (other.group.name != user.group.name) continue;
      for (std::string& beside : BindingVolumes(other.spec)) together.insert(std::move(beside));
    }
  }
  return {together.begin(), together.end()};
}

bool IsHeld(const Documents& documents, const std::string& volume) {
  const VolumeDoc* place = FindVolume(documents, volume);
  const VolumeDoc* hold = FindVolume(documents, HoldOf(volume));
  return place != nullptr && hold != nullptr && place->box == hold->box;
}

void BindServices(const Documents& documents, std::vector<DesiredService>& services) {
  Groups groups;
  for (const DesiredService& service : services) {
    for (const std::string& tie : TiesOf(service.spec)) groups.Join(tie, service.spec.name);
  }
  std::map<std::string, AffinityGroup> affinity_groups;
  std::map<std::string, std::size_t> sizes;
  std::map<std::string, std::set<std::string>> devices;
  std::map<std::string, std::set<Constraint>> architectures;
  for (const DesiredService& service : services) {
    const std::string& name = groups.Find(service.spec.name);
    ++sizes[name];
    devices[name].merge(DevicesOf(service.spec));
    architectures[name].merge(ArchitectureNeedsOf(service.spec));
    AffinityGroup& group = affinity_groups[name];
    group.name = name;
    group.survives = group.survives || service.spec.survive > 0;
    for (const std::string& volume : BindingVolumes(service.spec)) {
      const VolumeDoc* place = FindVolume(documents, volume);
      if (place == nullptr || (group.box && group.volume <= volume)) continue;
      group.box = place->box;
      group.volume = volume;
    }
  }
  MarkMirrors(documents, affinity_groups);
  const std::vector<PathRecord> records = PathRecords(documents);
  for (const DesiredService& service : services) {
    AffinityGroup& group = affinity_groups.at(groups.Find(service.spec.name));
    const std::vector<PathRecord> own = BindingRecords(records, service.spec);
    if (own.empty() || group.box || group.survives) continue;
    group.box = own.front().box;
    group.volume = own.front().path;
  }
  for (DesiredService& service : services) {
    if (std::ranges::any_of(service.spec.mounts, IsOfTheBox))
      service.spec.constraints.push_back(
          {std::string("node.labels.") + kHostPathsLabel, kHostPathsAllowed, true});
    const std::string& name = groups.Find(service.spec.name);
    const AffinityGroup& group = affinity_groups.at(name);
    // While they may still choose their box, it has to have what any of them needs.
    for (const std::string& device : group.box ? DevicesOf(service.spec) : devices.at(name))
      service.spec.constraints.push_back({kDeviceOfBox, device, true});
    if (!group.box && sizes.at(name) > 1) {
      const std::set<Constraint> own = ArchitectureNeedsOf(service.spec);
      for (const Constraint& need : architectures.at(name)) {
        if (!own.contains(need)) service.spec.constraints.push_back(need);
      }
    }
    if (service.spec.global) KeepOffHolders(documents, service.spec);
    if (sizes.at(name) == 1 && BindingVolumes(service.spec).empty() && !group.box) continue;
    service.group = group;
    BindToOtherBoxes(BindingRecords(records, service.spec), service);
    if (group.box) service.spec.constraints.push_back({"node.id", service.group.box.Hex(), true});
    const std::vector<std::string> volumes = BindingVolumes(service.spec);
    if (std::ranges::none_of(volumes, [&](const std::string& volume) { return IsHeld(documents, volume); }))
      continue;
    service.fixed = service.held = true;
    service.replicas = 0;
  }
}

}  // namespace hs
