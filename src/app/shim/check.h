// Runs a health check so that nothing of it outlives its time limit.
//
// This process stays the parent of the check and of every orphan that the check leaves. So it can end them all and collect
// them, which process 1 of a container often does not do. Its input is a pipe from the agent on which nothing comes. The
// pipe ends at the time limit, when the replica ends, and when the agent dies.
#pragma once

// Forks, and returns only in the child, which leads a process group and has /dev/null as input. The parent ends as the child
// does, after it has killed the child's group. When its input ends first, it calls `kill_children` and ends with 137.
void SuperviseCheck(void (*kill_children)(void));
