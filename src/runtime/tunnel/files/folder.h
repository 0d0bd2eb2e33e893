// The folder DATA/tunnel/, and the local addresses that its files name.
#pragma once

#include <sys/socket.h>

#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "runtime/os/fd.h"

namespace hs::tunnel {

inline constexpr const char* kProgram = "homeostat-tunnel";
inline constexpr const char* kLockFile = "lock";  // locked while the program runs
inline constexpr const char* kStateFile =
    "state";  // a line for each reach: its name, then why it does not listen
inline constexpr const char* kLogFile = "log";
inline constexpr const char* kWorldFile = "world";              // world.h; without it the program ends
inline constexpr const char* kSocketFile = "agent.sock";        // the agent passes connections to it
inline constexpr const char* kServerName = "tunnel.homeostat";  // in TLS, by which the agent knows those
inline constexpr std::size_t kGreetingMax = 100;
inline constexpr std::string_view kOfferEnd = ".offer";
inline constexpr std::string_view kReachEnd = ".reach";

inline std::string FolderOf(const std::string& data_dir) { return data_dir + "/tunnel"; }

bool IsName(std::string_view name);
bool ProgramRuns(const std::string& data_dir);

Result<void> CheckLocalAddress(const std::string& text);

struct LocalAddress {
  sockaddr_storage storage{};
  socklen_t size = 0;
  Fd folder;  // of a unix socket whose path is too long for `storage`
  const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  int family() const { return storage.ss_family; }
};
Result<LocalAddress> OpenLocalAddress(const std::string& text);

}  // namespace hs::tunnel
