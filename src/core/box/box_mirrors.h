// The mirrored volumes of one box: where their folders are, whether they may be used, and what the mirror program is told.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/box/turn.h"
#include "core/mirror/world.h"

namespace hs {

class BoxMirrors {
 public:
  BoxMirrors(NodeId self, const Node& node, const BoxFacts& facts)
      : self_(self), node_(node), facts_(facts) {}

  void Seen(std::vector<MirrorStatus> statuses) { statuses_ = std::move(statuses); }
  // The orders have changed since the last Look.
  bool IsStale() const { return orders_ != node_.MirrorOrders(); }
  // Outputs the links, and the sweeps that are due.
  void Look(const Turn& turn);

  mirror::World World() const;
  // Why nothing may begin to use the volume here, and why what uses it has to end; empty: there is no reason.
  std::string WhyBarred(const std::string& volume) const;
  std::string WhyUsersEnd(const std::string& volume) const;
  // Where there is an order, the mirror program says what is wrong.
  std::vector<Condition> Troubles() const;

 private:
  // Null: it is a plain volume, or this box has no side of its mirror.
  const MirrorStatus* StatusOf(const std::string& volume) const;
  bool IsGoneBeforeMirror(const MirrorStatus* status, const std::string& volume) const;
  LinkMirrors Links() const;

  const NodeId self_;
  const Node& node_;
  const BoxFacts& facts_;
  std::vector<MirrorOrder> orders_;
  std::vector<MirrorStatus> statuses_;
  std::map<std::string, std::vector<std::string>> swept_;  // by mirror written here: the volumes last erased
};

}  // namespace hs
