#include "runtime/process/prober.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/beast/core/flat_buffer.hpp>
#include <memory>

#include "base/quote.h"
#include "runtime/http/parser/beast.h"
#include "runtime/os/asio_address.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"
#include "runtime/process/proc_tree.h"

namespace hs {
namespace {

namespace asio = boost::asio;
namespace http = boost::beast::http;
using asio::ip::tcp;
using boost::system::error_code;

// A timer this late means that the whole process was held up: answers may be waiting to be read.
constexpr Duration kLate = 100ms;
constexpr Duration kLateGrace = 250ms;

constexpr Duration kCheckEndWait = 1s;

// Of what a command writes.
constexpr std::size_t kWordsKept = 256;

const IpAddress kLocalhost = IpAddress::V4(127, 0, 0, 1);

// Calls `expired` once after `timeout`, and after a moment's grace when the timer itself was late.
void Arm(asio::steady_timer& timer, Duration timeout, std::function<void()> expired) {
  timer.expires_after(timeout);
  timer.async_wait([&timer, expired = std::move(expired)](error_code error) {
    if (error) return;
    if (std::chrono::steady_clock::now() - timer.expiry() > kLate) {
      timer.expires_after(kLateGrace);
      timer.async_wait([expired](error_code again) {
        if (!again) expired();
      });
      return;
    }
    expired();
  });
}

// Whose limit it is, and where it is set: many set none, and have the default.
std::string LimitWords(const HealthCheck& check) {
  const char* key = check.kind == HealthKind::kCommand ? "healthcheck.timeout" : "x-health.timeout";
  return fmt::format("{:g} s, the health check's timeout; to change it, set {} in the compose file",
                     ToSeconds(check.timeout), key);
}

class NetworkProbe : public std::enable_shared_from_this<NetworkProbe> {
 public:
  NetworkProbe(asio::io_context& io, const ProbeReplica& probe, bool loopback_too, ProbeDone done)
      : probe_(probe),
        loopback_too_(loopback_too),
        done_(std::move(done)),
        socket_(io),
        timer_(io),
        address_(probe.address) {}

  void Run() {
    Arm(timer_, probe_.check.timeout, [self = shared_from_this()] {
      self->Finish(false, fmt::format("no answer from {} within {}", self->address_.ToString(),
                                      LimitWords(self->probe_.check)));
    });
    Connect();
  }

 private:
  void Connect() {
    socket_.async_connect(ToAsio(address_),
                          [self = shared_from_this()](error_code error) { self->Connected(error); });
  }

  void Connected(error_code error) {
    if (!done_) return;
    if (error == asio::error::connection_refused && loopback_too_ && address_.ip != kLocalhost) {
      address_.ip = kLocalhost;
      error_code ignored;
      socket_.close(ignored);
      Connect();
      return;
    }
    if (error) {
      Finish(false, fmt::format("{}: {}", probe_.address.ToString(), error.message()),
             error == asio::error::connection_refused ? ReasonCode::kPortRefuses : ReasonCode::kNone);
    } else if (probe_.check.kind == HealthKind::kTcp) {
      Finish(true, "");
    } else {
      Ask();
    }
  }

  void Ask() {
    request_.method(http::verb::get);
    request_.target(probe_.check.path.empty() ? "/" : probe_.check.path);
    request_.version(11);
    request_.set(http::field::host, probe_.check.host.empty() ? address_.ToString() : probe_.check.host);
    request_.set(http::field::user_agent, "homeostat-health");
    request_.set(http::field::connection, "close");
    http::async_write(socket_, request_, [self = shared_from_this()](error_code error, std::size_t) {
      if (!self->done_) return;
      if (error) return self->Finish(false, self->Http("sending the request: " + error.message()));
      http::async_read_header(self->socket_, self->buffer_, self->answer_,
                              [self](error_code read_error, std::size_t) { self->Answered(read_error); });
    });
  }

  void Answered(error_code error) {
    if (!done_) return;
    if (error) return Finish(false, Http(error.message()));
    const unsigned status = answer_.get().result_int();
    const bool healthy = status >= 200 && status < 400;
    // Django answers 400 to a host that it does not know, and Rails 403.
    const char* remedy = (status == 400 || status == 403) && probe_.check.host.empty()
                             ? "; if the app accepts only its own host names, add `host: true` to x-health, "
                               "which sends the route's host"
                             : "";
    Finish(healthy, healthy ? "" : Http(fmt::format("answered {}{}", status, remedy)));
  }

  std::string Http(const std::string& what) const {
    const std::string& path = probe_.check.path;  // its query may have a token
    return fmt::format("GET {}{}: {}", address_.ToString(), path.substr(0, path.find('?')), what);
  }

  void Finish(bool healthy, std::string detail, ReasonCode code = {}) {
    if (!done_) return;
    timer_.cancel();
    error_code ignored;
    socket_.close(ignored);
    ProbeResult result{probe_.id, probe_.probe, healthy, std::move(detail), {}, code};
    if (healthy && address_ != probe_.address) result.address = address_;
    std::exchange(done_, nullptr)(std::move(result));
  }

