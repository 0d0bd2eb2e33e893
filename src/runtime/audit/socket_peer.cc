#include "runtime/audit/socket_peer.h"

#include <sys/socket.h>

#include "base/text.h"
#include "runtime/os/files.h"
#include "runtime/transport/sockets.h"

namespace hs {

SocketPeer PeerOfSocket(int socket) {
  SocketAddress remote;
  remote.size = sizeof remote.storage;
  if (::getpeername(socket, remote.get(), &remote.size) != 0) return {"unknown"};
  if (remote.get()->sa_family != AF_UNIX) return {ToEndpoint(remote.get()).ip.ToString()};
  ucred process{};
  socklen_t size = sizeof process;
  (void)::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &process, &size);
  return {"local", static_cast<std::uint32_t>(process.pid)};
}

bool SocketPeer::IsChildOf(std::uint32_t parent) {
  if (pid == 0) return false;
  if (!parent_pid) {
    // proc(5): PID (NAME) STATE PPID
    const std::string stat = ReadFile("/proc/" + std::to_string(pid) + "/stat").value_or("");
    std::string_view rest = std::string_view(stat).substr(stat.rfind(')') + 1);
    TakeWord(rest);
    parent_pid = ParseInteger<std::uint32_t>(TakeWord(rest)).value_or(0);
  }
  return parent != 0 && parent_pid == parent;
}

void SetCaller(AuditEntry& entry, const std::string& who, SocketPeer& peer, std::uint32_t agent_pid) {
  entry.who = peer.IsChildOf(agent_pid) ? "the agent" : who;
  entry.address = peer.address;
}

}  // namespace hs
