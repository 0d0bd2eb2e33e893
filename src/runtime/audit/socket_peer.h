// The other end of a connection, as the audit log names it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/audit/entry.h"

namespace hs {

struct SocketPeer {
  std::string address;                        // the IP address, or "local"
  std::uint32_t pid = 0;                      // of a local one
  std::optional<std::uint32_t> parent_pid{};  // read at the first question

  bool IsChildOf(std::uint32_t parent);
};

// To be asked when the connection begins: after a reset the kernel tells no address.
SocketPeer PeerOfSocket(int socket);

// Sets the address. A command that the agent has started, as for a restore, is not taken for a person's.
void SetCaller(AuditEntry& entry, const std::string& who, SocketPeer& peer, std::uint32_t agent_pid);

}  // namespace hs
