// Runs the programs that tasks need, and finds the processes that have a file open.
//
// Every such process has the file DATA/mirrors/tasks open. So a new homeostat-mirror finds those of an earlier one.
#pragma once

#include <sys/types.h>

#include <string>
#include <vector>

#include "runtime/os/fd.h"
#include "runtime/os/run.h"

namespace hs::mirror {

class Tools {
 public:
  // `programs`: the folder of Homeostat's programs.
  Tools(const std::string& data_dir, std::string programs);

  std::string Program(const std::string& name) const { return programs_ + "/" + name; }
  const std::string& programs() const { return programs_; }
  int mark() const { return mark_.get(); }

  // `timeout` zero: none. A name without a slash is looked up, also in the system's folders.
  Result<ProgramEnd> Try(std::vector<std::string> words, Duration timeout) const;
  // The standard output. Every end but exit code 0 is an error, with the program's name and its last words.
  Result<std::string> Output(std::vector<std::string> words, Duration timeout) const;
  Result<void> Do(std::vector<std::string> words, Duration timeout = 60s) const;

  // Kills all other processes of tasks, and waits up to 2 s for their end. One that hangs on a held device stays, and runs no more.
  void KillTasks() const;

 private:
  std::string programs_;
  Fd mark_;
};

struct Holder {
  pid_t pid = 0;
  std::string name;
};
// The other processes that have a file on `device` open, or their working directory there. `inode` 0: any file.
std::vector<Holder> HoldersOf(dev_t device, ino_t inode = 0);

}  // namespace hs::mirror
