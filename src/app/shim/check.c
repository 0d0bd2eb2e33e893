#define _GNU_SOURCE
#include "check.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/wait.h>
#include <unistd.h>

static _Noreturn void CheckFailed(const char* at) {
  dprintf(2, "%s: %s\n", at, strerror(errno));
  _exit(126);
}

static _Noreturn void EndLike(int status) {
  if (WIFEXITED(status)) _exit(WEXITSTATUS(status));
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  prctl(PR_SET_DUMPABLE, 0);
  kill(getpid(), WTERMSIG(status));
  _exit(128 + WTERMSIG(status));
}

void SuperviseCheck(void (*kill_children)(void)) {
  sigset_t ends;
  sigemptyset(&ends);
  sigaddset(&ends, SIGCHLD);
  sigprocmask(SIG_BLOCK, &ends, NULL);
  const int signals = signalfd(-1, &ends, SFD_CLOEXEC | SFD_NONBLOCK);
  if (signals < 0) CheckFailed("signalfd");
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const pid_t check = fork();
  if (check < 0) CheckFailed("fork");
  if (check == 0) {
    setpgid(0, 0);
    sigprocmask(SIG_UNBLOCK, &ends, NULL);
    close(0);
    if (open("/dev/null", O_RDONLY) != 0) CheckFailed("/dev/null");
    return;
  }
  for (;;) {
    struct pollfd waits[2] = {{.fd = signals, .events = POLLIN}, {.fd = 0, .events = POLLIN}};
    if (poll(waits, 2, -1) < 0) continue;
    if (waits[1].revents != 0) {
      kill(-check, SIGKILL);
      kill_children();
      _exit(128 + SIGKILL);
    }
    struct signalfd_siginfo info;
    while (read(signals, &info, sizeof info) > 0) continue;
    int status;
    for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;) {
      if (ended != check) continue;
      // A daemon that it started has left the group, and stays: the service may use it.
      while (kill(-check, SIGKILL) == 0 && waitpid(-check, NULL, 0) > 0) continue;
      EndLike(status);
    }
  }
}
