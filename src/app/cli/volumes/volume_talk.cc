#include "app/cli/volumes/volume_talk.h"

#include <errno.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <signal.h>
#include <unistd.h>

#include <array>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/signal_set.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <filesystem>
#include <memory>

#include "api/exec/exec_frames.h"
#include "app/cli/words.h"
#include "base/encoding.h"

namespace hs {
namespace {

namespace asio = boost::asio;
using TalkClock = std::chrono::steady_clock;

constexpr Duration kWordEvery = 5s;  // so that the box knows that somebody is there
constexpr Duration kBoxSilenceMax = 60s;
constexpr int kInterruptedCode = 130;

struct ArchiveProgress {
  TalkClock::time_point heard;  // from the box
  std::string problem;
  int code = 1;
  bool has_sent_all = false;
};

// Sends the archive, and signs of life. Only its handlers own it, since it must not outlive the call's loop.
class ArchiveSender : public std::enable_shared_from_this<ArchiveSender> {
 public:
  ArchiveSender(const asio::any_io_executor& executor, std::shared_ptr<StreamQueue> queue,
                const VolumeTalk& talk, ArchiveProgress& progress)
      : queue_(std::move(queue)),
        talk_(talk),
        progress_(progress),
        input_(executor),
        signals_(executor),
        beat_(executor) {}

  void Start() {
    queue_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Stop();
    });
    signals_.add(SIGINT);
    signals_.add(SIGTERM);
    signals_.async_wait([self = shared_from_this()](const boost::system::error_code& failure, int) {
      if (!failure) self->GiveUp("it was interrupted", kInterruptedCode);
    });
    Beat();
    boost::system::error_code failure;
    if (talk_.archive >= 0) input_.assign(dup(talk_.archive), failure);
    if (talk_.archive < 0) return queue_->Write(ExecFrame('e', "")), void();
    if (failure) return GiveUp("the archive cannot be read: " + failure.message(), 1);
    Read();
  }

 private:
  void GiveUp(const std::string& why, int code) {
    progress_.problem = why;
    progress_.code = code;
    queue_->End();
    Stop();
  }
  void Stop() {
    boost::system::error_code ignored;
    input_.close(ignored);
    signals_.cancel(ignored);
    beat_.cancel();
  }
  void Beat() {
    beat_.expires_after(kWordEvery);
    beat_.async_wait([self = shared_from_this()](const boost::system::error_code& failure) {
      if (failure) return;
      if (TalkClock::now() - self->progress_.heard > kBoxSilenceMax)
        return self->GiveUp("the box does not answer any more", 1);
      if (!self->queue_->Full()) self->queue_->Write(ExecFrame('k', ""));
      self->Beat();
    });
  }
  void Read() {
    if (!input_.is_open()) return;  // the box has ended the talk
    input_.async_read_some(asio::buffer(piece_),
                           [self = shared_from_this()](boost::system::error_code error, std::size_t got) {
                             if (error == asio::error::operation_aborted) return;
                             if (error && error != asio::error::eof)
                               return self->GiveUp("the archive cannot be read: " + error.message(), 1);
                             if (error) {
                               const std::string why = self->talk_.whole();
                               if (!why.empty()) return self->GiveUp(why, 1);
                               self->queue_->Write(ExecFrame('e', ""));
                               self->progress_.has_sent_all = true;
                               return;
                             }
                             self->queue_->Write(ExecFrame('i', {self->piece_.data(), got}));
                             self->queue_->OnRoom([self] { self->Read(); });
                           });
  }

  std::shared_ptr<StreamQueue> queue_;
  const VolumeTalk& talk_;
  ArchiveProgress& progress_;
  asio::posix::stream_descriptor input_;
  asio::signal_set signals_;
  asio::steady_timer beat_;
  std::array<char, 32 << 10> piece_{};
};

}  // namespace

bool WriteOut(int fd, std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t wrote = write(fd, bytes.data(), bytes.size());
    if (wrote >= 0) {
      bytes.remove_prefix(static_cast<std::size_t>(wrote));
    } else if (errno == EAGAIN) {
      pollfd room{fd, POLLOUT, 0};
      poll(&room, 1, -1);
    } else if (errno != EINTR) {
      return false;
    }
  }
  return true;
}

void AskToGoOn(const std::string& what) {
  const int terminal = isatty(STDERR_FILENO) != 0 ? open("/dev/tty", O_RDWR | O_CLOEXEC) : -1;
  if (terminal < 0) throw CliError(what + ": add --yes to confirm");
  WriteOut(terminal, what + ". Go on? [y/N] ");
  char answer = 'n';
  const bool read_it = read(terminal, &answer, 1) == 1;
  close(terminal);
  if (!read_it || (answer != 'y' && answer != 'Y')) throw CliError("nothing was changed");
}

bool IsWrittenInPlace(const std::string& path) {
  std::error_code unknown;
  const auto status = std::filesystem::symlink_status(path, unknown);
  return std::filesystem::exists(status) && !std::filesystem::is_regular_file(status);
}

void TransferVolume(CliContext& context, const VolumeTalk& talk) {
  HttpCall call;
  call.method = "POST";
  call.target = "/v1/volumes/" + PercentEncoded(talk.volume) + "/copy";
  call.body = talk.order;
  ArchiveProgress progress;
  call.talk = [&](const asio::any_io_executor& executor) {
    auto queue = std::make_shared<StreamQueue>(executor);
    progress.heard = TalkClock::now();
    std::make_shared<ArchiveSender>(executor, queue, talk, progress)->Start();
    return queue;
  };
  bool done = false;
  std::string problem;
  ExecFrameReader reader;
  const HttpReply reply = context.Converse(call, [&](std::string_view bytes) {
    progress.heard = TalkClock::now();
    const bool good = reader.Take(bytes, [&](char kind, std::string_view text) {
      if (kind == 'o' && problem.empty() && !talk.take(text))
        problem = "the received data cannot be written on this machine";
      if (kind == 'n') PrintError(fmt::format("{}\n", text));
      if (kind == 'x') done = true;
      if (kind == 'f') problem = text;
    });
    return good && !done && problem.empty();
  });
  if (reply.status != 101) throw CliError(ErrorText(reply));
  if (done && problem.empty()) return;
  const bool own = problem.empty() && !progress.problem.empty();
  if (own) problem = progress.problem;
  // Once the box has all of it, the box may finish without this side.
  const bool unknown = (own || problem.empty()) && progress.has_sent_all;
  if (problem.empty()) problem = "the connection to the volume's box broke";
  CliError error(fmt::format(
      "{}: {}; {}", talk.volume, problem,
      unknown ? "the outcome is unknown: either the operation completed, or the volume is unchanged"
              : "the volume is unchanged"));
  if (own) error.exit_code = progress.code;
  throw error;
}

std::vector<Backup> ListBackupsOutside(CliContext& context, const std::string& volume, const char* work) {
  std::string text;
  TransferVolume(context, {.volume = volume,
                           .order = json::serialize(json::object{{"work", work}}),
                           .take = [&text](std::string_view bytes) {
                             text += bytes;
                             return true;
                           }});
  std::vector<Backup> backups;
  const json::value rows = ParseBody(text);
  for (const auto& row : rows.as_array())
    backups.push_back({.name = Word(row, "name"),
                       .size = row.at("size").to_number<std::uint64_t>(),
                       .at_ms = row.at("at_ms").to_number<std::int64_t>(),
                       .provenance = Word(row, "provenance")});
  return backups;
}

}  // namespace hs
