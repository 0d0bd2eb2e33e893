// The agent's word to the data program of its box, as bytes. Both are of one release: another format is refused.
#pragma once

#include "core/data/world.h"
#include "core/model/event.h"

namespace hs {

inline constexpr std::size_t kNewsBytesMax = 16384;  // of what EncodeNews makes

std::string EncodeWorld(const DataWorld& world);
Result<DataWorld> DecodeWorld(std::string_view bytes);

// What that program did by itself, for the agent to tell people. Too long texts are cut.
inline constexpr std::size_t kNewsMax = 4096;  // bytes
std::string EncodeNews(const Decision& news);
Result<Decision> DecodeNews(std::string_view bytes);

}  // namespace hs
