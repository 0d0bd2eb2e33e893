#include "runtime/data/talk/hand_over.h"

#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "runtime/os/files.h"
#include "runtime/os/unix_socket.h"

namespace hs {
namespace {

std::size_t ReceiveWith(int flags, int socket, std::span<char> bytes, Fd& passed) {
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))] = {};
  iovec room{bytes.data(), bytes.size()};
  msghdr message{};
  message.msg_iov = &room;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  const ssize_t size = ::recvmsg(socket, &message, MSG_CMSG_CLOEXEC | flags);
  if (size <= 0) return 0;
  const cmsghdr* own = CMSG_FIRSTHDR(&message);
  if (own != nullptr && own->cmsg_type == SCM_RIGHTS) {
    int file = -1;
    std::memcpy(&file, CMSG_DATA(own), sizeof file);
    passed = Fd(file);
  }
  return static_cast<std::size_t>(size);
}

}  // namespace

Result<Fd> BindInPlace(const std::string& path, int type) {
  std::string draft = path;
  draft.back() = '~';
  Fd socket = BindUnix(draft, type);
  if (socket && ::rename(draft.c_str(), path.c_str()) == 0) return socket;
  ::unlink(draft.c_str());
  socket = BindUnix(path, type);  // a full disk may have room for only one name
  if (!socket) return BadInput(path + ": " + std::strerror(errno));
  return socket;
}

std::string ProgramMark(const std::string& path) {
  struct stat file {};
  if (::stat(path.c_str(), &file) != 0) return {};
  return std::to_string(file.st_dev) + "-" + std::to_string(file.st_ino) + "-" +
         std::to_string(file.st_mtim.tv_sec) + "." + std::to_string(file.st_mtim.tv_nsec);
}

bool PassFile(int socket, const std::string& path, char word, int file) {
  return SendUnix(socket, path, {&word, 1}, file);
}

char ReceiveFile(int socket, Fd& passed) {
  char word = 0;
  return ReceiveWith(0, socket, {&word, 1}, passed) == 1 && passed ? word : '\0';
}

std::size_t ReceiveNow(int socket, std::span<char> bytes, Fd& passed) {
  return ReceiveWith(MSG_DONTWAIT, socket, bytes, passed);
}

void SendNews(const std::string& path, std::string_view bytes) {
  SendUnix(Fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0)).get(), path, bytes);
}

Fd MemoryOf(std::string_view bytes) {
  Fd memory(::memfd_create("homeostat", MFD_CLOEXEC));
  return memory && WriteAll(memory.get(), bytes) ? std::move(memory) : Fd();
}

std::string ReadMemory(int file) {
  struct stat about {};
  if (::fstat(file, &about) != 0) return {};
  std::string bytes(static_cast<std::size_t>(about.st_size), '\0');
  for (std::size_t at = 0; at < bytes.size();) {
    const ssize_t got = ::pread(file, bytes.data() + at, bytes.size() - at, static_cast<off_t>(at));
    if (got <= 0) return {};
    at += static_cast<std::size_t>(got);
  }
  return bytes;
}

}  // namespace hs
