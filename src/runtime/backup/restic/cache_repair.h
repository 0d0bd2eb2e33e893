// Deletes the corrupt files of restic's cache. Version 0.14 fails on such a file at every call, and keeps it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <stop_token>

namespace hs {

enum class CachePart : std::uint8_t { kSnapshots, kAll };

// Returns the number of deleted files. Blocks while it reads that part of the cache.
std::size_t DeleteCorruptCacheFiles(const std::filesystem::path& cache, CachePart part,
                                    const std::stop_token& stop);

}  // namespace hs
