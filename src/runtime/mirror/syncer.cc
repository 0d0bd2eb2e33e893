#include "runtime/mirror/syncer.h"

#include <sys/wait.h>

#include <array>
#include <csignal>
#include <thread>

#include "runtime/mirror/tasks.h"

namespace hs::mirror {

Syncer::Syncer(const Tools& tools, const Place& place) {
  auto pipe = MakePipe();
  if (!pipe) return;
  const Result<pid_t> started = SpawnProgram({.argv = FilesCommand(tools, place, "sync"),
                                              .standard = {tools.mark(), pipe->write.get(), STDERR_FILENO}});
  if (!started) return;
  child_ = *started;
  reports_ = std::move(pipe->read);
  ::fcntl(reports_.get(), F_SETFL, O_NONBLOCK);
}

Syncer::~Syncer() {
  if (child_ == 0) return;
  ::kill(child_, SIGKILL);
  std::thread([child = child_] { ::waitpid(child, nullptr, 0); }).detach();
}

std::optional<FilesLook> Syncer::Take() {
  std::array<char, 4096> piece;
  while (reports_) {
    const ssize_t got = ::read(reports_.get(), piece.data(), piece.size());
    if (got == 0) reports_.Close();
    if (got <= 0) break;
    received_.append(piece.data(), static_cast<std::size_t>(got));
  }
  std::optional<FilesLook> newest;
  for (std::size_t end = 0; (end = received_.find('\n')) != std::string::npos; received_.erase(0, end + 1))
    newest = ParseFilesLook(received_.substr(0, end));
  return newest;
}

}  // namespace hs::mirror
