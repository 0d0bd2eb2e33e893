// Applies a search list to a client's question, in the order of glibc's res_search(). Does no I/O of its own.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "runtime/network/resolver/message.h"
#include "runtime/network/resolver/settings.h"

namespace hs::dns {

struct Reply {
  Verdict verdict = Verdict::kUnusable;
  std::string message;
};
using AskServers = std::function<Reply(const std::string& message)>;

// What stands before ".DOMAIN". None: `name` is not below that domain.
std::optional<std::string> WithoutDomain(std::string_view name, std::string_view domain);

// The answer for the client. It is "no such name" only if the servers said so for every name that was tried.
// `client_searches`: its resolv.conf has a search list, so it asks again when a relative name is not found.
std::string Search(const std::string& message, const Question& question, const Settings& settings,
                   bool client_searches, const AskServers& ask);

}  // namespace hs::dns
