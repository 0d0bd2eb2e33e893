#include "runtime/mirror/workers.h"

#include <sys/eventfd.h>

#include <thread>

namespace hs::mirror {

Inbox::Inbox() : wake_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {}

void Inbox::Post(Job job) {
  const std::lock_guard lock(mutex_);
  jobs_.push_back(std::move(job));
  ::eventfd_write(wake_.get(), 1);
}

void Inbox::RunAll() {
  std::unique_lock lock(mutex_);
  if (jobs_.empty()) return;
  eventfd_t count = 0;
  ::eventfd_read(wake_.get(), &count);
  const std::deque<Job> jobs = std::exchange(jobs_, {});
  lock.unlock();
  for (const Job& job : jobs) job();
}

Worker::Worker() {
  std::thread([queue = queue_] {
    while (true) {
      std::unique_lock lock(queue->mutex);
      queue->changed.wait(lock, [&] { return queue->closed || !queue->jobs.empty(); });
      if (queue->closed) return;
      const Job job = std::move(queue->jobs.front());
      queue->jobs.pop_front();
      lock.unlock();
      job();
    }
  }).detach();
}

Worker::~Worker() {
  const std::lock_guard lock(queue_->mutex);
  queue_->closed = true;
  queue_->changed.notify_one();
}

void Worker::Post(Job job) {
  const std::lock_guard lock(queue_->mutex);
  queue_->jobs.push_back(std::move(job));
  queue_->changed.notify_one();
}

}  // namespace hs::mirror
