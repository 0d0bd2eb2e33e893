// This box's part in etcd: its member, if it has one, and the ways to the other members.
//
// DATA/etcd/ has the sockets (etcd_admin.h), the clients' file `members`, and `data/`. That holds etcd's own files and `seat`,
// which says whose they are. etcd listens on no TCP port.
#pragma once

#include <optional>
#include <string>

#include "core/engines/life_cycle_member.h"
#include "runtime/engines/engine_driver.h"
#include "runtime/engines/etcd_admin.h"
#include "runtime/helper/helper.h"

namespace hs {

class EtcdDriver : public EngineDriver {
 public:
  // `data_directory` is absolute.
  explicit EtcdDriver(std::string data_directory);

  Seen Follow(const EngineFacts& facts, const std::optional<EngineChange>& change) override;
  void Leave() override;

 private:
  Result<HeldMember> Held();
  Result<void> Erase();
  Result<void> KeepWays(const EngineFacts& facts, HeldMember held);
  EngineStatus Keep(const EngineFacts& facts, const MemberDuty& duty, std::vector<Decision>& decisions);
  Result<void> Start(const EngineFacts& facts, const MemberDuty& duty, const std::string& program);
  void Probe(const EngineMember& member, EngineStatus& status);
  void Govern(const EngineFacts& facts, const std::optional<EngineChange>& change, Seen& seen);

  const std::string data_directory_;
  const std::string folder_;
  Helper process_;
  std::string failure_;  // why it ended or did not start, until it serves again
  Time served_at_{};     // zero: not since its start
  std::optional<EtcdList> list_;
  std::string refusal_;  // of the last listing or change, as it was told
};

}  // namespace hs
