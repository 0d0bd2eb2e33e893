#include "runtime/os/unix_socket.h"

#include <sys/stat.h>
#include <sys/un.h>

#include <cerrno>
#include <cstring>

namespace hs {
namespace {

// Returns what `use` makes of the address. A long path goes through its open folder.
template <typename Use>
bool WithUnixAddress(std::string path, const Use& use) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  Fd folder;
  if (const std::size_t cut = path.rfind('/'); path.size() >= sizeof address.sun_path && cut != path.npos) {
    folder = Fd(::open(path.substr(0, cut).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
    if (!folder) return false;
    path = "/proc/self/fd/" + std::to_string(folder.get()) + path.substr(cut);
  }
  if (path.size() >= sizeof address.sun_path) return errno = ENAMETOOLONG, false;
  path.copy(address.sun_path, path.size());
  return use(reinterpret_cast<sockaddr*>(&address), socklen_t{sizeof address});
}

}  // namespace

Fd ConnectUnix(const std::string& path, int flags) {
  Fd socket(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | flags, 0));
  const auto connects = [&](sockaddr* to, socklen_t size) { return ::connect(socket.get(), to, size) == 0; };
  return socket && WithUnixAddress(path, connects) ? std::move(socket) : Fd();
}

Fd BindUnix(const std::string& path, int type) {
  Fd socket(::socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const auto binds = [&](sockaddr* at, socklen_t size) {
    ::unlink(path.c_str());
    // Linux gives the file the mode of the socket.
    return ::fchmod(socket.get(), 0600) == 0 && ::bind(socket.get(), at, size) == 0 &&
           (type != SOCK_STREAM || ::listen(socket.get(), 128) == 0);
  };
  return socket && WithUnixAddress(path, binds) ? std::move(socket) : Fd();
}

bool SendUnix(int socket, const std::string& path, std::string_view bytes, int file) {
  iovec content{const_cast<char*>(bytes.data()), bytes.size()};
  msghdr message{};
  message.msg_iov = &content;
  message.msg_iovlen = 1;
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof file)] = {};
  if (file >= 0) {
    message.msg_control = control;
    message.msg_controllen = sizeof control;
    cmsghdr* passed = CMSG_FIRSTHDR(&message);
    passed->cmsg_level = SOL_SOCKET;
    passed->cmsg_type = SCM_RIGHTS;
    passed->cmsg_len = CMSG_LEN(sizeof file);
    std::memcpy(CMSG_DATA(passed), &file, sizeof file);
  }
  return WithUnixAddress(path, [&](sockaddr* to, socklen_t size) {
    message.msg_name = to;
    message.msg_namelen = size;
    return ::sendmsg(socket, &message, MSG_DONTWAIT | MSG_NOSIGNAL) >= 0;
  });
}

}  // namespace hs
