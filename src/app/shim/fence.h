// Ends a replica with `x-singleton: fence` when its lease does. The agent keeps that time in a file: 20 digits, in milliseconds
// of CLOCK_BOOTTIME. A file that cannot be read means that the time has passed.
#pragma once

#include <sys/types.h>

// `file` is open for reading.
int FenceHolds(int file);

// Forks a process that does nothing but wait for that time, so that no slow disk under the shim's log delays it. It then kills
// `child` and `whom`, which may be a process group. Returns 0 when it could not be forked.
int WatchFence(int file, pid_t child, pid_t whom);
