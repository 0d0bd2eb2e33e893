// `homeostat --trial`: the program that the agent starts for one trial (core/volumes/trial.h).
//
// It reads a TrialOrder from its standard input, a file. Its child is process 1 of a new PID namespace, enters the sandbox, and
// runs the service there as the agent runs a replica. So all processes of a trial end with that child.
// The parent stays outside. It ends the child when the agent dies, the disk fills or the time is over, and removes the files.
//
// Exit code 0: the service became healthy on the copy, and the restore of a dump is proven.
// Else the standard output has the cause, and the standard error has the last lines of the service.
#pragma once

#include <string_view>

namespace hs {

inline constexpr std::string_view kTrialFlag = "--trial";

int RunTrialProgram();

}  // namespace hs
