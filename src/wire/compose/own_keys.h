// The keys that Homeostat adds to Compose, and where each belongs.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace hs::compose {

// Where a misspelling of the key is an error. It is one only where no released version accepted it.
enum class Misspelling : std::uint8_t { kWarned, kRefused, kRefusedInContainers };

struct OwnKeys {
  // The path of the mapping that takes the keys; empty: the top level. NAME is any name, and [] any entry.
  std::string_view place;
  std::string_view keys;  // separated by spaces
  Misspelling misspelling = Misspelling::kWarned;
};

std::span<const OwnKeys> OwnKeyTable();

// Returns words such as "under volumes.NAME", or an empty string for a key that is not in the table.
std::string PlacesOfOwnKey(std::string_view key);

// Returns the keys of the table that differ from `written` in case, by one letter, or by two swapped letters.
std::vector<std::string_view> OwnKeysNear(std::string_view written);

// Returns whether `written` is within one edit of a short key, or within two edits of a longer one.
bool IsMisspellingOf(std::string_view written, std::string_view key);

// Returns whether `written` is another form of the extension `key`, as x-copy is of x-copies. Released versions ignored those.
bool ResemblesOwnKey(std::string_view written, std::string_view key);

}  // namespace hs::compose
