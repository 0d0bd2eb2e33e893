#include "core/node/box_backups.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/intent/bonds.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"

namespace hs {
namespace {

constexpr std::uint64_t kTicksBetweenCopies = 5;
constexpr std::uint64_t kTicksBetweenStrays = 60;
constexpr std::uint64_t kFirstStrays = 20;  // after a start the documents may be old

const VolumeDoc* VolumeAt(const Node& node, const std::string& name) {
  const Document* document = node.FindDocument(VolumeKey(name));
  return document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
}

// Its mirror makes and removes its plain folder.
bool IsMirrored(const Node& node, const std::string& volume) {
  return MirrorOfVolume(node.MirrorOrders(), volume) != nullptr;
}

bool IsInUse(const BackupHost& host, const std::string& volume) {
  return host.IsCopied(volume) || !host.Users(volume).empty();
}

// The replicas that run with the volume. One of an earlier version of its service may have another volume.
std::vector<ReplicaStatus> RunningWith(const Node& node, const BackupHost& host, const std::string& volume) {
  const std::vector<std::string> users = host.Users(volume);
  if (users.empty()) return {};
  std::vector<ReplicaStatus> replicas = node.OwnReplicas();
  std::erase_if(replicas, [&](const ReplicaStatus& status) {
    return status.pid == 0 || std::ranges::count(users, ReplicaName(status.service, status.id)) == 0;
  });
  return replicas;
}

ReplicaId ServingAmong(const std::vector<ReplicaStatus>& replicas, const std::string& service) {
  const auto found = std::ranges::find_if(
      replicas, [&](const ReplicaStatus& status) { return status.service == service && IsServing(status); });
  return found == replicas.end() ? ReplicaId{} : found->id;
}

}  // namespace

bool NeedsLease(const ServiceSpec& spec) { return StopsInCut(spec) && !spec.copies.empty(); }

BackupOutputs BoxBackups::Step(Now now, const Node& node, const BackupHost& host, const Input& input) {
  now.wall_ms = node.MedianWall(now);
  if (const auto* kept = std::get_if<VolumeKept>(&input)) {
    Kept(node, *kept);
  } else if (const auto* done = std::get_if<BackupTaskDone>(&input)) {
    const bool restores = done->role == BackupRole::kRestorer;
    Add(restores ? restorer_.Step(now, *done) : scheduler_.Step(now, *done));
    if (restores) LookAtReturns(now, node, host);
  } else {
    const bool copies_due = ++ticks_ % kTicksBetweenCopies == 0;
    if (ticks_ % kTicksBetweenStrays == kFirstStrays) LookAtStrays(node, host);
    if (copies_due) LookAtHomes(node, host);
    LookAtReturns(now, node, host);
    if (copies_due) LookAtCopies(now, node, host);
  }
  return std::exchange(outputs_, {});
}

void BoxBackups::Add(BackupOutputs outputs) { std::ranges::move(outputs, std::back_inserter(outputs_)); }

// Folders that no service uses, since the cluster has a volume of that name on another box: left by a cut, for example.
void BoxBackups::LookAtStrays(const Node& node, const BackupHost& host) {
  for (const std::string& name : host.Folders()) {
    const VolumeDoc* volume = VolumeAt(node, name);
    if (volume == nullptr || volume->box == self_ || IsHold(name)) continue;
    const auto is_made_plain = [&](const MirrorOrder& order) {
      return order.ends && std::ranges::count(order.volumes, name) > 0;
    };
    if (std::ranges::any_of(node.MirrorOrders(), is_made_plain)) continue;
    const auto has_own = [&](const DesiredService& service) {
      return service.spec.global && std::ranges::count(service.spec.mounts, name, &Mount::source) > 0;
    };
    if (std::ranges::none_of(node.Services(), has_own) && !IsInUse(host, name))
      outputs_.emplace_back(KeepFormerVolume{name});
  }
}

// Notes which volumes are here. One whose folder is gone begins again from its newest backup.
void BoxBackups::LookAtHomes(const Node& node, const BackupHost& host) {
  for (const DesiredService& service : node.Services()) {
    for (const std::string& name : BindingVolumes(service.spec)) {
      const VolumeDoc* volume = VolumeAt(node, name);
      if (volume == nullptr || volume->box != self_ || volume->state != VolumeState::kHere) continue;
      if (IsMirrored(node, name)) continue;
      const Stamp stamp = node.FindDocument(VolumeKey(name))->stamp;
      outputs_.emplace_back(MarkVolumeHome{name, stamp});
      if (std::ranges::count(service.spec.copies, name, &CopyPlan::volume) == 0) continue;
      if (!host.IsGone(name, stamp) || IsInUse(host, name)) continue;
      outputs_.emplace_back(
          WriteVolumeDoc{{.name = name, .box = self_, .state = VolumeState::kComing, .before = self_}});
    }
  }
}

void BoxBackups::LookAtReturns(Now now, const Node& node, const BackupHost& host) {
  ReturnDuties returns;
  for (const DesiredService& service : node.Services()) {
    for (const CopyPlan& plan : service.spec.copies) {
      const std::string& name = plan.volume;
      const VolumeDoc* volume = VolumeAt(node, name);
      if (volume == nullptr) continue;
      if (volume->box != self_) {
        // An agent that ended in the middle may have left it.
        if (volume->before == self_ && !IsMirrored(node, name) && host.HasContent(name))
          outputs_.emplace_back(KeepFormerVolume{name});
        continue;
      }
      const auto same = [&](const ReturnDuty& other) { return other.volume.name == name; };
      if (std::ranges::any_of(returns.duties, same)) continue;
      ReturnDuty& duty = returns.duties.emplace_back(
          ReturnDuty{.volume = *volume, .service = service.spec.name, .version = service.hash, .plan = plan});
      if (volume->state == VolumeState::kHere) continue;
      Add(scheduler_.Step(now, ForgetBackups{name}));
      const std::vector<ReplicaStatus> users = RunningWith(node, host, name);
      for (const ReplicaStatus& user : users) duty.users.push_back(user.id);
      duty.replica = ServingAmong(users, service.spec.name);
      duty.has_content = host.HasContent(name);
      duty.in_use = IsInUse(host, name);
      returns.in_greater_part = node.InGreaterPart();
    }
  }
  Add(restorer_.Step(now, returns));
}

void BoxBackups::LookAtCopies(Now now, const Node& node, const BackupHost& host) {
  const auto is_here = [&](const std::string& name) {
    const VolumeDoc* volume = VolumeAt(node, name);
    return volume == nullptr || (volume->box == self_ && volume->state == VolumeState::kHere);
  };
  CopyDuties copies;
  for (const DesiredService& service : node.Services()) {
    if (service.spec.copies.empty() || !std::ranges::all_of(BindingVolumes(service.spec), is_here)) continue;
    for (const CopyPlan& plan : service.spec.copies) {
      const ReplicaId replica = ServingAmong(RunningWith(node, host, plan.volume), service.spec.name);
      if (!replica) continue;
      const VolumeDoc* note = VolumeAt(node, CopyNoteOf(plan.volume));
      const VolumeDoc* good = VolumeAt(node, GoodBackupNoteOf(plan.volume));
      copies.duties.push_back({.replica = replica,
                               .service = service.spec.name,
                               .plan = plan,
                               .leased = NeedsLease(service.spec),
                               .note = note == nullptr ? VolumeDoc{.name = CopyNoteOf(plan.volume)} : *note,
                               .good = good == nullptr ? std::string() : good->copy});
    }
  }
  if (copies.duties.empty()) return;
  copies.cluster_boxes = host.ClusterBoxes();
  Add(scheduler_.Step(now, copies));
}

void BoxBackups::Kept(const Node& node, const VolumeKept& kept) {
  const VolumeDoc* volume = VolumeAt(node, kept.volume);
  const std::string why = volume != nullptr && volume->box == self_ ? "it begins from a copy"
                                                                    : "services use the one on another box";
  outputs_.emplace_back(WriteVolumeDoc{{.name = kept.kept, .box = self_}});
  outputs_.emplace_back(
      Decision{"volume.kept", kept.volume, why + "; what this box had is kept as the volume " + kept.kept});
}

}  // namespace hs
