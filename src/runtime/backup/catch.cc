#include "runtime/backup/catch.h"

#include <errno.h>
#include <fmt/format.h>
#include <string.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "api/exec/exec_frames.h"
#include "base/quote.h"
#include "core/backup/dump_errors.h"

namespace hs {
namespace {

constexpr Duration kSilenceMax = 30min;  // of what makes a copy: others with its destination wait for it
constexpr std::uint64_t kFreeSpaceInterval = 64 << 20;
constexpr std::uint64_t kRoomLeft = std::uint64_t{2} << 30;
constexpr std::size_t kErrorMax = 8 << 10;

// What one copy writes, on its way to a file.
class Catch final : public CaughtOutput {
 public:
  // `done`: empty when the copy is whole.
  Catch(int file, std::function<void(std::string error)> done, std::function<void(std::string_view)> watch)
      : file_(file), done_(std::move(done)), watch_(std::move(watch)) {}
  ~Catch() override {
    if (file_ >= 0) close(file_);
  }

  bool Write(std::string_view bytes) override {
    const bool frames = reader_.Take(bytes, [this](char kind, std::string_view text) { Take(kind, text); });
    return frames && !ended_;
  }
  bool Full() const override { return false; }
  void OnRoom(std::function<void()> resume) override { resume(); }
  void End() override { Finish("the backup command was interrupted"); }
  void OnGone(std::function<void()>) override {}
  void EndIfSilent() override {
    if (std::chrono::steady_clock::now() - heard_ > kSilenceMax)
      Finish("no backup data arrived for 30 minutes");
  }

 private:
  void Take(char kind, std::string_view text) {
    if (kind == 'o' && watch_) watch_(text);
    if (kind == 'o') Keep(text);
    if (kind == 'r') AddError(text);
    if (kind == 'f') Finish(std::string(text));
    if (kind != 'x') return;
    if (text != "0") return Finish(fmt::format("it ended with code {}{}", text, ErrorText()));
    Finish(file_ >= 0 && bytes_ == 0 ? "it wrote nothing" : "");
  }
  // A line may come in pieces.
  void AddError(std::string_view text) {
    error_ += text;
    if (error_.size() > kErrorMax) error_.erase(0, error_.size() - kErrorMax);
  }
  std::string ErrorText() const {
    const std::string line = ErrorLineOf(error_);
    return line.empty() ? "" : ": " + MarkQuote(line);
  }
  void Keep(std::string_view text) {
    while (file_ >= 0 && !text.empty() && !ended_) {
      const ssize_t wrote = write(file_, text.data(), text.size());
      if (wrote < 0 && errno != EINTR)
        return Finish(
            fmt::format("the backup cannot be written to the disk of this box: {}", strerror(errno)));
      if (wrote <= 0) continue;
      text.remove_prefix(static_cast<std::size_t>(wrote));
      bytes_ += static_cast<std::uint64_t>(wrote);
    }
    heard_ = std::chrono::steady_clock::now();
    if (bytes_ >= look_at_ && !HasRoom()) Finish("this box has too little disk space for the backup");
  }
  // Services write to the same disk, and a copy must not take what they need.
  bool HasRoom() {
    look_at_ = bytes_ + kFreeSpaceInterval;
    struct statvfs disk {};
    if (fstatvfs(file_, &disk) != 0) return true;
    return disk.f_bavail * disk.f_frsize >=
           std::min<std::uint64_t>(kRoomLeft, disk.f_blocks * disk.f_frsize / 20);
  }
  void Finish(std::string error) {
    if (!std::exchange(ended_, true)) done_(std::move(error));
  }

  int file_;
  std::function<void(std::string)> done_;
  std::function<void(std::string_view)> watch_;
  ExecFrameReader reader_;
  std::string error_;
  std::uint64_t bytes_ = 0;
  std::uint64_t look_at_ = kFreeSpaceInterval;
  std::chrono::steady_clock::time_point heard_ = std::chrono::steady_clock::now();
  bool ended_ = false;
};

}  // namespace

std::shared_ptr<CaughtOutput> CatchOutput(int file, std::function<void(std::string error)> done,
                                          std::function<void(std::string_view)> watch) {
  return std::make_shared<Catch>(file, std::move(done), std::move(watch));
}

}  // namespace hs
