// The result of a coroutine: a sequence of requests, written as a function, that does no I/O itself.
//
// It starts at once and runs until an effect makes it wait. Effects of the real program block their thread, so its
// coroutines have ended when they return, and Get() takes the result. Effects of the simulator wait in virtual time.
// Destroying an Async destroys the coroutine with all that it awaits, as when its program is killed.
//
// References among the arguments must live until it has ended.
#pragma once

#include <coroutine>
#include <exception>
#include <optional>
#include <type_traits>
#include <utility>

#include "base/check.h"

namespace hs {

template <typename T>
struct AsyncValue {
  void return_value(T result) { value.emplace(std::move(result)); }
  std::optional<T> value;
};

template <>
struct AsyncValue<void> {
  void return_void() {}
};

template <typename T = void>
class [[nodiscard]] Async {
 public:
  struct promise_type : AsyncValue<T> {
    struct ResumeCaller : std::suspend_always {
      std::coroutine_handle<> await_suspend(std::coroutine_handle<promise_type> ended) noexcept {
        return ended.promise().caller;
      }
    };
    Async get_return_object() { return Async(std::coroutine_handle<promise_type>::from_promise(*this)); }
    std::suspend_never initial_suspend() noexcept { return {}; }
    ResumeCaller final_suspend() noexcept { return {}; }
    void unhandled_exception() { exception = std::current_exception(); }

    std::coroutine_handle<> caller = std::noop_coroutine();
    std::exception_ptr exception;  // of a library; it reaches the caller as from a function
  };

  Async(Async&& other) noexcept : handle_(std::exchange(other.handle_, {})) {}
  Async& operator=(Async&&) = delete;
  ~Async() {
    if (handle_) handle_.destroy();
  }

  bool done() const { return handle_.done(); }
  // Once, after it has ended.
  T Get() {
    HS_CHECK(done());
    if (handle_.promise().exception) std::rethrow_exception(handle_.promise().exception);
    if constexpr (!std::is_void_v<T>) return *std::move(handle_.promise().value);
  }

  bool await_ready() const { return done(); }
  void await_suspend(std::coroutine_handle<> caller) { handle_.promise().caller = caller; }
  T await_resume() { return Get(); }

 private:
  explicit Async(std::coroutine_handle<promise_type> handle) : handle_(handle) {}

  std::coroutine_handle<promise_type> handle_;
};

}  // namespace hs
