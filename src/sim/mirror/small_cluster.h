// A cluster reduced to what one mirror needs, so that thousands of seeds take a minute: agents that pass on orders and reports
// with delays, a service on each volume, and an etcd on the first three boxes.
//
// The mirror's id is "m". Box 0 has the plain volumes at first.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/mirror/mirror_hosts.h"

namespace hs::sim {

struct SmallClusterOptions {
  std::uint64_t seed = 1;
  std::size_t boxes = 3;
  bool etcd = true;
  mirror::Settings settings;
  Duration gossip_max = 200ms;  // until an agent hears a report or an order
  Duration patience{};          // the tunable mirror_patience
};

class SmallCluster : public Surroundings {
 public:
  explicit SmallCluster(const SmallClusterOptions& options);

  void RunFor(Duration span);
  // False: `limit` passed first.
  bool RunUntil(Duration limit, const std::function<bool()>& done);

  void PowerOff(std::size_t box);
  void PowerOn(std::size_t box);
  void StopAgent(std::size_t box);
  void StartAgent(std::size_t box) { boxes_.at(box).agent = boxes_.at(box).powered; }
  void KillProgram(std::size_t box);
  // Until Heal. `silent`: it blocks the agent too, and no box is told why.
  void HangDisk(std::size_t box, bool silent);
  // For `span`, it completes requests only once in each `latency`. The call lets that time pass.
  void SlowDisk(std::size_t box, Duration latency, Duration span);
  void Cut(std::size_t from, std::size_t to) { cuts_.emplace(from, to); }
  // Only DRBD's connections.
  void CutMirrorLinks() { mirror_links_cut_ = true; }
  void StopEtcd() { etcd_stopped_ = true; }
  // A new, empty one.
  void BootstrapEtcd() { generation_ = ++generation_last_; }
  void SetLeaving(std::size_t box, bool leaving);
  // Mends wires, etcd and disks, and starts all that is off. No box is leaving afterwards.
  void Heal();

  // What the cluster or a person asks for.
  void ChangeOrder(const std::function<void(MirrorOrder&)>& change);
  void AskToWrite(std::size_t box, bool forced);
  void SetBoxes(std::size_t a, std::size_t b);
  // With a plain folder on that box, and a service.
  void AddVolume(const std::string& volume, std::size_t box);
  void RemoveOrder();

  std::uint64_t EtcdGeneration() const { return generation_; }  // 0: there is none
  MirrorHosts& hosts() { return hosts_; }
  MirrorChecker& checker() { return checker_; }
  const MirrorOrder& order() const { return order_; }
  std::size_t size() const { return boxes_.size(); }
  static NodeId IdOf(std::size_t box);
  MirrorStatus StatusOf(std::size_t box) const { return boxes_.at(box).status.value_or(MirrorStatus{}); }
  bool Is(std::size_t box, MirrorState state) const {
    return boxes_.at(box).status && boxes_[box].status->state == state;
  }
  MirrorRecord NewestRecord() const;
  // One box writes, the other one of the order follows, and their blocks are equal.
  bool IsProtected();
  std::string Describe() const;
  const std::map<std::string, std::uint64_t>& decisions() const {
    return decisions_;
  }  // how many of each kind

  Now Clock() const override { return {now_, 1'700'000'000'000 + ToMs(now_.time_since_epoch())}; }
  void After(Duration delay, std::function<void()> action) override;
  std::optional<std::size_t> BoxIndex(NodeId box) const override;
  bool Connects(std::size_t a, std::size_t b) const override { return !mirror_links_cut_ && Reaches(a, b); }
  std::uint64_t KnownEtcd(std::size_t /*box*/) const override { return generation_; }
  bool ReachesEtcd(std::size_t box, std::uint64_t generation) const override;
  bool EtcdDecides(std::uint64_t generation) const override { return generation == generation_; }
  std::map<std::string, Slots>& PlainVolumes(std::size_t box) override { return boxes_.at(box).plain; }
  void Reported(std::size_t box, const std::string& id, const std::optional<MirrorStatus>& status) override;
  void Decided(std::size_t box, const Decision& decision) override;

 private:
  struct Service {
    bool mirrored = false;
    Time stops = kNever;
  };
  struct Host {
    bool powered = true;
    bool agent = true;
    bool leaving = false;
    Time hung_since = kNever;
    bool blocked = false;  // its agent, by the hung disk
    std::optional<MirrorStatus> status;
    std::uint64_t version = 1;  // of `status` and `leaving`
    std::map<std::string, Slots> plain;
    std::map<std::string, Service> services;  // by volume
    // Its agent's view.
    mirror::World world;
    bool told = false;
    std::uint64_t order_version = 0;
    std::vector<std::uint64_t> versions;
    std::vector<Time> heard;
  };

  bool Reaches(std::size_t a, std::size_t b) const;
  void Round();
  void Listen(std::size_t box);
  bool Hears(std::size_t box, std::size_t other);
  void RunServices(std::size_t box);
  void RunService(std::size_t box, const std::string& volume, bool plain_allowed, bool mirrored_allowed);

  const SmallClusterOptions options_;
  Prng prng_;
  Time now_{};
  std::multimap<Time, std::function<void()>> events_;
  MirrorChecker checker_;
  std::vector<Host> boxes_;
  MirrorHosts hosts_;
  MirrorOrder order_;
  std::uint64_t order_version_ = 0;  // 0: there is none yet
  bool removed_ = false;
  std::map<std::string, std::size_t> placed_;  // where each volume's plain folder was made
  std::set<std::pair<std::size_t, std::size_t>> cuts_;
  bool mirror_links_cut_ = false;
  bool etcd_stopped_ = false;
  std::uint64_t generation_ = 0;
  std::uint64_t generation_last_ = 0;
  std::map<std::string, std::uint64_t> decisions_;
};

}  // namespace hs::sim
