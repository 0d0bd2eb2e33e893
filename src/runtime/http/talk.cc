#include "runtime/http/talk.h"

#include <boost/asio/steady_timer.hpp>

namespace hs {

Task<void> AwaitRoom(std::shared_ptr<ByteSink> sink) {
  auto timer = std::make_shared<boost::asio::steady_timer>(co_await boost::asio::this_coro::executor);
  timer->expires_after(std::chrono::seconds(60));
  auto roomy = std::make_shared<bool>(false);
  sink->OnRoom([timer, roomy] {
    *roomy = true;
    timer->cancel();
  });
  boost::system::error_code ignored;
  if (!*roomy) co_await timer->async_wait(boost::asio::redirect_error(boost::asio::use_awaitable, ignored));
}

TakePiece TakeInto(std::shared_ptr<ByteSink> sink) {
  return [sink](std::string_view bytes) -> Task<bool> {
    if (!sink->Write(bytes)) co_return false;
    if (sink->Full()) co_await AwaitRoom(sink);
    co_return true;
  };
}

TakePiece TakeUntilAnswered(std::shared_ptr<ByteSink> sink, std::shared_ptr<StreamQueue> answer) {
  return
      [take = TakeInto(std::move(sink)), answer = std::move(answer)](std::string_view bytes) -> Task<bool> {
        const bool taken = co_await take(bytes);
        co_return taken || answer->ended();
      };
}

}  // namespace hs
