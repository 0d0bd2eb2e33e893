// What `cp` and `volume cp` share: the program that packs and unpacks on this machine, and how the two sides are named.
#pragma once

#include <errno.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include <string>
#include <utility>
#include <vector>

#include "app/cli/context.h"
#include "runtime/bundle/helper.h"
#include "runtime/os/fd.h"
#include "runtime/os/spawn.h"

namespace hs {

// NAME:PATH; a path of this machine begins with / or . or has no colon. `in_stack`: NAME may be STACK/SERVICE.
inline bool SplitPlace(const std::string& word, std::string& name, std::string& path, bool in_stack = false) {
  const auto colon = word.find(':');
  const auto slash = in_stack ? word.find('/', word.find('/') + 1) : word.find('/');
  if (colon == std::string::npos || colon == 0 || slash < colon || word.starts_with('.') ||
      word.starts_with('/'))
    return false;
  name = word.substr(0, colon);
  path = word.substr(colon + 1);
  return true;
}

// homeostat-bundle, with one end of its input or output.
class PackProgram {
 public:
  PackProgram(std::vector<std::string> words, bool reads, int errors = STDERR_FILENO) {
    words.insert(words.begin(), DefaultBundleHelper().string());
    auto pipe = MakePipe();
    if (!pipe) throw CliError(strerror(errno));
    SpawnRequest request;
    request.argv = std::move(words);
    request.environment = {"LC_ALL=C.UTF-8"};
    request.standard = {reads ? pipe->read.get() : -1, reads ? -1 : pipe->write.get(), errors};
    const auto pid = SpawnProgram(request);
    end_ = std::move(reads ? pipe->write : pipe->read);
    if (!pid) throw CliError(pid.error().message);
    pid_ = *pid;
  }
  ~PackProgram() { (void)Wait(); }
  PackProgram(const PackProgram&) = delete;
  PackProgram& operator=(const PackProgram&) = delete;
  int end() const { return end_.get(); }
  // Its exit code.
  int Wait() {
    end_.Close();
    int status = code_ << 8;
    if (pid_ > 0) waitpid(std::exchange(pid_, 0), &status, 0);
    code_ = WIFEXITED(status) ? WEXITSTATUS(status) : 2;
    return code_;
  }

 private:
  Fd end_;
  pid_t pid_ = 0;
  int code_ = 0;
};

}  // namespace hs
