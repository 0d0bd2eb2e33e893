// What the data programs of two boxes say to each other, as bytes. Each is the body of a POST to the path beside it.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/data/look.h"

namespace hs {

inline constexpr std::string_view kLookPath = "/node/look";    // which versions of these names do you have?
inline constexpr std::string_view kListPath = "/node/list";    // what do you have below this prefix?
inline constexpr std::string_view kStorePath = "/node/store";  // keep these small ones
inline constexpr std::string_view kFilePath =
    "/node/file";  // keep this large one: a StoreWord, then its bytes
inline constexpr std::string_view kReadPath = "/node/read";  // the bytes of this version
inline constexpr std::string_view kStoredPath =
    "/node/stored";  // these versions are in the store behind the cluster: know them, without their bytes
inline constexpr std::string_view kDropPath = "/node/drop";  // parts that belong to nothing any more

inline constexpr std::string_view kRoomPath =
    "/node/room";  // would you take so many bytes, as a decimal number? Why not, or nothing

// As names: an object's name and a token. The answer is empty unless another token has the lease.
inline constexpr std::string_view kLeasePath = "/node/lease";
inline constexpr std::string_view kReleasePath = "/node/release";

inline constexpr std::string_view kStoreStatePath = "/store/state";  // a StoreState
inline constexpr std::string_view kStoreTryPath =
    "/store/try";  // an address and, below it, keys: do they work?

// Names, in any order. Answer: for each a record, or nothing.
std::string EncodeNames(const std::vector<std::string>& names);
Result<std::vector<std::string>> DecodeNames(std::string_view bytes);

std::string EncodeRows(const std::vector<std::optional<LookRow>>& rows);
Result<std::vector<std::optional<LookRow>>> DecodeRows(std::string_view bytes);

std::string EncodeList(const ListWord& list);
Result<ListWord> DecodeList(std::string_view bytes);

// How far a box is with the store behind the cluster.
struct StoreState {
  std::uint64_t objects_left = 0;  // that it still has to bring there
  std::uint64_t bytes_left = 0;
  std::uint64_t back_left = 0;  // that still have to come back, after `data backing off`
  std::string error;            // of the last try
  std::uint64_t since_us = 0;   // when it began to fail
  friend bool operator==(const StoreState&, const StoreState&) = default;
};
std::string EncodeState(const StoreState& state);
Result<StoreState> DecodeState(std::string_view bytes);

// One object to keep. The answer is as for names: what replaces it, or nothing where it is kept.
struct StoreWord {
  ObjectRecord record;
  std::string bytes;
  bool only_if_absent = false;
};
std::string EncodeStores(const std::vector<StoreWord>& words);
Result<std::vector<StoreWord>> DecodeStores(std::string_view bytes);

}  // namespace hs
