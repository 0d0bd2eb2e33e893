// Copies of volumes that services ask for (x-copies), and volumes that begin from them.
#include <algorithm>

#include "core/intent/bonds.h"
#include "core/intent/keys.h"
#include "core/node/view.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/backup/tether_file.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/exec/exec_session.h"
#include "runtime/volume/home_marks.h"

namespace hs {
namespace {

constexpr int kLooksBetween = 5;         // seconds
constexpr int kLooksBetweenStrays = 60;  // seconds
constexpr int kFirstStrays = 20;         // after a start the documents may be old

bool HasCopies(const DesiredService& service) { return !service.spec.copies.empty(); }
bool IsTethered(const ServiceSpec& spec) {
  return spec.singleton == Singleton::kPause && !spec.copies.empty();
}

// Volumes that are to begin on this box from a copy.
std::vector<ReturnDuty> ReturnsHere(const Node& node, NodeId self, CopyKeeper& copies) {
  std::vector<ReturnDuty> duties;
  for (const DesiredService& service : node.Services()) {
    for (const CopyPlan& plan : service.spec.copies) {
      const Document* document = node.FindDocument(VolumeKey(plan.volume));
      const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
      if (volume == nullptr || (volume->copy.empty() && volume->state == VolumeState::kHere)) continue;
      // An agent that ended in the middle may have left it.
      if (volume->before == self && volume->box != self) copies.KeepFormer(plan.volume);
      if (volume->box == self && volume->state != VolumeState::kHere)
        duties.push_back({*volume, service.spec.name, plan, {}});
    }
  }
  return duties;
}

// Volumes whose folder is gone from this box, and that have copies: they begin again from the newest one. Notes which ones
// are here.
std::vector<std::pair<std::string, DocumentBody>> LookAtHomes(const Node& node, NodeId self,
                                                              const std::filesystem::path& data_dir) {
  std::vector<std::pair<std::string, DocumentBody>> lost;
  for (const DesiredService& service : node.Services()) {
    for (const std::string& name : BindingVolumes(service.spec)) {
      const Document* document = node.FindDocument(VolumeKey(name));
      const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
      if (volume == nullptr || volume->box != self || volume->state != VolumeState::kHere) continue;
      MarkHome(data_dir, name, document->stamp);
      const auto& copies = service.spec.copies;
      if (std::ranges::find(copies, name, &CopyPlan::volume) == copies.end()) continue;
      if (!IsGone(data_dir, name, document->stamp)) continue;
      lost.emplace_back(VolumeKey(name),
                        VolumeDoc{.name = name, .box = self, .state = VolumeState::kComing, .before = self});
    }
  }
  return lost;
}

// Volumes here that no service uses, since the cluster has one of that name on another box: left by a cut, or by an earlier
// version.
std::vector<std::string> StraysHere(const Node& node, NodeId self, const std::filesystem::path& volumes) {
  std::vector<std::string> strays;
  std::error_code error;
  for (std::filesystem::directory_iterator it(volumes, error), end; !error && it != end;
       it.increment(error)) {
    std::string name = it->path().filename();
    const Document* document = node.FindDocument(VolumeKey(name));
    const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
    const auto has_own = [&](const DesiredService& service) {
      return service.spec.global &&
             std::ranges::find(service.spec.mounts, name, &Mount::source) != service.spec.mounts.end();
    };
    if (volume != nullptr && volume->box != self && !name.starts_with('.') &&
        std::ranges::none_of(node.Services(), has_own))
      strays.push_back(std::move(name));
  }
  return strays;
}

}  // namespace

CopyHands Agent::HandsForCopies() {
  return {.data_dir = std::filesystem::absolute(directory_.path()),
          .helper = options_.program_dir + "/homeostat-bundle",
          .self = identity_.node,
          .allow_host_paths = options_.allow_host_paths,
          .run =
              [this](ReplicaId id, const std::vector<std::string>& command, std::shared_ptr<ByteSink> out) {
                return StartExec(loop_, processes_->ExecRequest(id, command, "", false), std::nullopt,
                                 std::move(out));
              },
          .copy = [this](const CopyVolumeCommand& order,
                         std::shared_ptr<ByteSink> out) { return volumes_->Copy(order, std::move(out)); },
          .tell = [this](Decision decision) { Feed(Happened{std::move(decision)}); },
          .find = [this](const std::string& name) -> const VolumeDoc* {
            const Document* document = node_->FindDocument(VolumeKey(name));
            return document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
          },
          .write = [this](auto writes, auto done) { Write(std::move(writes), "", std::move(done)); },
          .secret = [this](const std::string& name) -> Result<std::string> {
            const Document* document = node_->FindDocument(SecretKey(name));
            const auto* secret = document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
            if (secret == nullptr) return BadInput("the secret " + name + " with its keys is not there");
            return OpenSecret(identity_.gossip_secret, *secret);
          },
          .in_greater_part = [this] { return node_->InGreaterPart(); },
          .cluster_boxes =
              [this] {
                const auto holds_objects = [](const WorldBox& box) { return !box.left && !box.drained; };
                return static_cast<std::uint32_t>(
                    std::max<std::ptrdiff_t>(std::ranges::count_if(LookAtWorld().boxes, holds_objects), 1));
              }};
}

void Agent::LookAtCopies() {
  if (++copy_looks_ % kLooksBetweenStrays == kFirstStrays) {
    for (const std::string& name :
         StraysHere(*node_, identity_.node, std::filesystem::path(directory_.path()) / "volumes")) {
      if (!volumes_->IsCopied(name) && processes_->UsersOf(name).empty()) copies_->KeepFormer(name);
    }
  }
  if (copy_looks_ % kLooksBetween == 0) {
    auto lost = LookAtHomes(*node_, identity_.node, std::filesystem::absolute(directory_.path()));
    std::erase_if(lost, [this](const auto& each) {
      const std::string& name = std::get<VolumeDoc>(each.second).name;
      return volumes_->IsCopied(name) || !processes_->UsersOf(name).empty();
    });
    if (!lost.empty()) Write(std::move(lost), "", [](const Result<Stamp>&) {});
  }
  const auto& services = node_->Services();
  if (std::ranges::none_of(services, HasCopies)) return;
  const Now now = ReadClocks();
  const Time until = node_->TetheredUntil(now);
  for (const RunningReplica& replica : processes_->Running()) {
    const auto service =
        std::ranges::find(services, replica.service, [](const DesiredService& of) { return of.spec.name; });
    if (service == services.end() || !HasCopies(*service)) continue;
    const std::filesystem::path directory = processes_->LogDir(replica.id);
    if (!IsTethered(service->spec)) {
      UntieReplica(directory);
    } else if (until != Time{}) {
      TetherReplica(directory, replica.pids.shim, until.time_since_epoch() - kMonotonicShift);
    }
  }
  std::vector<ReturnDuty> returns = ReturnsHere(*node_, identity_.node, *copies_);
  const bool copies_due = copy_looks_ % kLooksBetween == 0;
  if (!copies_due && returns.empty()) return;
  const NodeView view = node_->View(now);
  const auto own = view.reports.find(view.self);
  if (own == view.reports.end()) return;
  for (const ReplicaStatus& status : node_->OwnReplicas()) {
    for (ReturnDuty& duty : returns) {
      if (status.service == duty.service && IsServing(status)) duty.replica = status.id;
    }
  }
  std::vector<CopyDuty> duties;
  for (const ReplicaStatus& status : std::get<NodeReport>(*own->second).replicas) {
    const auto service = std::ranges::find(view.services, status.service,
                                           [](const DesiredService& of) { return of.spec.name; });
    if (service == view.services.end() || !IsServing(status)) continue;
    const auto same = [&](const CopyDuty& duty) { return duty.service == status.service; };
    if (std::ranges::any_of(duties, same)) continue;
    for (const CopyPlan& plan : service->spec.copies)
      duties.push_back({status.id, status.service, plan, IsTethered(service->spec)});
  }
  const Now cluster_now{now.mono, view.wall_ms};
  copies_->BringBack(cluster_now, returns);
  if (copies_due) copies_->Look(cluster_now, duties);
}

}  // namespace hs
