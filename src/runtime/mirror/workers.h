// Threads for what blocks, and the queue by which their results return to the program's loop.
#pragma once

#include <condition_variable>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>

#include "runtime/os/fd.h"

namespace hs::mirror {

using Job = std::function<void()>;

// It must outlive every Worker's thread, and so the program's end.
class Inbox {
 public:
  Inbox();
  // From any thread.
  void Post(Job job);
  // Readable while jobs wait.
  int fd() const { return wake_.get(); }
  void RunAll();

 private:
  Fd wake_;
  std::mutex mutex_;
  std::deque<Job> jobs_;
};

// Runs jobs one after the other. Its destructor drops those that wait, and does not wait for the one that runs.
class Worker {
 public:
  Worker();
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  void Post(Job job);

 private:
  struct Queue {
    std::mutex mutex;
    std::condition_variable changed;
    std::deque<Job> jobs;
    bool closed = false;
  };
  std::shared_ptr<Queue> queue_ = std::make_shared<Queue>();
};

}  // namespace hs::mirror
