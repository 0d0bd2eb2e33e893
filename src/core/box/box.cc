#include "core/box/box.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/overloaded.h"
#include "core/box/port_rules.h"
#include "core/box/unsupervised_work.h"
#include "core/intent/affinity_groups.h"
#include "core/intent/box_labels.h"
#include "core/intent/keys.h"
#include "core/model/pool_label.h"
#include "core/model/stall_label.h"
#include "core/observation/load_table.h"
#include "core/worker/sight.h"

namespace hs {
namespace {

constexpr std::uint64_t kPulsesBetweenBackupTests = 5;

// `note`: the labels that people gave the box, and that of its admission to a pool that keeps data.
Labels AllLabels(Labels own, const std::string& claims, const Document* note) {
  if (!claims.empty()) own[kAddressLabel] = claims;
  const Labels given = LabelsOfNote(note);
  if (own.contains(kPoolLabel) && given.contains(kPoolDataLabel))
    own[kPoolDataLabel] = given.at(kPoolDataLabel);
  return WithGivenLabels(std::move(own), given);
}

// As the controller reports them. Its other findings may rest on refusals or port scans, which no path counts.
std::set<std::string> ServicesWhoseReplicasFail(const Node& node) {
  std::set<std::string> services;
  const std::shared_ptr<const RecordBody> body = node.ReportOf(node.following().controller);
  if (const auto* report = std::get_if<NodeReport>(body.get())) {
    for (const FailingService& found : report->failing) {
      if (found.kind == FailureKind::kErrors || found.kind == FailureKind::kHang)
        services.insert(found.service);
    }
  }
  return services;
}

}  // namespace

// Each node has its own moment within the second, so that many agents on a box do not measure each other
// measuring. It lies in the first half: one that runs late still falls into its own second of the history.
Time NextPulse(Time now, NodeId node) {
  const Duration phase(node.Prefix64() % static_cast<std::uint64_t>(Duration(kLoadInterval / 2).count()));
  return std::chrono::floor<std::chrono::seconds>(now - phase) + kLoadInterval + phase;
}

Box::Box(const Tunables& tunables, BootState boot, const BoxBoot& box, const BoxFacts& facts, Now now,
         const DiskStart* disk)
    : self_(boot.node),
      cluster_(boot.cluster),
      facts_(facts),
      timers_(now.mono),
      seen_{boot.meta.labels},
      addresses_(boot, box, tunables.start_patience, now.mono, outputs_),
      fences_(boot.boot_id),
      node_(tunables, WithOwnLabels(std::move(boot)), now, disk),
      engines_(box.etcd),
      backups_(self_, cluster_),
      mirrors_(self_, node_, facts),
      alerts_(box.alerts, now.mono) {}

// From the first message on: work that needs a given label would leave a box without it.
BootState Box::WithOwnLabels(BootState boot) {
  const auto note = std::ranges::find(boot.documents, LabelNote(self_).Key(), &Document::key);
  told_.labels = AllLabels(seen_.labels, addresses_.label(), note == boot.documents.end() ? nullptr : &*note);
  boot.meta.labels = told_.labels;
  return boot;
}

Time Box::PartsDeadline() const {
  return std::min({addresses_.NextDeadline(), engines_.NextDeadline(), fences_.NextDeadline(),
                   bus_.NextDeadline(), pools_.NextDeadline(), memory_.NextDeadline(),
                   gates_.NextDeadline()});
}

BoxOutputs Box::Step(Now now, const BoxInput& input) {
  const Turn turn{now, self_, node_, facts_, outputs_, news_, writes_, &viewed_};
  const auto take = Overloaded{
      [&](const Input& of_node) { Take(turn, of_node); },
      [&](const Pulse& pulse) { OnPulse(turn, pulse); },
      [&](const DocumentsStored& stored) {
        engines_.Stored(now.mono, stored.id);
        certificates_.Stored(stored);
        pools_.Stored(turn, stored);
      },
      [&](const AddressesSeen& seen) { addresses_.Seen(turn, seen); },
      [&](const AddressesKept& kept) {
        const auto before = std::pair(addresses_.label(), addresses_.troubles());
        addresses_.Kept(turn, kept);
        if (before != std::pair(addresses_.label(), addresses_.troubles())) TellBox(turn, false);
      },
      [&](const EngineFollowed& followed) { engines_.Followed(turn, followed); },
      [&](const FenceWritten& written) { fences_.Written(turn, written, engines_.FactsOf(Engine::kEtcd)); },
      [&](const FenceCalled& called) { fences_.Called(now.mono, called); },
      [&](const BackupTaskDone& done) { StepBackups(turn, done); },
      [&](const VolumeKept& kept) { StepBackups(turn, kept); },
      [&](const FolderCompared& compared) { StepBackups(turn, compared); },
      [&](const ClusterBackupResult& result) { cluster_backup_.RecordResult(turn, result); },
      [&](const CertificateIssued& issued) { certificates_.Issued(turn, issued); },
      [&](const DnsProviderTried& tried) { certificates_.Tried(now.mono, tried); },
      [&](const PoolCalled& called) { pools_.Called(turn, called); },
      [&](const MachineJoined& joined) { pools_.Joined(turn, joined); },
      [&](const MemoryLevelsRead& read) { memory_.LevelsRead(turn, read); },
      [&](const WorkMemoryMeasured& measured) {
        memory_.Measured(turn, measured);
        TellBox(turn, false);
      },
      [&](const DiskProbed& probed) { disk_.Probed(turn, probed); },
      [&](const DataDiskTested& tested) { disk_.Tested(turn, tested); },
      [&](const DiskRoomRead& read) { forecasts_.RoomRead(turn, read); },
      [&](const DiskUsersFound& found) {
        if (found.purpose == SurveyPurpose::kLowDisk) return disk_.Surveyed(now.mono, found);
        forecasts_.Surveyed(turn, found);
      },
      [&](const FillHistoryLoaded& loaded) { forecasts_.Load(now.mono, loaded.text); },
      [&](const GateChanged& changed) { gates_.Changed(now.mono, changed); },
      [&](const RequestWaits& waits) { gates_.Hold(turn, waits); },
      [&](const AlertSent& sent) { alerts_.Sent(turn, sent); },
      [&](const OneOffsSeen& seen) { EndStrayOneOffs(turn, mirrors_, seen); },
      [&](const BackupTestSeen& seen) { EndOutdatedBackupTest(turn, seen); },
      [&](const PortsSeen& seen) { turn.Do(ChoosePortRules(node_, seen)); },
      [&](const OwnAddressSeen& seen) { FollowOwnAddress(turn, seen); },
      [&](const DoorRequestsSeen& seen) {
        for (const DoorRequest& request : seen.requests) paths_.Record(now.mono, request);
      },
  };
  std::visit(take, input);
  // Timers wait for a Tick, so that all that has queued up behind a stall is heard first.
  const auto* of_node = std::get_if<Input>(&input);
  if (of_node != nullptr && std::holds_alternative<Tick>(*of_node)) StepDueParts(turn);
  for (; !news_.empty(); news_.pop_front()) StepNode(turn, news_.front());
  return std::exchange(outputs_, {});
}

void Box::Take(const Turn& turn, const Input& input) {
  if (!WatchTimers(turn, input)) return;
  const Time now = turn.now.mono;
  if (const auto* seen = std::get_if<BoxSeen>(&input)) {
    seen_ = *seen;
    return TellBox(turn, true);
  }
  if (pools_.TakeQueue(turn, input)) return;
  const bool is_first = member_changes_ == 0;
  if (std::holds_alternative<Tick>(input) && !is_first && node_.NextDeadline() > now &&
      PartsDeadline() <= now)
    return;
  if (std::holds_alternative<ReplicaStarted>(input)) memory_.Wake(now);
  if (const auto* door = std::get_if<DoorStatus>(&input)) addresses_.SetDoorDown(door->down);
  if (const auto* seen = std::get_if<MirrorsSeen>(&input)) {
    mirrors_.Seen(seen->mirrors);
    mirrors_.Look(turn);
  }
  StepNode(turn, input);
}

void Box::StepNode(const Turn& turn, const Input& input) {
  const Time now = turn.now.mono;
  Outputs outputs = node_.Step(turn.now, input);
  const bool documents = std::exchange(documents_digest_, node_.IntentDigest()) != node_.IntentDigest();
  const bool members = std::exchange(member_changes_, node_.MemberChanges()) != node_.MemberChanges();
  if (documents || members) addresses_.Wake(now, node_);
  if (documents) engines_.Wake(now);
  if (documents) pools_.Wake(now, node_);
  if (documents) bus_.Wake(now, node_);
  if (IsAtWork(engines_.FactsOf(Engine::kEtcd))) fences_.Wake(now);
  if (mirrors_.IsStale()) mirrors_.Look(turn);  // before any start that needs the links
  outputs_.reserve(outputs_.size() + outputs.size());
  for (Output& output : outputs) PassOn(turn, std::move(output));
}

// What a part has to do about an output of the node comes before it.
void Box::PassOn(const Turn& turn, Output output) {
  if (IsMuted(output)) return;
  if (const auto* door = std::get_if<ApplyDoor>(&output)) {
    certificates_.SetTable(door->table);
    certificates_.Step(turn);
  } else if (const auto* start = std::get_if<StartReplica>(&output)) {
    if (start->spec->bus && bus_.IsStale()) bus_.Step(turn);
  } else if (const auto* drop = std::get_if<DropVolume>(&output)) {
    if (drop->erase) mirrors_.Look(turn);
    if (!drop->erase && mirrors_.KeepsFolder(drop->name)) return;
    const VolumeDoc* volume = FindVolume(node_.AllDocuments(), drop->name);
    const bool moves = facts_.IsCopied(drop->name);
    if (volume != nullptr && (!volume->copy.empty() || (!drop->erase && !moves)))
      return turn.Do(KeepFormerVolume{drop->name});
  } else if (std::holds_alternative<Gone>(output)) {
    addresses_.Close(turn);
  }
  outputs_.emplace_back(std::move(output));
}

void Box::StepDueParts(const Turn& turn) {
  const Time now = turn.now.mono;
  if (addresses_.NextDeadline() <= now) {
    const bool had_claims = !addresses_.label().empty();
    addresses_.Step(turn);
    if (had_claims && addresses_.label().empty()) TellBox(turn, false);
  }
  if (memory_.NextDeadline() <= now) memory_.Step(turn);
  if (gates_.NextDeadline() <= now) gates_.Step(turn);
  if (pools_.NextDeadline() <= now) pools_.Step(turn);
  if (bus_.NextDeadline() <= now) bus_.Step(turn);
  if (engines_.NextDeadline() <= now) {
    engines_.Step(turn, bus_.Need());
    if (IsAtWork(engines_.FactsOf(Engine::kEtcd))) fences_.Wake(now);
  }
  if (fences_.NextDeadline() <= now) fences_.Step(turn, engines_.FactsOf(Engine::kEtcd));
}

void Box::OnPulse(const Turn& turn, const Pulse& pulse) {
  alerts_.OnPulse(turn);
  disk_.OnPulse(turn, pulse.room);
  forecasts_.OnPulse(turn);
  if (!paths_.IsIdle())
    paths_.Step(turn.now.mono, node_.See().wanted.asked(), ServicesWhoseReplicasFail(node_));
  certificates_.Step(turn);
  TellBox(turn, false);
  RenewVolumeLeases(turn);
  StepBackups(turn, Tick{});
  if (ServicesUsed used = backups_.Needed(turn.MedianNow(), node_); !used.services.empty())
    turn.news.emplace_back(std::move(used));
  cluster_backup_.OnPulse(turn);
  mirrors_.Reclaim(turn);
  mirrors_.Look(turn);
  if (++pulses_ % kPulsesBetweenBackupTests == 0) OfferBackupTests(turn);
}

void Box::FollowOwnAddress(const Turn& turn, const OwnAddressSeen& seen) {
  if (!own_address_.Step(turn.now.mono, seen.kept, seen.other)) return;
  turn.Do(RestartAgent{"the IP address of this box changed to " + seen.other.ToString() + " from " +
                       node_.Members().at(self_).meta->address.ip.ToString()});
}

void Box::StepBackups(const Turn& turn, const BoxBackups::Input& input) {
  const auto pass_on = Overloaded{
      [&](WriteVolumeDoc& write) {
        std::vector<std::pair<std::string, DocumentBody>> documents;
        for (const VolumeDoc& note : write.notes) documents.emplace_back(VolumeKey(note.name), note);
        documents.emplace_back(VolumeKey(write.document.name), write.document);
        turn.Store(std::move(documents));
      },
      [&](RerunMigration& rerun) {
        turn.Store({{RunKey(rerun.order.service), rerun.order}});
      },
      [&](Decision& decision) { turn.Tell(std::move(decision)); },
      [&](auto& effect) { turn.Do(std::move(effect)); },
  };
  for (BackupOutput& output : backups_.Step(turn.now, node_, facts_, input)) std::visit(pass_on, output);
}

void Box::RenewVolumeLeases(const Turn& turn) {
  RenewLeases leases;
  for (const DesiredService& service : node_.Services()) {
    if (!service.spec.copies.empty()) leases.leased[service.spec.name] = NeedsLease(service.spec);
  }
  if (leases.leased.empty()) return;
  node_.Step(turn.now, LeaseDue{});
  leases.until = node_.LeasedUntil();
  turn.Do(std::move(leases));
}

void Box::TellBox(const Turn& turn, bool always) {
  BoxSeen all{AllLabels(seen_.labels, addresses_.label(), node_.FindDocument(LabelNote(self_).Key())),
              seen_.troubles};
  if (!disk_.trouble().empty()) all.troubles.push_back({disk_.trouble(), {ReasonCode::kDiskLow}});
  std::ranges::copy(memory_.troubles(), std::back_inserter(all.troubles));
  std::ranges::move(forecasts_.Troubles(), std::back_inserter(all.troubles));
  std::ranges::move(paths_.Troubles(), std::back_inserter(all.troubles));
  if (!bus_.trouble().empty()) all.troubles.push_back(bus_.trouble());
  std::ranges::copy(addresses_.troubles(), std::back_inserter(all.troubles));
  std::ranges::move(mirrors_.Troubles(), std::back_inserter(all.troubles));
  if (timers_.state() != TimerWatch::State::kRunning) all.labels[kStallLabel] = "yes";
  if (always || all != told_) turn.news.emplace_back(told_ = std::move(all));
}

}  // namespace hs
