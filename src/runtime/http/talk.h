// A connection on which both sides speak at once, after HTTP has agreed to it (status 101).
#pragma once

#include <boost/asio/experimental/awaitable_operators.hpp>
#include <boost/asio/redirect_error.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/asio/write.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/http/stream_queue.h"
#include "runtime/http/task.h"

namespace hs {

// What to do with each piece that arrives; false ends the conversation.
using TakePiece = std::function<Task<bool>(std::string_view)>;

// Waits until the sink has room again, for a minute at most.
Task<void> AwaitRoom(std::shared_ptr<ByteSink> sink);
// Writes there, no faster than it goes on.
TakePiece TakeInto(std::shared_ptr<ByteSink> sink);
// The same for a sink that writes `answer`. Input after the answer's end is dropped, so that the rest of the answer is sent.
TakePiece TakeUntilAnswered(std::shared_ptr<ByteSink> sink, std::shared_ptr<StreamQueue> answer);

template <typename Stream>
Task<void> SendAll(Stream& stream, std::shared_ptr<StreamQueue> queue) {
  boost::system::error_code code;
  while (!code) {
    const std::string bytes = queue->Take();
    if (!bytes.empty()) {
      co_await boost::asio::async_write(stream, boost::asio::buffer(bytes),
                                        boost::asio::redirect_error(boost::asio::use_awaitable, code));
      continue;
    }
    if (queue->ended()) co_return;
    boost::system::error_code woken;
    queue->wake().expires_after(std::chrono::seconds(60));
    co_await queue->wake().async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, woken));
  }
  // The other side has closed. What it said before that may still wait to be read, such as why.
  boost::asio::steady_timer rest(stream.get_executor(), std::chrono::seconds(5));
  co_await rest.async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, code));
}

template <typename Stream>
Task<void> TakeAll(Stream& stream, std::string early, TakePiece take) {
  if (!early.empty()) {
    const bool more = co_await take(early);
    if (!more) co_return;
  }
  std::vector<char> piece(64 << 10);
  while (true) {
    boost::system::error_code code;
    const std::size_t got = co_await stream.async_read_some(
        boost::asio::buffer(piece), boost::asio::redirect_error(boost::asio::use_awaitable, code));
    if (code) co_return;
    const bool more = co_await take(std::string_view(piece.data(), got));
    if (!more) co_return;
  }
}

// Until either side has ended. `early`: bytes that came with the header.
template <typename Stream>
Task<void> Talk(Stream& stream, boost::beast::flat_buffer& early, std::shared_ptr<StreamQueue> queue,
                TakePiece take) {
  using namespace boost::asio::experimental::awaitable_operators;
  std::string first(static_cast<const char*>(early.data().data()), early.size());
  early.clear();
  co_await (SendAll(stream, queue) || TakeAll(stream, std::move(first), std::move(take)));
}

}  // namespace hs
