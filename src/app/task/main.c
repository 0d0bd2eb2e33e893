// homeostat-task: runs the tasks of one job, one after the other.
//
//   homeostat-task each|worker DIR SLOT UID:GID|- OUTPUT_MAX DISK_FLOOR IMAGE START COMMAND [ARG...]
//
// Like a fork server: it is small, and so a task costs little more than its own command. Orders come on standard
// input, answers go to standard output (runtime/jobs/task_frames.h). Answers wait up to 5 ms for further ones.
//
// A task runs as UID:GID ("-": as this program's user) in the empty directory DIR/SLOT/work. The object that it works
// on is its standard input and the file $INPUT. What it started ends with it. With `worker` the command starts once
// and takes tasks line by line (worker.c). With an IMAGE it sees the files of that and begins in START (image.c).
//
// Run by root, it shows DIR to tasks at /run/homeostat/job, in a mount namespace of its own: the way to DIR may be
// closed to them. It ends, with the task at hand, when its parent ends or sends SIGTERM.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "app/task/task.h"

enum { kOrdersMax = 256 * 1024, kAnswersMax = 128 * 1024, kKeptMs = 5, kLookMs = 100, kErrorsMax = 4 << 20 };

struct Settings settings;
int out_fd = -1;
int err_fd = -1;
static pid_t parent;

