// The file that tells the shims of a fenced service until when its replicas may run on this box.
#pragma once

#include <filesystem>
#include <string>

namespace hs {

// It has 20 digits: milliseconds of CLOCK_BOOTTIME. It is rewritten in place, so a full disk does not end the replica.
inline std::filesystem::path FenceFile(const std::filesystem::path& data_directory,
                                       const std::string& service) {
  return data_directory / "fences" / service;
}

}  // namespace hs
