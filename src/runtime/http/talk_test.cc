#include "runtime/http/talk.h"

#include <gtest/gtest.h>

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

namespace hs {
namespace {

// A short command may end before the client's "end of input" arrives. Its exit code must still be sent.
TEST(Talk, InputThatComesAfterTheAnswerDoesNotEndTheConnection) {
  boost::asio::io_context loop;
  const auto ended_command = std::make_shared<StreamQueue>(loop.get_executor());
  ended_command->End();
  const auto answer = std::make_shared<StreamQueue>(loop.get_executor());
  const TakePiece take = TakeUntilAnswered(ended_command, answer);
  const auto goes_on = [&] {
    auto result = boost::asio::co_spawn(loop, take("input"), boost::asio::use_future);
    loop.restart();
    loop.run();
    return result.get();
  };
  EXPECT_FALSE(goes_on()) << "input that is refused without an answer ends it";
  answer->End();
  EXPECT_TRUE(goes_on());
}

}  // namespace
}  // namespace hs