uint64_t NowNs(void) {
  struct timespec now;
  clock_gettime(CLOCK_MONOTONIC, &now);
  return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

void Die(const char* what) {
  dprintf(2, "homeostat-task: %s: %s\n", what, strerror(errno));
  exit(2);
}

void Quit(void) {
  EndTree();
  _exit(0);
}

// ------------------------------------------------------------------------------------------ orders and answers

static char orders[kOrdersMax];
static size_t orders_from;
static size_t orders_to;
static char answers[kAnswersMax];
static size_t answers_size;
static uint64_t flushed_ns;

static const struct TaskOrder* Complete(void) {
  const size_t there = orders_to - orders_from;
  const struct TaskOrder* order = (const struct TaskOrder*)(orders + orders_from);
  return there >= sizeof *order && there >= order->size ? order : NULL;
}

int ReadOrders(void) {
  memmove(orders, orders + orders_from, orders_to - orders_from);
  orders_to -= orders_from;
  orders_from = 0;
  const ssize_t got = read(0, orders + orders_to, sizeof orders - orders_to);
  if (got < 0 && errno != EINTR) Die("orders");
  if (got > 0) orders_to += (size_t)got;
  return got != 0;
}

int NextOrder(struct Task* task) {
  const struct TaskOrder* order = Complete();
  if (order == NULL) return 0;
  const char* texts = (const char*)(order + 1);
  *task = (struct Task){.number = order->task,
                        .timeout_ms = order->timeout_ms,
                        .path = texts,
                        .name = texts + order->path_size + 1,
                        .text = texts + order->path_size + order->name_size + 2,
                        .text_size = order->text_size};
  orders_from += order->size;
  return 1;
}

int HasUnsent(void) { return answers_size > 0; }

void Flush(void) {
  size_t sent = 0;
  while (sent < answers_size) {
    const ssize_t wrote = write(1, answers + sent, answers_size - sent);
    if (wrote < 0 && errno != EINTR) Quit();  // nobody wants them any more
    if (wrote > 0) sent += (size_t)wrote;
  }
  answers_size = 0;
  flushed_ns = NowNs();
}

void Answer(const struct TaskAnswer* answer, const char* output, const char* error) {
  struct TaskAnswer whole = *answer;
  whole.size = (uint32_t)(sizeof whole + whole.output_here + whole.error_here);
  if (answers_size + whole.size > sizeof answers) Flush();
  memcpy(answers + answers_size, &whole, sizeof whole);
  answers_size += sizeof whole;
  memcpy(answers + answers_size, output, whole.output_here);
  answers_size += whole.output_here;
  memcpy(answers + answers_size, error, whole.error_here);
  answers_size += whole.error_here;
  if (whole.ended_ns - flushed_ns > kKeptMs * 1000000ULL) Flush();
}

// ------------------------------------------------------------------------------------------------- its output

static int OpenOwned(const char* name, int flags) {
  const int fd = open(name, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | flags, 0600);
  if (fd < 0) Die(name);
  // A script may open /dev/stderr anew.
  if (settings.change_user && fchown(fd, settings.uid, settings.gid) != 0) Die(name);
  return fd;
}

void OpenOutput(void) {
  if (out_fd >= 0) close(out_fd);
  out_fd = OpenOwned("out", 0);
  if (err_fd < 0) err_fd = OpenOwned("err", O_APPEND);
}

size_t TailOfErrors(char* into) {
  struct stat info;
  if (fstat(err_fd, &info) != 0 || info.st_size == 0) return 0;
  const off_t from = info.st_size > kTaskErrorHere ? info.st_size - kTaskErrorHere : 0;
  const ssize_t got = pread(err_fd, into, kTaskErrorHere, from);
  if (ftruncate(err_fd, 0) != 0) Die("err");
  return got > 0 ? (size_t)got : 0;
}

enum TaskEnd CheckLimits(int output) {
  struct stat info;
  if (getppid() != parent) Quit();
  if (fstat(err_fd, &info) == 0 && info.st_size > kErrorsMax) {
    char tail[kTaskErrorHere];
    const size_t size = TailOfErrors(tail);
    if (write(err_fd, tail, size) < 0) return kTaskDiskFull;
  }
  if (fstat(output, &info) == 0 && (uint64_t)info.st_size > settings.output_max) return kTaskTooMuch;
  struct statvfs disk;
  if (fstatvfs(err_fd, &disk) == 0 && (uint64_t)disk.f_bavail * disk.f_frsize < settings.disk_floor)
    return kTaskDiskFull;
  return kTaskEnded;
}

// --------------------------------------------------------------------------------------------------- one task

// Waits until the child has ended. Answers of earlier tasks do not wait for it.
static enum TaskEnd Await(pid_t child, uint64_t deadline_ns, int* status) {
  sigset_t wanted;
  sigemptyset(&wanted);
  sigaddset(&wanted, SIGCHLD);
  sigaddset(&wanted, SIGTERM);
  for (;;) {
    const struct timespec span = {.tv_nsec = (HasUnsent() ? kKeptMs : kLookMs) * 1000000L};
    const int number = sigtimedwait(&wanted, NULL, &span);
    if (number == SIGTERM) Quit();
    int ended;
    for (pid_t pid; (pid = waitpid(-1, &ended, WNOHANG)) > 0;) {
      if (pid != child) continue;  // an orphan of the task's
      *status = ended;
      return kTaskEnded;
    }
    if (number > 0) continue;
    if (HasUnsent()) Flush();
    const enum TaskEnd limit = CheckLimits(out_fd);
    if (limit != kTaskEnded) return limit;
    if (deadline_ns != 0 && NowNs() > deadline_ns) return kTaskTimeout;
  }
}

static int InputOf(const struct Task* task, char* link, size_t size) {
  if (task->path[0] != '\0') return LinkInput(task, link, size, -1);
  if (task->name[0] == '\0') return open("/dev/null", O_RDONLY | O_CLOEXEC);
  const int fd = memfd_create("line", MFD_CLOEXEC);
  if (fd >= 0 &&
      (write(fd, task->text, task->text_size) < 0 || write(fd, "\n", 1) < 0 || lseek(fd, 0, SEEK_SET) < 0))
    Die("line");
  return fd;
}

static void RunOne(const struct Task* task) {
  static char output[kTaskOutputHere];
  static char errors[kTaskErrorHere];
  char link[PATH_MAX] = "";
  struct TaskAnswer answer = {.task = task->number};
  const int in = InputOf(task, link, sizeof link);
  const pid_t child = in < 0 ? -errno : Launch(task, in, out_fd, err_fd);
  answer.started_ns = NowNs();
  if (in >= 0) close(in);
  if (child < 0) {
    const int passing = child == -EAGAIN || child == -ENOMEM || child == -EMFILE || in < 0;
    answer.end = passing ? kTaskNotRun : kTaskNoCommand;
    answer.status = -child;
  } else {
    const uint64_t limit = (uint64_t)task->timeout_ms * 1000000;
    answer.end = Await(child, limit == 0 ? 0 : answer.started_ns + limit, &answer.status);
    // Whatever it left runs no longer; usually there is nothing.
    if (answer.end != kTaskEnded || waitpid(-1, NULL, WNOHANG) >= 0 || errno != ECHILD) EndTree();
  }
  answer.ended_ns = NowNs();
  if (link[0] != '\0') UnlinkInput(link);
  struct stat info;
  if (fstat(out_fd, &info) != 0) Die("out");
  answer.output_size = (uint64_t)info.st_size;
  if (answer.output_size > kTaskOutputHere) {
    char name[32];
    snprintf(name, sizeof name, "result.%u", task->number);
    if (rename("out", name) != 0) Die(name);
    OpenOutput();
  } else if (answer.output_size > 0) {
    const ssize_t got = pread(out_fd, output, sizeof output, 0);
    answer.output_here = got > 0 ? (uint32_t)got : 0;
    if (ftruncate(out_fd, 0) != 0) Die("out");
  }
  lseek(out_fd, 0, SEEK_SET);
  answer.error_here = (uint32_t)TailOfErrors(errors);
  Answer(&answer, output, errors);
  CleanWork();
}

// ------------------------------------------------------------------------------------------------------ start

// Where tasks find the job's directory.
static const char* Show(const char* dir) {
  static const char* const kPlace = "/run/homeostat/job";
  if (!settings.change_user) return dir;
  mkdir("/run/homeostat", 0755);
  mkdir(kPlace, 0755);
  if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0 ||
      mount(dir, kPlace, NULL, MS_BIND, NULL) != 0)
    return dir;
  return kPlace;
}

