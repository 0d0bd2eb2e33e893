// Starting the command of a job for one task.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "app/task/task.h"

extern char** environ;
extern int work_fd;  // tree.c

enum { kEnvironmentMax = 512, kLineMax = 100 * 1024, kStack = 64 * 1024 };

static char program[PATH_MAX];
static char* environment[kEnvironmentMax + 8];
static size_t environment_size;  // without what differs by task
static char* shell_command[kEnvironmentMax];
static char stack[kStack] __attribute__((aligned(16)));  // of a child until it runs its program

static int IsProgram(const char* path) {
  struct stat info;
  return stat(path, &info) == 0 && S_ISREG(info.st_mode) && (info.st_mode & 0111) != 0;
}

// The files that came with the job lead the PATH.
static void UseBundle(void) {
  static char path[8192];
  static char bundle[PATH_MAX];
  if (access("../bundle", F_OK) != 0) return;
  const size_t size = strlen(settings.work) - strlen("/work");
  const char* slot = memrchr(settings.work, '/', size);
  snprintf(bundle, sizeof bundle, "%.*s/bundle", (int)(slot - settings.work), settings.work);
  const char* before = getenv("PATH");
  snprintf(path, sizeof path, "%s:%s", bundle, before != NULL ? before : "/usr/bin:/bin");
  setenv("PATH", path, 1);
  setenv("BUNDLE", bundle, 1);
}

static void FindProgram(void) {
  const char* name = settings.command[0];
  const char* bundle = getenv("BUNDLE");
  snprintf(program, sizeof program, "%s", name);
  if (strchr(name, '/') != NULL) {
    if (name[0] != '/' && bundle != NULL) snprintf(program, sizeof program, "%s/%s", bundle, name);
  } else {
    for (const char* at = getenv("PATH"); at != NULL && *at != '\0';) {
      const size_t size = strcspn(at, ":");
      char path[PATH_MAX];
      snprintf(path, sizeof path, "%.*s/%s", (int)size, at, name);
      if (IsProgram(path)) {
        snprintf(program, sizeof program, "%s", path);
        break;
      }
      at += size + (at[size] == ':');
    }
  }
}

// Shares the memory of this program: what it finds is found here.
static int FindInImage(void* unused) {
  (void)unused;
  if (EnterImage() == 0) FindProgram();
  _exit(0);
}

void FindCommand(void) {
  UseBundle();
  setenv("HOME", settings.work, 1);
  setenv("TMPDIR", settings.work, 1);
  if (image_fd < 0) {
    FindProgram();
  } else {
    const pid_t finder = clone(FindInImage, stack + sizeof stack, CLONE_VM | CLONE_VFORK | SIGCHLD, NULL);
    if (finder < 0) Die("clone");
    waitpid(finder, NULL, 0);
  }
  for (char** each = environ; *each != NULL && environment_size < kEnvironmentMax; ++each)
    environment[environment_size++] = *each;
  // A script without a first line that names its interpreter is the shell's.
  shell_command[0] = "/bin/sh";
  shell_command[1] = program;
  for (size_t i = 1; settings.command[i] != NULL && i + 2 < kEnvironmentMax; ++i)
    shell_command[i + 1] = settings.command[i];
}

// The end of a long name is kept, since it says of what kind the file is.
static const char* FileName(const char* name) {
  const char* slash = strrchr(name, '/');
  const char* file = slash != NULL ? slash + 1 : name;
  const size_t size = strlen(file);
  return size > 200 ? file + size - 200 : file;
}

int LinkInput(const struct Task* task, char* path, size_t size, int number) {
  const char* file = FileName(task->name);
  if (number >= 0) {
    snprintf(path, size, "in/%d-%s", number, file);
  } else {
    snprintf(path, size, "in/%s", *file != '\0' ? file : "input");
  }
  const int fd = open(task->path, O_RDONLY | O_CLOEXEC);
  struct stat info;
  if (fd < 0 || fstat(fd, &info) != 0) return -1;
  if ((info.st_mode & 0444) != 0444 && fchmod(fd, 0444) != 0) errno = 0;
  unlink(path);
  if (link(task->path, path) != 0 && symlink(task->path, path) != 0) {
    close(fd);
    return -1;
  }
  return fd;
}

void UnlinkInput(const char* path) {
  if (unlink(path) != 0) errno = 0;
}

struct Start {
  int in;
  int out;
  int err;
  volatile int error;
};

// Shares the memory of this program until the command runs: writes nothing but `error`.
static int Child(void* argument) {
  struct Start* start = argument;
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, NULL);
  setpgid(0, 0);
  if (dup2(start->in, 0) >= 0 && dup2(start->out, 1) >= 0 && dup2(start->err, 2) >= 0 &&
      (image_fd >= 0 ? EnterImage() : fchdir(work_fd)) == 0 &&
      // By themselves, without what the C library does for threads.
      (!settings.change_user || (syscall(SYS_setgroups, 0, NULL) == 0 &&
                                 syscall(SYS_setresgid, settings.gid, settings.gid, settings.gid) == 0 &&
                                 syscall(SYS_setresuid, settings.uid, settings.uid, settings.uid) == 0))) {
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    execve(program, settings.command, environment);
    if (errno == ENOEXEC) execve(shell_command[0], shell_command, environment);
  }
  start->error = errno;
  _exit(127);
}

static void SetEnvironment(const struct Task* task) {
  static char number[32];
  static char input[1024];
  static char name[8192];
  static char line[kLineMax];
  size_t at = environment_size;
  snprintf(number, sizeof number, "TASK=%u", task->number);
  environment[at++] = number;
  if (task->path[0] != '\0') {
    const char* file = FileName(task->name);
    snprintf(input, sizeof input, "INPUT=%s/%s", settings.inputs, *file != '\0' ? file : "input");
    snprintf(name, sizeof name, "INPUT_NAME=%s", task->name);
    environment[at++] = input;
    environment[at++] = name;
  } else if (task->name[0] != '\0' && task->text_size + 8 < sizeof line) {
    snprintf(line, sizeof line, "LINE=%s", task->text);
    environment[at++] = line;
  }
  environment[at] = NULL;
}

pid_t Launch(const struct Task* task, int in, int out, int err) {
  if (task != NULL) SetEnvironment(task);
  struct Start start = {.in = in, .out = out, .err = err};
  const pid_t child = clone(Child, stack + sizeof stack, CLONE_VM | CLONE_VFORK | SIGCHLD, &start);
  if (child < 0) return -errno;
  if (start.error == 0) return child;
  waitpid(child, NULL, 0);
  return -start.error;
}
