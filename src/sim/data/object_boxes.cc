#include "sim/data/object_boxes.h"

#include <algorithm>
#include <utility>

#include "core/data/put.h"
#include "core/model/notes.h"
#include "core/node/object_holders.h"

namespace hs::sim {
namespace {

constexpr Duration kViewLag = 400ms;  // a program hears of its agent's members at most so much later

}  // namespace

void ObjectBoxes::Run(HostIndex host, Async<> thread) {
  std::erase_if(threads_, [this](const Thread& other) {
    return other.body.done() || world_.host(other.host).life != other.life;
  });
  threads_.push_back({host, world_.host(host).life, std::move(thread)});
}

void ObjectBoxes::Wake(HostIndex host, std::uint32_t life, Duration after, std::coroutine_handle<> thread) {
  world_.At(world_.now() + after, [this, host, life, thread] {
    if (world_.host(host).life != life) return;
    if (world_.host(host).Thinking()) return thread.resume();
    Wake(host, life, 300ms, thread);
  });
}

Duration ObjectBoxes::Latency() {
  return !healed_ && prng_.Chance(0.03) ? prng_.Between(20ms, 1500ms) : prng_.Between(200us, 5ms);
}

void ObjectBoxes::Sync() {
  while (true) {
    const auto lost = std::ranges::find_if(disks_, [this](const auto& disk) { return !HostOf(disk.first); });
    if (lost == disks_.end()) return;
    disks_.erase(lost);
    Count("disks with objects lost");
    checker_.OnDiskLost();
  }
}

std::optional<HostIndex> ObjectBoxes::HostOf(NodeId box) const {
  for (HostIndex i = 0; i < world_.size(); ++i) {
    if (world_.host(i).disk.node == box) return i;
  }
  return std::nullopt;
}

ObjectBoxes::Memory& ObjectBoxes::MemoryOf(HostIndex host) {
  Memory& memory = memories_[host];
  if (memory.life != world_.host(host).life) memory = {.life = world_.host(host).life};
  return memory;
}

std::shared_ptr<const DataWorld> ObjectBoxes::ViewOf(HostIndex index) {
  Memory& memory = MemoryOf(index);
  if (memory.view && world_.now() < memory.view_until) return memory.view;
  const Host& host = world_.host(index);
  Documents documents = notes_;
  for (const auto& [key, document] : DocumentsUnder(host.node->AllDocuments(), "drain/"))
    documents[key] = document;
  DataWorld view{.self = host.disk.node,
                 .boxes = ObjectHolders(world_.now(), host.node->Members(), documents)};
  if (!memory.view || view != *memory.view) memory.view = std::make_shared<const DataWorld>(std::move(view));
  memory.view_until = world_.now() + kViewLag;
  return memory.view;
}

std::uint64_t ObjectBoxes::NowUs() {
  return clock_us_ = std::max(clock_us_ + 1, static_cast<std::uint64_t>(world_.TrueWall()) * 1000);
}

void ObjectBoxes::Publish(HostIndex host) {
  const NodeId box = world_.host(host).disk.node;
  const Holdings& statement = *TrackerOf(host).statement();
  if (published_.contains(box) && published_.at(box) == statement) return;
  published_[box] = statement;
  notes_[HoldingsNoteOf(box).Key()].body =
      HoldingsNoteOf(box).Body(HoldingsNote{box, world_.host(host).address, ToText(statement)});
  notes_[NodeKey(box)].body = NodeDoc{.node = box};
  for (auto& [index, memory] : memories_) memory.view_until = {};
}

std::optional<ObjectRecord> ObjectBoxes::Keep(HostIndex host, const ObjectRecord& record,
                                              bool only_if_absent) {
  if (TrackerOf(host).Storing(*ViewOf(host), record)) Publish(host);
  const auto [held, fresh] = DiskOf(host).try_emplace(record.name, record);
  if (!fresh && KeepsHeld(held->second, record, only_if_absent)) return held->second;
  held->second = record;
  checker_.OnStored(record);
  return std::nullopt;
}

}  // namespace hs::sim
