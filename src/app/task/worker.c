// `worker`: the command starts once, takes a line for each task, and answers a line.
//
// A line names the input and its file, with a tab between them; where there is no object, it is the task's line or
// number. Lines go ahead of the answers, so that neither side waits for the other. When the command ends too early, the
// task at hand has failed, and those behind it have not run.
//
// A line too many would give each later answer to the wrong task. Two checks find it:
//  1. The answer to the last open task waits until the command has read that task and is quiet for kQuietMs.
//  2. A command that is new or slow gets the end of a line only after it has read the rest. A line that it prints
//     before that is no answer.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "app/task/task.h"

enum { kAheadMax = 1024, kTextMax = 64 * 1024, kQuietMs = 2 };

// Tasks that the command has been told and has not answered, oldest first.
struct Told {
  uint32_t number;
  uint32_t timeout_ms;
  int has_link;
  char link[300];
};
static struct Told told[kAheadMax];
static unsigned told_from;
static unsigned told_to;

static pid_t child;
static int to_child = -1;
static int from_child = -1;
static char lines[kTextMax];
static size_t lines_size;
static char answer_text[1 << 20];
static size_t answer_size;
static uint64_t since_ns;  // the task at hand runs
static int holding;        // the answer to the last open task waits (check 1)
static int wary;           // the command is new, or its last answer took longer than kQuietMs
static int probing;        // the end of the first line waits (check 2)
static size_t probe_size;  // bytes before that end which are not sent yet
static int extra_line;     // one came: all further tasks fail for it

static struct Told* First(void) { return &told[told_from % kAheadMax]; }

static void Finish(enum TaskEnd end, int status, const char* text, size_t size) {
  char errors[kTaskErrorHere];
  struct Told* first = First();
  struct TaskAnswer answer = {.task = first->number,
                              .end = end,
                              .status = status,
                              .started_ns = since_ns,
                              .ended_ns = NowNs(),
                              .output_size = size,
                              .output_here = (uint32_t)size};
  if (end != kTaskEnded || status != 0) answer.error_here = (uint32_t)TailOfErrors(errors);
  if (first->has_link) UnlinkInput(first->link);
  ++told_from;
  since_ns = answer.ended_ns;
  Answer(&answer, text, errors);
}

static void StartCommand(const struct Task* task) {
  int in[2];
  int out[2];
  if (pipe2(in, O_CLOEXEC) != 0 || pipe2(out, O_CLOEXEC) != 0) Die("pipe");
  child = Launch(task, in[0], out[1], err_fd);
  close(in[0]);
  close(out[1]);
  to_child = in[1];
  from_child = out[0];
  fcntl(to_child, F_SETFL, O_NONBLOCK);
  fcntl(from_child, F_SETFL, O_NONBLOCK);
  since_ns = NowNs();
  wary = 1;
}

static void StopCommand(void) {
  close(to_child);
  close(from_child);
  to_child = from_child = -1;
  lines_size = answer_size = 0;
  holding = probing = 0;
  EndTree();
  child = 0;
  CleanWork();
}

// The task at hand ends so; what was told behind it has not run.
static void Fail(enum TaskEnd end, int status) {
  StopCommand();
  if (told_from != told_to) Finish(end, status, "", 0);
  while (told_from != told_to) Finish(kTaskNotRun, 0, "", 0);
}

static void Tell(const struct Task* task) {
  static const struct Task kNoTask = {.path = "", .name = "", .text = ""};
  struct Told* next = &told[told_to % kAheadMax];
  next->number = task->number;
  next->timeout_ms = task->timeout_ms;
  next->has_link = task->path[0] != '\0';
  ++told_to;
  if (extra_line) return Fail(kTaskExtraLine, 0);
  if (child == 0) StartCommand(&kNoTask);
  if (child < 0) return Fail(kTaskNoCommand, -child);
  if (told_from + 1 == told_to) since_ns = NowNs();
  char* at = lines + lines_size;
  const size_t room = sizeof lines - lines_size;
  int size;
  if (next->has_link) {
    const int fd = LinkInput(task, next->link, sizeof next->link, (int)(told_to % kAheadMax));
    if (fd >= 0) close(fd);
    size = snprintf(at, room, "%s\t%s/%s\n", task->name, settings.inputs, next->link + strlen("in/"));
  } else if (task->name[0] != '\0') {
    size = snprintf(at, room, "%s\n", task->text);
  } else {
    size = snprintf(at, room, "%u\n", task->number);
  }
  lines_size += (size_t)size < room ? (size_t)size : room - 1;
  if (told_from + 1 == told_to && wary && lines_size > 1) {
    probing = 1;
    probe_size = lines_size - 1;
  }
}

