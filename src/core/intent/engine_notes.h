// The rosters of governed engines as notes (notes.h): one for each generation, so that a rival never overwrites another.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/model/document.h"
#include "core/model/engine.h"

namespace hs {

// The beginning of the keys of an engine's rosters, and the key of one.
std::string RosterKeys(Engine engine);
std::string RosterKey(Engine engine, std::uint64_t generation);

SecretDoc RosterNote(const Roster& roster);
// Notes for `rosters`, and tombstones for the generations in `forget`.
std::vector<std::pair<std::string, DocumentBody>> RosterWrites(Engine engine,
                                                               const std::vector<Roster>& rosters,
                                                               const std::vector<std::uint64_t>& forget);
// Nothing: it is another document, a tombstone, or malformed.
std::optional<Roster> ReadRoster(const Document& document);

}  // namespace hs
