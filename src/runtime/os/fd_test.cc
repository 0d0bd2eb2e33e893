#include "runtime/os/fd.h"

#include <gtest/gtest.h>

namespace hs {
namespace {

TEST(Fd, ClosesWhatItOwnsWhenItIsReplacedOrEnds) {
  const auto is_open = [](int fd) { return fcntl(fd, F_GETFD) >= 0; };
  auto pipe = MakePipe();
  ASSERT_TRUE(pipe);
  const int first = pipe->read.get();
  const int second = pipe->write.get();
  {
    Fd owner(pipe->read.Release());
    owner = std::move(pipe->write);
    pipe.reset();
    EXPECT_FALSE(is_open(first));
    EXPECT_TRUE(is_open(second));
  }
  EXPECT_FALSE(is_open(second));
}

}  // namespace
}  // namespace hs
