// The steps of transfers: on a box's disk, and between two boxes.
#include <utility>

#include "sim/volumes/transfer_hosts.h"

namespace hs::sim {
namespace {

constexpr Duration kStreamPoll = 50ms;
constexpr const char* kDiskIsFull = "No space left on device";
constexpr const char* kTargetBroke = "the connection to the other box broke";

}  // namespace

TransferHosts::Io* TransferHosts::FindIo(HostIndex host, TransferId id) {
  const auto found = boxes_[host].ios.find(id);
  return found == boxes_[host].ios.end() ? nullptr : &found->second;
}

void TransferHosts::Done(HostIndex host, TransferId id, TransferStep step, std::string error) {
  Later(host, prng_.Between(0us, 5ms),
        [this, host, done = TransferStepDone{id, step, std::move(error)}] { Feed(host, done); });
}

void TransferHosts::Run(HostIndex host, TransferId id, TransferStep step) {
  MayStrike(host);
  if (step == TransferStep::kSend) return Send(host, id);
  if (step == TransferStep::kConfirm) {
    const Io& io = *FindIo(host, id);
    return Over(host, world_.IndexOf(io.call->order.to), [remote = io.remote] {
      if (remote->state == TransferCall::State::kSending) remote->state = TransferCall::State::kComplete;
    });
  }
  Later(host, world_.host(host).disk_delay + prng_.Between(1ms, 100ms), [this, host, id, step] {
    if (step == TransferStep::kFillDraft) return Fill(host, id);
    if (step == TransferStep::kInstall) return Install(host, id, 0);
    if (Io* io = FindIo(host, id)) Done(host, id, step, Work(host, *io, step));
  });
}

std::string TransferHosts::Work(HostIndex host, Io& io, TransferStep step) {
  const Box& box = boxes_[host];
  if (step == TransferStep::kMakeDraft) return world_.host(host).disk_full ? kDiskIsFull : "";
  if (step == TransferStep::kCheckEmpty)
    return box.HasFiles(io.call->order.volumes.front()) ? "it has content" : "";
  HS_CHECK(step == TransferStep::kDigest);
  for (const std::string& volume : io.call->order.volumes) {
    if (!box.folders.contains(volume)) return "No such file or directory";
    io.digest[volume] = *box.folders.at(volume);
  }
  return {};
}

// The draft has the first half of each volume until the stream is complete.
void TransferHosts::Fill(HostIndex host, TransferId id) {
  Io* io = FindIo(host, id);
  if (io == nullptr) return;
  const TransferCall& call = *io->call;
  const auto end = [&](const char* error) { Done(host, id, TransferStep::kFillDraft, error); };
  io->draft = call.sent;
  if (call.state == TransferCall::State::kComplete && !io->stopped && !world_.host(host).disk_full)
    return end(call.source && io->draft != call.digest ? "what came differs from the volume" : "");
  for (auto& [volume, rows] : io->draft) rows.resize(rows.size() / 2);
  if (io->stopped) return end("it ended with code 143");
  if (world_.host(host).disk_full) return end(kDiskIsFull);
  Later(host, kStreamPoll, [this, host, id] { Fill(host, id); });
}

// One volume after the other, so that an agent may end between them.
void TransferHosts::Install(HostIndex host, TransferId id, std::size_t next) {
  Io* io = FindIo(host, id);
  if (io == nullptr) return;
  const TransferOrder& order = io->call->order;
  if (next == order.volumes.size()) return Done(host, id, TransferStep::kInstall, "");
  if (world_.host(host).disk_full) return Done(host, id, TransferStep::kInstall, kDiskIsFull);
  const std::string& volume = order.volumes[next];
  FindWriters();
  if (order.kind == TransferKind::kReceive) {
    boxes_[host].arrivals.insert(volume);
  } else {
    checker_.OnImported(host, volume, io->draft[volume], WritersOf(volume));
  }
  boxes_[host].folders[volume] = std::make_shared<Rows>(io->draft[volume]);
  Later(host, world_.host(host).disk_delay + prng_.Between(0us, 20ms),
        [this, host, id, next] { Install(host, id, next + 1); });
}

// ------------------------------------------------------------------------------------------------ between boxes

void TransferHosts::Over(HostIndex from, HostIndex to, std::function<void()> action) {
  Later(from, prng_.Between(1ms, 100ms), [this, from, to, action = std::move(action)] {
    const Host& target = world_.host(to);
    // The kernel of a box without an agent answers too.
    const bool resets = target.powered && !target.Running() && world_.network().OpenBothWays(from, to);
    resets || world_.Answers(from, to) ? action() : Over(from, to, action);
  });
}

void TransferHosts::Send(HostIndex host, TransferId id) {
  Io& io = *FindIo(host, id);
  const HostIndex target = world_.IndexOf(io.call->order.to);
  io.remote = std::make_shared<TransferCall>();
  io.remote->order = {.kind = TransferKind::kReceive, .volumes = io.call->order.volumes};
  io.remote->digest = io.digest;
  io.remote->source = host;
  io.remote->source_life = world_.host(host).life;
  io.remote->answer = [this, host, target, id, life = world_.host(host).life](const std::string& error) {
    const bool lost = prng_.Chance(faults_.lost_answer);
    counts_["lost answers of targets"] += lost;
    Over(target, host, [this, host, id, life, told = lost ? kTargetBroke : error] {
      if (world_.host(host).life == life) Done(host, id, TransferStep::kConfirm, told);
    });
  };
  Over(host, target, [this, host, id] { Connect(host, id); });
  Later(host, prng_.Between(10ms, 1500ms), [this, host, id] {
    Io* sender = FindIo(host, id);
    if (sender == nullptr) return;
    for (const std::string& volume : sender->call->order.volumes) {
      if (const Rows* rows = FolderOn(host, volume)) sender->remote->sent[volume] = *rows;
    }
    Done(host, id, TransferStep::kSend, sender->stopped ? "it ended with code 143" : "");
  });
}

void TransferHosts::Connect(HostIndex host, TransferId id) {
  Io* io = FindIo(host, id);
  if (io == nullptr) return;
  const NodeId to = io->call->order.to;
  const Host& target = world_.host(world_.IndexOf(to));
  if (!target.Thinking() || target.disk.node != to || prng_.Chance(faults_.refusal)) {
    ++counts_["refused orders of moves"];
    return Done(host, id, TransferStep::kConfirm, "the other box refuses the connection");
  }
  io->target_life = target.life;
  Accept(target.index, io->remote);
}

// The signs of life on each connection, and its reset when the agent at the other end is gone.
void TransferHosts::WatchConnections(HostIndex host) {
  const auto is_reset = [&](HostIndex peer, std::uint32_t life) {
    return world_.host(peer).life != life && world_.host(peer).powered &&
           world_.network().OpenBothWays(host, peer);
  };
  std::vector<VolumeTransfers::Input> news;
  for (auto& [id, io] : boxes_[host].ios) {
    const TransferCall& call = *io.call;
    if (call.state == TransferCall::State::kClosed ||
        (call.source && is_reset(*call.source, call.source_life))) {
      news.emplace_back(TransferClientLeft{id});
    } else if (call.source ? world_.Answers(host, *call.source)
                           : call.state != TransferCall::State::kSilent) {
      news.emplace_back(TransferClientHeard{id});
    }
    if (io.target_life == 0) continue;
    const HostIndex target = world_.IndexOf(call.order.to);
    if (is_reset(target, io.target_life)) {
      news.emplace_back(TransferStepDone{id, TransferStep::kConfirm, kTargetBroke});
    } else if (world_.Answers(host, target)) {
      news.emplace_back(TransferTargetHeard{id});
    }
  }
  for (const auto& input : news) Feed(host, input);
}

}  // namespace hs::sim
