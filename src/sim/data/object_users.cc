#include "sim/data/object_users.h"

#include <algorithm>

#include "sim/data/object_client.h"

namespace hs::sim {
namespace {

constexpr const char* kObjectFolders[] = {"one/", "two/", "three/", "mixed/"};
constexpr std::uint64_t kNamesInFolder = 3;

}  // namespace

void ObjectUsers::Schedule(Time end) {
  const Time next = world_.now() + prng_.Between(50ms, 500ms);
  if (next >= end) return world_.At(end, [this] { boxes_.Heal(); });
  world_.At(next, [this, end] {
    if (const HostIndex host = prng_.Below(world_.size()); world_.host(host).Thinking()) {
      boxes_.Run(host, UseObject(host));
      if (prng_.Chance(0.3)) boxes_.Run(host, Repair(host));
    }
    Schedule(end);
  });
}

Async<> ObjectUsers::UseObject(HostIndex host) {
  const auto number = static_cast<std::uint32_t>(prng_.Below(std::size(kObjectFolders)));
  const std::string folder = kObjectFolders[number];
  const std::string name = folder + std::to_string(prng_.Below(kNamesInFolder));
  // What the cluster's clock leaves of a wrong calendar.
  ObjectClient client(boxes_, host, std::clamp<Duration>(world_.host(host).wall_skew, -2s, 2s));
  if (prng_.Chance(0.4)) {
    std::vector<Placing> one(1);
    one[0].record.name = name;
    one[0].record.copies = number < 3 ? number + 1 : prng_.Chance(0.3) ? 2 : 3;
    [[maybe_unused]] const auto put = co_await client.Put(one);
  } else if (prng_.Chance(0.15)) {
    [[maybe_unused]] const auto removed = co_await client.Remove(name);
  } else {
    co_await client.Read(name);
    ObjectClient lister(boxes_, host);
    [[maybe_unused]] const auto rows = co_await lister.List(folder);
  }
}

Async<> ObjectUsers::Repair(HostIndex host) {
  ObjectClient client(boxes_, host);
  co_await client.Repair();
}

void ObjectUsers::Finish(std::vector<std::string>& violations) {
  boxes_.StopTime();
  for (HostIndex host = 0; host < world_.size(); ++host) {
    if (!world_.host(host).Thinking()) continue;
    Repair(host).Get();
    if (host + 1 < world_.size()) continue;
    ObjectClient client(boxes_, host);
    (void)client.List("").Get();
    for (const char* folder : kObjectFolders) {
      for (std::uint64_t i = 0; i < kNamesInFolder; ++i) client.Read(folder + std::to_string(i)).Get();
    }
  }
  boxes_.checker().CheckKept();
  const std::vector<std::string>& found = boxes_.checker().violations();
  violations.insert(violations.end(), found.begin(), found.end());
}

}  // namespace hs::sim
