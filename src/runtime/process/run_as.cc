#include "runtime/process/run_as.h"

#include <fmt/format.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#include <string_view>
#include <vector>

#include "base/text.h"

namespace hs {

Result<RunAs> ResolveUser(const std::string& user) {
  RunAs run_as;
  if (user.empty()) return run_as;
  const std::size_t colon = user.find(':');
  const std::string name = user.substr(0, colon);
  unsigned number = 0;
  const bool numeric = ReadInteger(name, number);
  const passwd* entry = numeric ? getpwuid(number) : getpwnam(name.c_str());
  if (entry == nullptr && !numeric)
    return BadInput(fmt::format("user {}: there is no such user on this box", name));
  run_as.uid = numeric ? number : entry->pw_uid;
  run_as.gid = entry != nullptr ? entry->pw_gid : number;
  std::vector<gid_t> groups;
  if (entry != nullptr) {
    int count = 64;  // the shim takes no more
    groups.resize(64);
    if (getgrouplist(entry->pw_name, run_as.gid, groups.data(), &count) < 0) count = 64;
    groups.resize(static_cast<std::size_t>(count));
  }
  if (colon != std::string::npos) {
    const std::string group = user.substr(colon + 1);
    if (ReadInteger(group, number)) {
      run_as.gid = number;
    } else if (const struct group* found = getgrnam(group.c_str())) {
      run_as.gid = found->gr_gid;
    } else {
      return BadInput(fmt::format("group {}: there is no such group on this box", group));
    }
  }
  if (geteuid() != 0) {
    if (run_as.uid == geteuid()) return RunAs{};
    return BadInput(fmt::format("user {}: only an agent run by root can change the user", user));
  }
  run_as.words = fmt::format("{}:{}:{}", run_as.uid, run_as.gid, fmt::join(groups, ","));
  if (groups.empty()) run_as.words.pop_back();
  return run_as;
}

int SignalNumber(const std::string& name) {
  unsigned number = 0;
  if (ReadInteger(name, number))
    return number < static_cast<unsigned>(SIGRTMAX) ? static_cast<int>(number) : 0;
  const std::string bare = name.starts_with("SIG") ? name.substr(3) : name;
  constexpr std::string_view kRealTime = "RTMIN+";  // systemd as process 1 ends by SIGRTMIN+3
  if (bare.starts_with(kRealTime) && ReadInteger(bare.substr(kRealTime.size()), number))
    return number < static_cast<unsigned>(SIGRTMAX - SIGRTMIN) ? SIGRTMIN + static_cast<int>(number) : 0;
  for (int signal = 1; signal < SIGRTMIN; ++signal) {
    const char* abbreviation = sigabbrev_np(signal);
    if (abbreviation != nullptr && bare == abbreviation) return signal;
  }
  return 0;
}

}  // namespace hs
