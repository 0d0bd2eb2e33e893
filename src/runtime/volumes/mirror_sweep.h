// Erases what is left over in a mounted mirror: the folders of removed volumes, and the drafts of other agents.
#pragma once

#include <filesystem>
#include <string>
#include <vector>

namespace hs {

// May block for as long as the mirror holds its writes. Each volume is renamed first, so that it is whole or gone.
void SweepMirror(const std::filesystem::path& mount, const std::vector<std::string>& removed);

}  // namespace hs
