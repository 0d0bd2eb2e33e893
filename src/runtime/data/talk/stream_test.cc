#include "runtime/data/talk/stream.h"

#include <gtest/gtest.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include "runtime/os/fd.h"

namespace hs {
namespace {

TEST(PlainStream, AnswersAreSentAtOnceOverTcp) {
  Fd socket(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int watched = ::dup(socket.get());
  const auto stream = PlainStream(std::move(socket));
  int on = 0;
  socklen_t size = sizeof on;
  ASSERT_EQ(::getsockopt(watched, IPPROTO_TCP, TCP_NODELAY, &on, &size), 0);
  EXPECT_NE(on, 0);
  ::close(watched);
}

}  // namespace
}  // namespace hs
