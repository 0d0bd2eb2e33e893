// What homeostat-data and homeostat-task say to each other over two pipes. C and C++ both read this.
//
// An order or an answer is its struct, in the byte order of the box, and then its texts. `size` counts all of it; that
// of an order is a multiple of 4. Both ends are of the same release on the same box.
#pragma once

#include <stdint.h>

// Texts: path of the input, its name, and what stands for an input where there is no object. Each ends with a zero
// byte; empty: none. A name without a path says that the last text is a line, also an empty one.
struct TaskOrder {
  uint32_t size;
  uint32_t task;
  uint32_t timeout_ms;  // 0: none
  uint32_t path_size;   // without the zero bytes
  uint32_t name_size;
  uint32_t text_size;
};

enum TaskEnd {
  kTaskEnded = 0,      // by itself: `status` is that of waitpid
  kTaskNoCommand = 1,  // could not be started: `status` is an errno
  kTaskTimeout = 2,    // took longer than it may
  kTaskTooMuch = 3,    // its output was larger than it may be
  kTaskDiskFull = 4,   // the disk of this box was nearly full
  kTaskNotRun = 5,     // given back: it may run at once elsewhere, and that is no failure
  kTaskNoAnswer = 6,   // a command that takes tasks line by line ended before it answered: `status` as above
  kTaskExtraLine = 7,  // such a command printed a line that answers no task
};

// Texts: standard output, where it is small; the end of standard error.
struct TaskAnswer {
  uint32_t size;
  uint32_t task;
  uint32_t end;  // TaskEnd
  int32_t status;
  uint64_t started_ns;  // CLOCK_MONOTONIC: the command runs
  uint64_t ended_ns;
  uint64_t output_size;
  uint32_t output_here;  // bytes of it that follow; 0 with an output_size: it is in the file result.TASK
  uint32_t error_here;
};

enum {
  kTaskOutputHere = 32 * 1024,  // larger outputs stay in a file
  kTaskErrorHere = 4 * 1024,    // of standard error, the end is kept
};
