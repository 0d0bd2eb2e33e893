#include "runtime/http/collector.h"

#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>

#include "runtime/http/client.h"
#include "runtime/transport/tls.h"

namespace hs {
namespace {

// An agent destroys its loop last, so the callback would read what is already freed.
TEST(Collector, ARequestThatIsDestroyedWithItsLoopCallsNobody) {
  bool was_called = false;
  {
    boost::asio::io_context loop;
    FetchFromNode(
        loop.get_executor(), MakeJoinerContext(), [](TlsStream&) { return true; }, Endpoint{}, HttpCall{},
        std::make_shared<Collector>([&](const std::string&) { was_called = true; }));
  }
  EXPECT_FALSE(was_called);
}

}  // namespace
}  // namespace hs