  ProbeReplica probe_;
  bool loopback_too_;
  ProbeDone done_;
  tcp::socket socket_;
  asio::steady_timer timer_;
  Endpoint address_;
  http::request<http::empty_body> request_;
  http::response_parser<http::empty_body> answer_;
  boost::beast::flat_buffer buffer_{64 * 1024};
};

class CommandProbe : public std::enable_shared_from_this<CommandProbe> {
 public:
  CommandProbe(asio::io_context& io, const ProbeReplica& probe, ProbeDone done)
      : probe_(probe), done_(std::move(done)), end_(io), said_(io), timer_(io) {}

  void Run(SpawnRequest request) {
    int input[2];
    if (pipe2(input, O_CLOEXEC) != 0) return Finish(false, fmt::format("pipe: {}", strerror(errno)));
    const Fd their_input(input[0]);
    input_ = Fd(input[1]);
    request.standard[0] = their_input.get();
    int ends[2] = {-1, -1};
    if (pipe2(ends, O_CLOEXEC) == 0) {
      fcntl(ends[0], F_SETFL, O_NONBLOCK);
      said_.assign(ends[0]);
      request.standard = {their_input.get(), ends[1], ends[1]};
    }
    const Result<pid_t> pid = SpawnProgram(request);
    if (ends[1] >= 0) close(ends[1]);
    if (!pid) return Finish(false, pid.error().message);
    pid_ = *pid;
    if (said_.is_open()) Listen();
    const int fd = OpenPidfd(pid_);
    if (fd < 0) {
      const std::string why = strerror(errno);
      kill(-pid_, SIGKILL);
      waitpid(pid_, nullptr, 0);
      return Finish(false, "pidfd: " + why);
    }
    end_.assign(fd);
    AwaitEnd();
    Arm(timer_, probe_.check.timeout, [self = shared_from_this()] {
      self->timed_out_ = true;
      self->End();
    });
  }

  // Its end is then noticed like any other.
  void End() {
    if (!done_ || !input_) return;
    input_ = {};
    timer_.expires_after(kCheckEndWait);
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (error || !self->done_) return;
      KillDescendants(self->pid_, 0);  // first: they are found by their parents
      kill(-self->pid_, SIGKILL);
    });
  }

 private:
  // It may write as much as it likes; the end is kept.
  void Listen() {
    said_.async_read_some(asio::buffer(piece_),
                          [self = shared_from_this()](error_code error, std::size_t got) {
                            if (error) return;
                            self->Keep(got);
                            self->Listen();
                          });
  }
  void Keep(std::size_t got) {
    words_.append(piece_.data(), got);
    if (words_.size() > kWordsKept) words_.erase(0, words_.size() - kWordsKept);
  }
  // The last line that it wrote, which says why more often than not.
  std::string LastLine() {
    error_code error;
    while (said_.is_open() && !error) Keep(said_.read_some(asio::buffer(piece_), error));
    const std::size_t end = words_.find_last_not_of(" \r\n\t");
    if (end == std::string::npos) return "";
    const std::size_t before = words_.find_last_of("\r\n", end);
    return ": " + MarkQuote(words_.substr(before + 1, end - before));  // npos + 1 is 0
  }

  void AwaitEnd() {
    end_.async_wait(asio::posix::descriptor_base::wait_read,
                    [self = shared_from_this()](error_code error) { self->Ended(error); });
  }

  void Ended(error_code error) {
    if (error) return;
    if (!HasEnded(end_.native_handle())) return AwaitEnd();
    siginfo_t info{};
    kill(-pid_,
         SIGKILL);  // not reaped yet, so the number is still its own; what it left in its group ends with it
    waitid(P_PID, static_cast<id_t>(pid_), &info, WEXITED);
    const std::string command = MarkQuote(fmt::format("{}", fmt::join(probe_.check.command, " ")));
    if (timed_out_)
      return Finish(false, fmt::format("{}: not done within {}", command, LimitWords(probe_.check)));
    if (info.si_code != CLD_EXITED)
      return Finish(false, fmt::format("{}: killed by signal {}", command, info.si_status));
    Finish(info.si_status == 0,
           info.si_status == 0 ? "" : fmt::format("{}: exit code {}{}", command, info.si_status, LastLine()));
  }

  void Finish(bool healthy, std::string detail) {
    timer_.cancel();
    error_code ignored;
    said_.close(ignored);
    if (done_) std::exchange(done_, nullptr)({probe_.id, probe_.probe, healthy, std::move(detail), {}});
  }

  ProbeReplica probe_;
  ProbeDone done_;
  asio::posix::stream_descriptor end_;
  asio::posix::stream_descriptor said_;  // output and errors of the command
  std::array<char, 4096> piece_{};
  std::string words_;
  asio::steady_timer timer_;
  Fd input_;  // of the command; nothing is written to it
  pid_t pid_ = 0;
  bool timed_out_ = false;
};

}  // namespace

void ProbeNetwork(asio::io_context& io, const ProbeReplica& probe, bool loopback_too, ProbeDone done) {
  std::make_shared<NetworkProbe>(io, probe, loopback_too, std::move(done))->Run();
}

std::function<void()> ProbeCommand(asio::io_context& io, const ProbeReplica& probe, SpawnRequest request,
                                   ProbeDone done) {
  auto command = std::make_shared<CommandProbe>(io, probe, std::move(done));
  asio::post(io, [command, request = std::move(request)] { command->Run(request); });
  return [&io, weak = std::weak_ptr(command)] {
    asio::post(io, [weak] {
      if (const auto running = weak.lock()) running->End();
    });
  };
}

}  // namespace hs
