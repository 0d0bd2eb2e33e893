// What replicas on this box get from the agent.
#include <fmt/format.h>

#include <boost/asio/post.hpp>
#include <utility>

#include "core/doctor/next_kernel.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/keys.h"
#include "core/intent/mirror_notes.h"
#include "core/model/places.h"
#include "core/model/shim_port.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/log.h"
#include "runtime/agent/tunnel_program.h"
#include "runtime/container/config.h"
#include "runtime/crypto/secret_box.h"
#include "runtime/volumes/home_marks.h"
#include "wire/codec.h"

namespace hs {
namespace {

constexpr const char* kVolumeGone =
    "the folder of its volume {0} is gone from this box: mount its disk, or restore the volume from a "
    "backup: homeostat volume import {0} FILE";

// One that was on this box and is not on its disk any more. It must not begin empty.
std::string GoneVolumeOf(const Node& node, const ServiceSpec& spec, const std::filesystem::path& data_dir) {
  for (const std::string& name : BindingVolumes(spec)) {
    if (MirrorOfVolume(node.MirrorOrders(), name) != nullptr) continue;
    const Document* document = node.FindDocument(VolumeKey(name));
    if (document != nullptr && IsGone(data_dir, name, document->stamp)) return name;
  }
  return {};
}

}  // namespace

// As given, and those that come by themselves.
Labels Agent::OwnLabels() {
  Labels labels = labels_.Read(node_);
  if (std::string used = one_offs_ ? OneOffVolumesText(one_offs_->Volumes()) : ""; !used.empty())
    labels[kOneOffVolumesLabel] = std::move(used);
  labels.erase(kShimPortLabel);
  if (const Endpoint shims = processes_ ? processes_->ShimPort() : Endpoint{};
      shims.port != 0 && shims.ip == advertised_.ip)
    labels[kShimPortLabel] = std::to_string(shims.port);
  return labels;
}

void Agent::TellBox() {
  Labels labels = OwnLabels();
  std::vector<Condition> troubles = proxies_->names().network()->Troubles();
  if (const std::string& kernel = labels_.unfit_next_kernel(); !kernel.empty()) {
    troubles.push_back({doctor::NextKernelProblem(kernel) + ". " + doctor::NextKernelRemedy(kernel),
                        {ReasonCode::kNextKernel, kernel}});
  }
  for (const std::string& problem : labels_.device_problems())
    troubles.push_back({problem, {ReasonCode::kDeviceFile}});
  if (syslog_ && !syslog_->Trouble().empty())
    troubles.push_back({syslog_->Trouble(), {ReasonCode::kSyslogAway}});
  if (std::optional<Condition> sheds = proxies_->DoorTrouble()) troubles.push_back(*std::move(sheds));
  Feed(BoxSeen{std::move(labels), std::move(troubles)});
}

ProcessHostOptions Agent::HostingOf(const MemberMeta& meta) {
  ProcessHostOptions hosting;
  hosting.data_dir = directory_.path();
  hosting.shim = options_.program_dir + "/homeostat-shim";
  hosting.open_files = options_.replica_files;
  hosting.work_user = options_.work_user;
  hosting.node = identity_.node;
  hosting.node_name = meta.name;
  hosting.advertised = advertised_.ip;
  if (meta.door) hosting.door_url = "http://" + meta.door.ToString();
  hosting.encode_spec = [](const ServiceSpec& spec) { return EncodeServiceSpec(spec); };
  hosting.decode_spec = [](std::string_view bytes) { return DecodeServiceSpec(bytes); };
  // A damaged bundle is fetched again.
  const auto unpacking = [this](auto unpack) {
    return
        [this, unpack, store = bundles_->store()](const Digest& digest, const auto& target) -> Result<void> {
          const Result<RoomClaim> claim = bundles_->room().ClaimToUnpack(digest);
          if (!claim)
            return Fail(claim.error().reaction, "no disk space to unpack it: " + claim.error().message);
          Result<void> unpacked = (store.*unpack)(digest, target);
          if (!unpacked && !store.Has(digest)) {
            boost::asio::post(loop_,
                              [this, lost = BundleFailed{digest, unpacked.error().message}] { Feed(lost); });
          }
          return unpacked;
        };
  };
  hosting.unpack = unpacking(&BundleStore::Unpack);
  hosting.barred = [this](const ServiceSpec& spec) {
    for (const Mount& mount : spec.mounts) {
      if (mount.kind != MountKind::kVolume) continue;
      if (std::string why = WhyMirrorBars(mount.source); !why.empty()) return why;
    }
    const std::string gone = GoneVolumeOf(*node_, spec, directory_.path());
    return gone.empty() ? volumes_->WhyBarred(spec) : fmt::format(kVolumeGone, gone);
  };
  hosting.allow_host_paths = options_.allow_host_paths;
  hosting.open_secret = [keys = SecretsOf(identity_)](const SecretDoc& secret) {
    return OpenSecret(keys, secret);
  };
  hosting.unpack_layer = unpacking(&BundleStore::UnpackLayer);
  hosting.detach = [network = proxies_->names().network()](ReplicaId id) { network->Detach(id); };
  hosting.reachable = [this](const std::string& service) { return proxies_->door().Serves(service); };
  hosting.admits = [this](const ServiceSpec& spec) {
    if (spec.bus) streams_->LookUnlessRunning();  // for the front that the last try has asked for
    return bus_->Admits(ReadClocks().mono, driver_.box(), spec);
  };
  hosting.variables = [this](const ServiceSpec& spec) { return bus_->VariablesOf(spec); };
  hosting.attach = [network = proxies_->names().network(), open_bus = bus_->FrontOpener()](
                       ReplicaId id, const ServiceSpec& spec,
                       const std::string& hostname) -> Result<ContainerNetwork> {
    const Result<Attachment> attached = network->Attach(id, spec, hostname);
    if (!attached) return std::unexpected(attached.error());
    if (const auto open = spec.bus ? open_bus(attached->netns) : Result<void>(); !open)
      return std::unexpected(open.error());
    return ContainerNetwork{attached->netns, attached->address, attached->hosts, attached->resolv_conf};
  };
  return hosting;
}

// After each change of what runs here, and each second for the rest.
void Agent::ReportPorts() {
  PortsSeen seen{.replicas = {}, .shims = processes_->ShimPort().port};
  for (const RunningReplica& replica : processes_->Running())
    seen.replicas.emplace_back(replica.service, replica.address.port);
  Feed(std::move(seen));
}

void Agent::Do(GuardPorts& output) {
  guard_->Apply(ReadClocks().mono, std::move(output.members), std::move(output.closed),
                std::move(output.doors), output.containers);
}

std::unique_ptr<VolumeHandler> Agent::MakeVolumeHandler(const std::vector<Document>& documents) {
  std::vector<std::string> holds;
  for (const Document& document : documents) {
    const auto* volume = std::get_if<VolumeDoc>(&document.body);
    if (volume != nullptr && volume->box == identity_.node && IsHold(volume->name) &&
        !IsVolumeNote(volume->name))
      holds.push_back(volume->name.substr(1));
  }
  VolumeEffects effects;
  effects.self = identity_.node;
  effects.data_dir = std::filesystem::absolute(directory_.path());
  effects.helper = options_.program_dir + "/homeostat-bundle";
  effects.users = [this](const std::string& volume) { return processes_->UsersOf(volume); };
  effects.one_offs = [this](const std::string& volume) {
    std::vector<std::string> users = one_offs_->UsersOf(volume);
    return users.empty() ? loads_->UsersOf(volume) : users;
  };
  effects.load = [this](const std::string& volume, const std::filesystem::path& draft, bool accept_errors,
                        std::shared_ptr<ByteSink> out) {
    return LoadDump(volume, draft, accept_errors, std::move(out));
  };
  effects.snapshot = [this](const TransferVolumeCommand& command, const std::filesystem::path& draft,
                            std::shared_ptr<ByteSink> out) {
    const std::string& volume = command.volumes.front();
    const DesiredService* service = ServiceWithCopiesOf(volume);
    const BackupPlan plan = service == nullptr
                                ? BackupPlan{}
                                : *std::ranges::find(service->spec.copies, volume, &BackupPlan::volume);
    return copies_->TransferSnapshot(command, plan, draft, std::move(out));
  };
  effects.kept = [this](const std::string& volume, const std::string& kept) {
    Feed(VolumeKept{volume, kept});
  };
  effects.place = [this](const std::string& name) {
    const Document* document = node_->FindDocument(VolumeKey(name));
    const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
    return volume == nullptr ? NodeId{} : volume->box;
  };
  effects.is_unused = [this](const std::string& name, NodeId box) {
    const Document* document = node_->FindDocument(VolumeKey(name));
    const auto* volume = document == nullptr ? nullptr : std::get_if<VolumeDoc>(&document->body);
    const auto member = node_->Members().find(box);
    return volume != nullptr && IsUnused(*volume) && member != node_->Members().end() &&
           FormatOfVersion(member->second.meta->version) > kFormatThird;
  };
  effects.is_being_restored = [this](const std::string& name) {
    const VolumeDoc* volume = FindVolume(node_->AllDocuments(), name);
    return volume != nullptr && volume->state != VolumeState::kHere && !IsUnused(*volume);
  };
  effects.preloading_mount = [this](const std::string& volume) {
    for (const DesiredService& service : node_->Services()) {
      for (const Mount& mount : service.spec.mounts) {
        if (mount.kind == MountKind::kVolume && mount.source == volume && mount.content) return mount;
      }
    }
    return Mount();
  };
  effects.former_place = [this](const std::string& name) {
    const VolumeDoc* volume = FindVolume(node_->AllDocuments(), name);
    return volume == nullptr ? NodeId{} : volume->before;
  };
  effects.is_alive = [this](NodeId box) {
    const auto member = node_->Members().find(box);
    return member != node_->Members().end() && member->second.state == MemberState::kAlive;
  };
  effects.write = [this](auto writes, auto done) { Write(std::move(writes), "", std::move(done)); };
  effects.ask = [this](NodeId, const TransferVolumeCommand& command, std::shared_ptr<ByteSink> out) {
    return TransferVolume(command, std::move(out));
  };
  return std::make_unique<VolumeHandler>(loop_, std::move(effects), std::move(holds));
}

// A program has told its address to others, so only a new start gives it another one. One that would stay ended runs on.
void Agent::Renumber(ReplicaId id) {
  const std::vector<RunningReplica> running = processes_->Running();
  const auto replica = std::ranges::find(running, id, &RunningReplica::id);
  if (replica == running.end()) return;
  const auto& services = node_->Services();
  const auto service =
      std::ranges::find(services, replica->service,
                        [](const DesiredService& one) -> const std::string& { return one.spec.name; });
  if (service == services.end() || service->spec.restart.when == RestartWhen::kNo ||
      service->spec.restart.max_attempts != 0)
    return;
  Log("restarting {}, because a replica on another box has the same address",
      ReplicaName(replica->service, id));
  processes_->Kill({id});
}

}  // namespace hs