static void ReadUser(const char* words) {
  if (strcmp(words, "-") == 0) return;
  char* end;
  settings.change_user = 1;
  settings.uid = (uid_t)strtoul(words, &end, 10);
  settings.gid = (gid_t)strtoul(end + (*end == ':'), &end, 10);
  if (*end != '\0' || settings.uid == 0) {
    errno = EINVAL;
    Die("user");
  }
}

static void Limit(void) {
  // One that forks without end meets this limit; the number is for all tasks of a box together, since it is the user's.
  const rlim_t processes =
      (rlim_t)(512 + 64 * sysconf(_SC_NPROCESSORS_ONLN)) * (settings.change_user ? 1 : 8);
  setrlimit(RLIMIT_NPROC, &(struct rlimit){processes, processes});
  setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
  prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  // Where memory or CPU are short, tasks give way.
  const int oom = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
  if (oom >= 0 && write(oom, "900", 3) != 3) errno = 0;
  if (oom >= 0) close(oom);
  if (nice(10) < 0) errno = 0;
  // Between sessions the kernel divides by this number; tasks stay in the session of this program, if it has its own.
  const int group = getsid(0) == getpid() ? open("/proc/self/autogroup", O_WRONLY | O_CLOEXEC) : -1;
  if (group >= 0 && write(group, "10", 2) != 2) errno = 0;
  if (group >= 0) close(group);
}

int main(int argc, char** argv) {
  if (argc < 10) return 2;
  parent = getppid();
  prctl(PR_SET_PDEATHSIG, SIGTERM);
  close_range(3, ~0U, 0);
  umask(022);
  sigset_t blocked;
  sigemptyset(&blocked);
  sigaddset(&blocked, SIGCHLD);
  sigaddset(&blocked, SIGTERM);
  sigaddset(&blocked, SIGPIPE);
  sigprocmask(SIG_SETMASK, &blocked, NULL);
  settings.worker = strcmp(argv[1], "worker") == 0;
  ReadUser(argv[4]);
  settings.output_max = strtoull(argv[5], NULL, 10);
  settings.disk_floor = strtoull(argv[6], NULL, 10);
  settings.command = argv + 9;
  const char* seen = Show(argv[2]);
  snprintf(settings.work, sizeof settings.work, "%s/%s/work", seen, argv[3]);
  snprintf(settings.inputs, sizeof settings.inputs, "%s/%s/in", seen, argv[3]);
  if (chdir(argv[2]) != 0) Die(argv[2]);
  if ((mkdir(argv[3], 0755) != 0 && errno != EEXIST) || chdir(argv[3]) != 0) Die(argv[3]);
  if (mkdir("in", 0755) != 0 && errno != EEXIST) Die("in");
  Limit();
  OpenOutput();
  OpenWork();
  OpenImage(argv[7], argv[2], argv[8]);
  FindCommand();
  if (settings.worker) {
    RunWorker();
  } else {
    do {
      for (struct Task task; NextOrder(&task);) RunOne(&task);
      Flush();
    } while (ReadOrders());
  }
  Flush();
  Quit();
}
