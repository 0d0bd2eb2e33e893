// The settings of resolv.conf(5), read as glibc reads them. Pure.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace hs::dns {

// In a replica's resolv.conf this domain stands for the box's search list. A client appends it to relative names only.
inline constexpr std::string_view kBoxDomains = "search.homeostat.internal";
// Among the options that the agent writes for the resolver: no question of this replica leaves the box.
inline constexpr std::string_view kInternalOption = "internal";

// What one file says.
struct ResolvConf {
  std::vector<std::string> servers;
  std::optional<std::vector<std::string>> search;  // in lower case, without the root
  std::vector<std::string> options;
};
ResolvConf ParseResolvConf(std::string_view text);

// With what glibc assumes for a file without servers or search list, and without the servers that it ignores.
ResolvConf CompleteForBox(ResolvConf box, std::string_view hostname);

struct Settings {
  std::vector<std::string> servers;
  std::vector<std::string> search;
  int ndots = 1;                    // a name with fewer dots is searched before it is asked as it is
  std::chrono::seconds timeout{5};  // for one server
  int attempts = 2;                 // rounds over all servers
  bool rotate = false;
  bool use_tcp = false;
  bool no_tld_query = false;
};
// Servers, search list and each option of `own` replace those of `box`.
Settings Combine(const ResolvConf& box, const ResolvConf& own);

}  // namespace hs::dns
