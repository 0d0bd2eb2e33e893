// How people name a box for ssh, and which name an upgrade uses for a node.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::install {

// The label in which a node keeps the target that added it.
inline constexpr const char* kSshLabel = "ssh";

// The last words of an ssh command for [USER@]HOST[:PORT], also with ssh:// before it. An IPv6 address with a port has brackets.
// Refuses what ssh could take for an option or pass to a shell.
Result<std::vector<std::string>> SshWords(std::string_view target);

// The first that is not empty: what the person named, the node's label, its address (IP:PORT) with `user`.
std::string TargetOfNode(std::string_view named, std::string_view label, std::string_view address,
                         std::string_view user);

}  // namespace hs::install
