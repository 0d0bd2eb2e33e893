// The loop of homeostat-mirror: one CopyDriver for each mirror of this box, and the connection of the agent.
//
// It may be killed at any time. Mounts and DRBD stay in the kernel, and the next program begins from them.
#pragma once

#include <string>

#include "core/mirror/copy.h"

namespace hs::mirror {

// `data_dir` is absolute and without links; `programs` is the folder of Homeostat's programs. Both return an exit code.

// Ends the process when the box has had no mirror for 10 s, when the program's file was replaced, or when it was told to end.
int Serve(const std::string& data_dir, const std::string& programs, const Settings& settings);
// Ends the program that serves, unmounts every copy and takes DRBD down.
int TakeAllDown(const std::string& data_dir, const std::string& programs);

}  // namespace hs::mirror
