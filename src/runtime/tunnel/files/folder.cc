#include "runtime/tunnel/files/folder.h"

#include <netinet/in.h>
#include <sys/un.h>

#include <algorithm>
#include <cctype>
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/endpoint.h"

namespace hs::tunnel {
namespace {

constexpr std::size_t kNameMax = 100;
constexpr std::size_t kSocketNameMax = 80;  // fits behind /proc/self/fd/N/

template <typename Address>
void Put(LocalAddress& into, const Address& address) {
  std::memcpy(&into.storage, &address, sizeof address);
  into.size = sizeof address;
}

}  // namespace

bool IsName(std::string_view name) {
  const auto allowed = [](unsigned char c) {
    return std::isalnum(c) != 0 || c == '.' || c == '-' || c == '_';
  };
  return !name.empty() && name.size() <= kNameMax && name.front() != '.' &&
         std::ranges::all_of(name, allowed);
}

// Asks without taking the lock, so that a program that starts at this moment gets it.
bool ProgramRuns(const std::string& data_dir) {
  const Fd lock(::open((FolderOf(data_dir) + "/" + kLockFile).c_str(), O_RDONLY | O_CLOEXEC));
  struct flock whole {};
  whole.l_type = F_WRLCK;
  return lock && ::fcntl(lock.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

Result<void> CheckLocalAddress(const std::string& text) {
  if (text.starts_with('/')) {
    const std::size_t name = text.size() - text.rfind('/') - 1;
    if (name > 0 && name <= kSocketNameMax && text.find('\n') == std::string::npos) return {};
  } else if (const auto endpoint = Endpoint::Parse(text);
             endpoint && *endpoint && endpoint->ip.IsLoopback()) {
    return {};
  }
  return BadInput("'" + text +
                  "' is not a local address: give the absolute path of a socket, or IP:PORT on the loopback");
}

Result<LocalAddress> OpenLocalAddress(const std::string& text) {
  if (auto checked = CheckLocalAddress(text); !checked) return std::unexpected(checked.error());
  LocalAddress local;
  if (text.starts_with('/')) {
    sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
    std::string path = text;
    if (path.size() >= sizeof address.sun_path) {
      const std::size_t cut = text.rfind('/');
      local.folder = Fd(::open(text.substr(0, cut).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
      if (!local.folder) return Fail(Reaction::kRetryLater, text + ": " + std::strerror(errno));
      path = "/proc/self/fd/" + std::to_string(local.folder.get()) + text.substr(cut);
    }
    path.copy(address.sun_path, sizeof address.sun_path - 1);
    Put(local, address);
  } else if (const Endpoint endpoint = *Endpoint::Parse(text); endpoint.ip.IsV4()) {
    sockaddr_in address{.sin_family = AF_INET, .sin_port = htons(endpoint.port)};
    std::memcpy(&address.sin_addr, endpoint.ip.bytes.data() + 12, 4);
    Put(local, address);
  } else {
    Put(local,
        sockaddr_in6{
            .sin6_family = AF_INET6, .sin6_port = htons(endpoint.port), .sin6_addr = in6addr_loopback});
  }
  return local;
}

}  // namespace hs::tunnel