// It has closed its output and usually ends at once. One that does not is killed.
static int EndOfCommand(void) {
  int status = 0;
  for (int round = 0; round < 50; ++round) {
    if (waitpid(child, &status, WNOHANG) != 0) return status;
    poll(NULL, 0, 2);
  }
  kill(child, SIGKILL);
  waitpid(child, &status, 0);
  return status;
}

// Each whole line answers the task at hand. `hold_last`: that of the last open task waits.
static void TakeAnswers(int hold_last) {
  const unsigned asked = probing ? 0 : told_to - told_from;
  unsigned heard = 0;
  for (size_t at = 0; at < answer_size; ++at) heard += answer_text[at] == '\n';
  if (heard > asked) {
    extra_line = 1;
    return Fail(kTaskExtraLine, 0);
  }
  holding = hold_last && heard > 0 && heard == asked;
  size_t from = 0;
  for (unsigned left = heard - (unsigned)holding; left > 0; --left) {
    const char* end = memchr(answer_text + from, '\n', answer_size - from);
    const size_t size = (size_t)(end - answer_text) + 1 - from;
    if (size > kTaskOutputHere) return Fail(kTaskTooMuch, 0);
    Finish(kTaskEnded, 0, answer_text + from, size);
    from += size;
  }
  memmove(answer_text, answer_text + from, answer_size - from);
  answer_size -= from;
  if (answer_size > kTaskOutputHere) Fail(kTaskTooMuch, 0);  // a line without an end
}

static void Hear(void) {
  const ssize_t got = read(from_child, answer_text + answer_size, sizeof answer_text - answer_size);
  if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
  if (got <= 0) {
    TakeAnswers(0);
    if (child > 0) Fail(kTaskNoAnswer, EndOfCommand());
    return;
  }
  answer_size += (size_t)got;
  wary = NowNs() - since_ns > kQuietMs * 1000000ULL;
  TakeAnswers(1);
}

static size_t Sendable(void) { return probing ? probe_size : lines_size; }

static void Send(void) {
  const ssize_t wrote = write(to_child, lines, Sendable());
  if (wrote <= 0) return;  // should it be gone, its output says so
  lines_size -= (size_t)wrote;
  if (probing) probe_size -= (size_t)wrote;
  memmove(lines, lines + wrote, lines_size);
}

// Whether the command has read all that it may have by now.
static int HasRead(void) {
  int unread = 0;
  return Sendable() == 0 && (ioctl(to_child, FIONREAD, &unread) != 0 || unread == 0);
}

static void EndProbe(void) {
  Hear();  // what it printed before it read
  probing = 0;
}

static void CheckTime(void) {
  sigset_t waiting;
  if (sigpending(&waiting) == 0 && sigismember(&waiting, SIGTERM)) Quit();
  if (child <= 0 || told_from == told_to) return;
  const uint64_t limit = (uint64_t)First()->timeout_ms * 1000000;
  if (limit != 0 && NowNs() - since_ns > limit) return Fail(kTaskTimeout, 0);
  const enum TaskEnd end = CheckLimits(err_fd);
  if (end != kTaskEnded) Fail(end, 0);
}

static int HasRoom(void) { return told_to - told_from < kAheadMax && lines_size < sizeof lines / 2; }

void RunWorker(void) {
  for (int open = 1; open || told_from != told_to;) {
    struct Task task;
    while (HasRoom() && NextOrder(&task)) Tell(&task);
    if (holding && told_from + 1 != told_to) TakeAnswers(1);
    struct pollfd waits[3] = {{.fd = open && HasRoom() ? 0 : -1, .events = POLLIN},
                              {.fd = from_child, .events = POLLIN},
                              {.fd = Sendable() > 0 ? to_child : -1, .events = POLLOUT}};
    const int has_read = (holding || probing) && HasRead();
    if (probing && has_read) {
      EndProbe();
      continue;
    }
    const int ready = poll(waits, 3, probing ? 1 : holding || HasUnsent() ? kQuietMs : 100);
    if (ready <= 0) {
      if (holding && has_read) TakeAnswers(0);
      Flush();
      CheckTime();
      continue;
    }
    if (waits[2].revents != 0) Send();
    if (waits[1].revents != 0) Hear();
    if (waits[0].revents != 0) open = ReadOrders();
  }
  if (child > 0) StopCommand();
}
