// Calls of etcd's JSON gateway over the unix sockets in DATA/etcd/, and the file there that names them.
//
// A member drops a request that it forwards to a lost leader, and says so only after 6 s. So a call that has no answer is sent
// again, to the next member, while the earlier ones stay open. Only requests that may arrive twice are sent this way.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "base/time.h"
#include "runtime/etcd/json.h"

namespace hs::etcd {

// Its value is the generation while that is open, and kGateClosed after. Every request of a client is conditional on it.
inline constexpr std::string_view kGateKey = "generation";
inline constexpr std::string_view kGateClosed = "closed";

inline std::string FolderIn(const std::string& data_directory) { return data_directory + "/etcd"; }

// The file `members`: the open generation, and the sockets of its voters, the nearest first.
struct Members {
  std::uint64_t generation = 0;  // 0: none
  std::vector<std::string> sockets;
};
inline constexpr const char* kMembersFile = "members";
std::string MembersText(const Members& members);
// A file that is missing or damaged has no generation.
Members ReadMembers(const std::string& folder);

struct Reply {
  std::string socket;  // that answered
  FlatJson json;
};
// The first answer with status 200. Else the last error at the deadline.
Result<Reply> Post(const std::string& folder, const std::vector<std::string>& sockets, std::string_view path,
                   std::string_view body, Duration timeout, Duration ask_again);
// The same, sent once: an error of the member ends the call.
Result<Reply> PostOnce(const std::string& folder, const std::string& socket, std::string_view path,
                       std::string_view body, Duration timeout);

// Parts of the body of /v3/kv/txn. Lists are separated by commas.
std::string ValueIs(std::string_view key, std::string_view value);
std::string RevisionIs(std::string_view key, std::int64_t revision);  // 0: it is absent
std::string ReadOf(std::string_view key);
std::string PutOf(std::string_view key, std::string_view value);
std::string DeleteOf(std::string_view key);
std::string Transaction(std::string_view conditions, std::string_view then, std::string_view otherwise);

}  // namespace hs::etcd
