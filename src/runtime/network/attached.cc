#include "runtime/network/attached.h"

#include <fmt/format.h>

#include <charconv>
#include <sstream>

#include "runtime/os/files.h"
#include "runtime/process/replica_dir.h"

namespace hs {
namespace {

constexpr std::string_view kPortWord = "port=";
constexpr std::string_view kAsksWord = "asks=";
constexpr std::string_view kKeptWord = "kept=";

IpAddress AddressBehind(const std::string& word, std::string_view key) {
  return IpAddress::Parse(word.substr(key.size())).value_or(IpAddress{});
}

}  // namespace

std::string IdText(ReplicaId id) { return fmt::format("{:016x}", id.value); }

std::filesystem::path FolderOf(const std::filesystem::path& dir, ReplicaId id) {
  return dir / "replicas" / IdText(id);
}

Result<void> KeepAttached(const std::filesystem::path& dir, ReplicaId id, const Attached& attached) {
  std::string text = fmt::format("{} {} {}", attached.place, IdText(attached.host), attached.service);
  if (attached.resolver_port != kResolverPort)
    text += fmt::format(" {}{}", kPortWord, attached.resolver_port);
  if (!attached.asks.IsUnspecified()) text += fmt::format(" {}{}", kAsksWord, attached.asks.ToString());
  if (!attached.kept.IsUnspecified()) text += fmt::format(" {}{}", kKeptWord, attached.kept.ToString());
  if (attached.closed) text += " closed";
  if (attached.ipv6) text += " ipv6";
  for (const std::string& server : attached.dns) text += " " + server;
  return ReplaceFile(FolderOf(dir, id) / "attached", text + "\n", 0640);
}

std::map<ReplicaId, Attached> ReadAttached(const std::filesystem::path& dir) {
  std::map<ReplicaId, Attached> all;
  std::vector<std::filesystem::path> broken;
  std::error_code error;
  for (std::filesystem::directory_iterator it(dir / "replicas", error), end; !error && it != end;
       it.increment(error)) {
    const std::string name = it->path().filename();
    std::uint64_t id = 0;
    std::from_chars(name.data(), name.data() + name.size(), id, 16);
    std::istringstream words(ReadFile(it->path() / "attached").value_or(""));
    Attached one;
    std::string host;
    if (id == 0 || !(words >> one.place >> host >> one.service)) {
      broken.push_back(it->path());
      continue;
    }
    std::from_chars(host.data(), host.data() + host.size(), one.host.value, 16);
    for (std::string word; words >> word;) {
      if (word.starts_with(kPortWord)) {
        one.resolver_port = kResolverPortAside;
      } else if (word.starts_with(kAsksWord)) {
        one.asks = AddressBehind(word, kAsksWord);
      } else if (word.starts_with(kKeptWord)) {
        one.kept = AddressBehind(word, kKeptWord);
      } else if (word == "ipv6") {
        one.ipv6 = true;
      } else if (word == "closed") {
        one.closed = true;
      } else {
        one.dns.push_back(word);
      }
    }
    all.emplace(ReplicaId{id}, std::move(one));
  }
  for (const std::filesystem::path& path : broken) std::filesystem::remove_all(path, error);
  return all;
}

}  // namespace hs
