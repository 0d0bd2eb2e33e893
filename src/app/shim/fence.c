#define _GNU_SOURCE
#include "fence.h"

#include <signal.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

static long long ReadFenceOnce(int file) {
  char words[32] = "";
  return pread(file, words, sizeof words - 1, 0) > 0 ? strtoll(words, NULL, 10) : 0;
}

// A read beside a write may see digits of both times.
static long long FenceEnd(int file) {
  long long end = ReadFenceOnce(file);
  for (long long again; (again = ReadFenceOnce(file)) != end;) end = again;
  return end;
}

static long long NowMs(void) {
  struct timespec now;
  clock_gettime(CLOCK_BOOTTIME, &now);
  return now.tv_sec * 1000LL + now.tv_nsec / 1000000;
}

int FenceHolds(int file) { return FenceEnd(file) > NowMs(); }

int WatchFence(int file, pid_t child, pid_t whom) {
  const pid_t watcher = fork();
  if (watcher != 0) return watcher > 0;
  // The shim's lock and pipes must end with the shim.
  dup2(file, 0);
  close_range(1, ~0U, 0);
  for (long long end; (end = FenceEnd(0)) > NowMs();) {
    // The agent shortens the time when it finds another holder, as after a pause of this box that its clock did not count.
    if (end > NowMs() + 500) end = NowMs() + 500;
    const struct timespec until = {end / 1000, end % 1000 * 1000000};
    clock_nanosleep(CLOCK_BOOTTIME, TIMER_ABSTIME, &until, NULL);
  }
  kill(whom, SIGKILL);
  kill(child, SIGKILL);
  _exit(0);
}
