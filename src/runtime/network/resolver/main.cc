// homeostat-resolver DIR NETNS_PREFIX: answers questions about names in this box's containers (resolver.h), and carries
// packets between them and those of other boxes (carrier.h).
// Returns when it serves them; a process of its own goes on. With another one at work for DIR, it does
// nothing.
#include <fcntl.h>
#include <sys/file.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstring>

#include "runtime/crypto/openssl_setup.h"
#include "runtime/network/carrier/carrier.h"
#include "runtime/network/resolver/resolver.h"
#include "runtime/os/files.h"

int main(int argc, char** argv) {
  // The agent runs this to see that an updated program starts.
  if (argc == 2 && std::strcmp(argv[1], "--version") == 0) return std::puts("homeostat-resolver") < 0 ? 1 : 0;
  if (argc != 3) {
    std::fputs("usage: homeostat-resolver DIR NETNS_PREFIX\n", stderr);
    return 2;
  }
  hs::IgnoreOpensslConfiguration();
  // Listeners of the agent would answer for one that is dead.
  close_range(STDERR_FILENO + 1, ~0U, 0);
  const std::string dir = argv[1];
  const int lock = open((dir + "/resolver.lock").c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
  if (lock < 0) {
    std::fprintf(stderr, "%s: %s\n", dir.c_str(), std::strerror(errno));
    return 1;
  }
  if (flock(lock, LOCK_EX | LOCK_NB) != 0) return 0;
  hs::dns::Resolver resolver(dir, argv[2]);
  if (!resolver.Open()) {
    std::fprintf(stderr, "%s/dns.sock: %s\n", dir.c_str(), std::strerror(errno));
    return 1;
  }
  if (const pid_t child = fork(); child != 0) return child > 0 ? 0 : 1;
  setsid();
  // Packets wait while the carrier does, so it gets the same share of a busy processor as HAProxy (sched(7)).
  (void)hs::WriteInPlace("/proc/self/autogroup", "-10");
  if (ftruncate(lock, 0) == 0) dprintf(lock, "%d\n", static_cast<int>(getpid()));
  const int nowhere = open("/dev/null", O_RDWR | O_CLOEXEC);
  if (nowhere < 0) return 1;
  for (const int fd : {0, 1, 2}) dup2(nowhere, fd);
  hs::PacketCarrier carrier(dir);
  carrier.Look();
  resolver.Run([&] { carrier.Look(); });
}
