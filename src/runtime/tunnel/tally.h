// Counts of open streams, and the log of their failures. Safe from any thread.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "runtime/tunnel/waiting.h"

namespace hs::tunnel {

class StreamCounts {
 public:
  static constexpr std::size_t kUnlimited = ~std::size_t{0};
  // Counts under `name` until the result is destroyed, which may be after this object. Null: `limit` are counted.
  std::shared_ptr<void> Take(const std::string& name, std::size_t limit);
  bool IsEmpty();

 private:
  std::mutex mutex_;
  std::map<std::string, std::shared_ptr<int>> counts_;  // the count is that of further owners
};

// Writes at most one line about a subject in 10 s. The file begins anew at 1 MiB.
class QuietLog {
 public:
  explicit QuietLog(const std::string& path);
  void Tell(const std::string& subject, const std::string& words);

 private:
  std::mutex mutex_;
  const Fd file_;
  std::map<std::string, Deadline> quiet_until_;
};

}  // namespace hs::tunnel
