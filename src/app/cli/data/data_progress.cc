#include "app/cli/data/data_progress.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>

#include "app/cli/words.h"

namespace hs {

TransferProgress::TransferProgress(std::uint64_t total)
    : total_(total), shown_(::isatty(STDERR_FILENO) != 0) {}

TransferProgress::~TransferProgress() { Clear(); }

void TransferProgress::Clear() {
  if (std::exchange(drawn_, false)) PrintError("\r\033[K");
}

void TransferProgress::Add(std::uint64_t bytes, const std::string& name) {
  done_ += bytes;
  const auto now = std::chrono::steady_clock::now();
  if (!shown_ || now - last_ < std::chrono::milliseconds(200)) return;
  last_ = now;
  drawn_ = true;
  const double seconds = std::chrono::duration<double>(now - start_).count();
  const auto rate = static_cast<std::uint64_t>(static_cast<double>(done_) / std::max(seconds, 0.001));
  const std::string of = total_ > 0 ? fmt::format(" of {}", BytesText(total_)) : "";
  const std::string left =
      total_ > done_ && rate > 0 ? fmt::format(", {} s left", (total_ - done_) / rate + 1) : "";
  PrintError(fmt::format("\r\033[K{}{}, {}/s{}  {:.50}", BytesText(done_), of, BytesText(rate), left, name));
}

std::string BytesText(std::uint64_t bytes) {
  const auto number = static_cast<double>(bytes);
  if (bytes < 1000) return fmt::format("{} B", bytes);
  if (bytes < 1'000'000) return fmt::format("{:.1f} kB", number / 1e3);
  if (bytes < 1'000'000'000) return fmt::format("{:.1f} MB", number / 1e6);
  return fmt::format("{:.1f} GB", number / 1e9);
}

}  // namespace hs
