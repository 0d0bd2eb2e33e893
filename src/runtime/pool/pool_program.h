// Runs a pool's program, and the program that joins a machine. Both calls block.
//
// The program's text and the ssh key are files in memory: they are on no disk and in no command line. A call's process group is
// killed at its limit, at `stop`, and when this process dies.
#pragma once

#include <stop_token>
#include <string>

#include "core/model/pool_calls.h"

namespace hs {

// The exit code of `homeostat pool join` where no retry can help.
inline constexpr int kJoinRefusedExitCode = 3;

struct PoolCaller {
  std::string cluster;         // its id
  std::string homeostat = {};  // the path of the program
  std::string data_dir = {};   // of the node that lets machines in
};

PoolCalled RunPoolProgram(const PoolCaller& caller, const CallPool& call, std::stop_token stop = {});
MachineJoined RunPoolJoin(const PoolCaller& caller, const JoinMachine& join, std::stop_token stop);

}  // namespace hs
