// The shim as a descriptor that a container can run: a sealed copy in memory, so that no container can change the box's file.
#pragma once

#include <filesystem>

#include "runtime/os/fd.h"

namespace hs {

// None where the box does not run programs from memory (vm.memfd_noexec), or the file cannot be read.
Fd SealedCopyOf(const std::filesystem::path& program);

}  // namespace hs
