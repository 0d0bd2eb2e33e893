#include "runtime/backup/file_pump.h"

#include <array>
#include <fstream>
#include <utility>

#include "api/exec/exec_frames.h"

namespace hs {
namespace {

class Pump : public std::enable_shared_from_this<Pump> {
 public:
  Pump(const std::filesystem::path& file, char kind, std::shared_ptr<ByteSink> to,
       std::function<void(bool)> done)
      : file_(file, std::ios::binary), kind_(kind), to_(std::move(to)), done_(std::move(done)) {}

  void Go() {
    while (file_.read(piece_.data(), piece_.size()), file_.gcount() > 0) {
      if (!to_->Write(ExecFrame(kind_, {piece_.data(), static_cast<std::size_t>(file_.gcount())})))
        return Finish(false);
      if (to_->Full()) return to_->OnRoom([self = shared_from_this()] { self->Go(); });
    }
    Finish(file_.eof());
  }

 private:
  void Finish(bool whole) {
    if (const auto done = std::exchange(done_, nullptr)) done(whole);
  }

  std::ifstream file_;
  const char kind_;
  const std::shared_ptr<ByteSink> to_;
  std::function<void(bool)> done_;
  std::array<char, 32 << 10> piece_{};
};

}  // namespace

void PumpFile(const std::filesystem::path& file, char kind, std::shared_ptr<ByteSink> to,
              std::function<void(bool whole)> done) {
  std::make_shared<Pump>(file, kind, std::move(to), std::move(done))->Go();
}

}  // namespace hs
