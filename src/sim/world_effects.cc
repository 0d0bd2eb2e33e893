// What the outputs of a simulated node do: disks, processes, bundles, answers.
#include <algorithm>
#include <csignal>
#include <utility>

#include "base/check.h"
#include "base/overloaded.h"
#include "core/health/disk_stall.h"
#include "core/intent/keys.h"
#include "core/worker/hang_probes.h"
#include "sim/world.h"

namespace hs::sim {
namespace {

constexpr Duration kRunTime = 5s;  // of what runs by a schedule, or has SIM_EXIT with its exit code
constexpr Duration kSlowStopTime = 2s;

bool HasVariable(const ServiceSpec& spec, std::string_view name) {
  return std::ranges::any_of(spec.environment, [name](const auto& entry) { return entry.first == name; });
}

// A service whose environment says so never gets healthy: a bad version to roll out.
bool NeverHealthy(const ServiceSpec& spec) { return HasVariable(spec, "SIM_BROKEN"); }

}  // namespace

void World::CarryOut(Host& host, Output& output) {
  std::visit(Overloaded{
                 [&](SendDatagram& send) { SendDatagramFrom(host, send); },
                 [&](SendLink& send) { SendOnLink(host, send.to, send.address, std::move(send.message)); },
                 [&](HoldLinks& hold) {
                   host.held.clear();
                   for (const auto& [peer, address] : hold.peers) {
                     host.held[peer] = address;
                     const auto found = IndexAt(address.ip);
                     if (found && hosts_[*found]->disk.node == peer) Dial(host, *found);
                   }
                 },
                 [&](UseDetours& use) { FollowDetours(host, use); },
                 [&](UseLines& use) {
                   host.lines.clear();
                   for (const auto& [relay, address] : use.relays) host.lines.insert(IndexOf(relay));
                 },
                 [&](TryConnect& attempt) { ConnectFrom(host, attempt); },
                 [&](Persist& persist) { PersistOn(host, persist); },
                 [&](StartReplica& start) { StartProcess(host, start); },
                 [&](SignalReplica& signal) { SignalProcess(host, signal.id, SIGTERM); },
                 [&](KillReplica& kill) { SignalProcess(host, kill.id, SIGKILL); },
                 [&](ForgetReplica& forget) { host.processes.erase(forget.id); },
                 [&](ProbeReplica& probe) { ProbeProcess(host, probe); },
                 [&](FetchBundle& fetch) { FetchOnto(host, fetch); },
                 [&](UnpackImage& unpack) {
                   At(now_ + 300ms, [this, index = host.index, life = host.life, version = unpack.version] {
                     Deliver(index, life, ImageUnpacked{version});
                   });
                 },
                 [&](DropVolume&) {},
                 [&](DropBundle& drop) {
                   if (!drop.keeps_archive) host.disk.bundles.erase(drop.digest);
                 },
                 [&](RoomFreed&) {},
                 [&](ApplyDoor& door) { FollowDoor(host, *door.table); },
                 [&](Reply& reply) {
                   const auto found = requests_.find(reply.request);
                   if (found == requests_.end()) return;
                   auto done = std::move(found->second);
                   requests_.erase(found);
                   done(std::move(reply.result));
                 },
                 [&](EmitEvent&) {},
                 [&](TakeNewIdentity&) { RenewIdentity(host); },
                 [&](Gone&) { EndAgent(host, true); },
                 [&](AskLan&) { AskLanFrom(host); },
             },
             output);
}

void World::CarryOutEffect(Host& host, BoxOutput& output) {
  auto* store = std::get_if<StoreDocuments>(&output);
  const auto* draw = std::get_if<DrawSecrets>(&output);
  if (store == nullptr && draw == nullptr) return CarryOutSensing(host, output);
  StoreDocuments work = store != nullptr ? std::move(*store) : StoreDocuments{};
  for (const std::string& name : draw != nullptr ? draw->names : std::vector<std::string>()) {
    SecretDoc secret{name, std::to_string(prng_.Next()), {}};
    secret.mark.bytes[0] = static_cast<std::uint8_t>(1 + prng_.Below(255));
    work.documents.emplace_back(SecretKey(name), std::move(secret));
  }
  At(now_,
     [this, index = host.index, life = host.life, held = std::make_shared<StoreDocuments>(std::move(work))] {
       if (hosts_[index]->life != life) return;
       Write(index, std::move(held->documents), [this, index, id = held->id](const Result<Stamp>& written) {
         if (id != 0) Answer(index, DocumentsStored{id, written ? "" : written.error().message});
       });
     });
}

void World::SendHungDiskNotice(HostIndex index) {
  Host& host = *hosts_[index];
  const MemberTable& members = host.node->Members();
  for (const auto& [id, member] : members) {
    SendDatagram send{id, member.meta->address, HungDiskNotice(members.at(host.disk.node))};
    if (id != host.disk.node && IsPresent(member.state)) SendDatagramFrom(host, send);
  }
}

void World::PersistOn(Host& host, Persist& persist) {
  if (host.disk_hangs) {
    At(now_ + 200ms,
       [this, &host, life = host.life, waiting = std::make_shared<Persist>(std::move(persist))] {
         if (host.life == life) PersistOn(host, *waiting);
       });
    return;
  }
  At(now_ + host.disk_delay,
     [this, index = host.index, life = host.life, id = persist.id, documents = std::move(persist.documents)] {
       Host& target = *hosts_[index];
       // An agent that ended between asking and writing left nothing behind.
       if (target.life != life) return;
       if (target.disk_full) {
         Deliver(index, life, PersistFailed{id, kNoSpace, DiskFault::kFull});
         return;
       }
       for (const Document& document : documents) {
         if (document.stamp == Stamp{}) {
           target.disk.documents.erase(document.key);
         } else {
           target.disk.documents[document.key] = document;
         }
       }
       Deliver(index, life, Persisted{id});
     });
}

void World::StartProcess(Host& host, const StartReplica& start) {
  if (std::string why = host.facts.barred(*start.spec); !why.empty())
    return Answer(host.index, Input(ReplicaStartFailed{start.id, std::move(why)}));
  At(now_ + 1ms, [this, index = host.index, life = host.life, start] {
    Host& target = *hosts_[index];
    if (target.life != life || !target.powered) return;
    if (target.disk_hangs) {
      return At(now_ + 200ms, [this, &target, life, start] {
        if (target.life == life) StartProcess(target, start);
      });
    }
    if (target.disk_full) return Deliver(index, life, ReplicaStartFailed{start.id, kNoSpace});
    if (prng_.Chance(target.start_failure)) {
      Deliver(index, life, ReplicaStartFailed{start.id, "simulated: exec failed"});
      return;
    }
    Process& process = target.processes[start.id];
    HS_CHECK(!process.alive);  // the core asked to start what runs: work would be doubled
    process.spec = *start.spec;
    if (process.address.port == 0) process.address = {target.address.ip, target.next_port++};
    process.pid = next_pid_++;
    process.restarts = start.restarts;
    process.alive = true;
    process.exit_code = process.term_signal = 0;
    process.listens_at = NeverHealthy(*start.spec) ? kNever : now_ + target.start_delay;
    process.started_ms = NowOf(target).wall_ms;
    if (process.first_started_ms == 0) process.first_started_ms = process.started_ms;
    process.ended_ms = 0;
    const auto& variables = start.spec->environment;
    const auto exit = std::ranges::find(variables, "SIM_EXIT", [](const auto& entry) { return entry.first; });
    if ((start.spec->cron && !HasVariable(*start.spec, "SIM_NEVER_ENDS")) || exit != variables.end()) {
      const int code = exit == variables.end() ? 0 : std::stoi(exit->second);
      At(now_ + kRunTime, [this, index = target.index, id = start.id, pid = process.pid, code] {
        const auto found = hosts_[index]->processes.find(id);
        if (found != hosts_[index]->processes.end() && found->second.pid == pid)
          EndProcess(index, id, code, 0);
      });
    }
    Deliver(index, life, ReplicaStarted{start.id, process.pid, process.address});
  });
}

void World::SignalProcess(Host& host, ReplicaId id, int signal) {
  const auto found = host.processes.find(id);
  const bool slow = found != host.processes.end() && HasVariable(found->second.spec, "SIM_SLOW_STOP");
  At(now_ + (signal == SIGKILL ? 1ms
             : slow            ? kSlowStopTime
                               : 20ms),
     [this, index = host.index, id, signal] { EndProcess(index, id, 0, signal); });
}

void World::ProbeProcess(Host& host, const ProbeReplica& probe) {
  At(now_ + 500us, [this, index = host.index, life = host.life, probe] {
    Host& target = *hosts_[index];
    const auto found = target.processes.find(probe.id);
    if (probe.compares_data) {
      const bool unchanged =
          found != target.processes.end() && HasVariable(found->second.spec, "SIM_KEEPS_DATA");
      return Deliver(index, life, ProbeResult{probe.id, probe.probe, unchanged, "", {}});
    }
    const bool healthy = found != target.processes.end() && found->second.Answers(now_) &&
                         now_ >= found->second.fails_checks_until;
    if (!healthy && probe.probe == HangProbes::kProbeId) {
      return At(now_ + probe.check.timeout, [this, index, life, probe] {
        Deliver(index, life, ProbeResult{probe.id, probe.probe, false, "no answer", {}});
      });
    }
    Deliver(index, life,
            ProbeResult{probe.id, probe.probe, healthy, healthy ? "" : "connection refused",
                        healthy ? probe.address : Endpoint{}});
  });
}

void World::FetchOnto(Host& host, const FetchBundle& fetch) {
  At(now_ + 50ms, [this, index = host.index, life = host.life, fetch] {
    Host& target = *hosts_[index];
    if (target.disk_full) return Deliver(index, life, BundleFailed{fetch.digest, kNoSpace, true});
    for (const auto& [holder, address] : fetch.holders) {
      const auto found = IndexAt(address.ip);
      if (!found) continue;
      const Host& source = *hosts_[*found];
      if (!source.disk.bundles.contains(fetch.digest) || !Answers(index, source.index)) continue;
      if (target.has_room_for && !target.disk.bundles.contains(fetch.digest) &&
          !target.has_room_for(fetch.digest))
        return;
      target.disk.bundles.insert(fetch.digest);
      Deliver(index, life, BundleReady{fetch.digest});
      return;
    }
    Deliver(index, life, BundleFailed{fetch.digest, "no holder answers"});
  });
}

}  // namespace hs::sim
