#include "api/access/hidden.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <span>
#include <vector>

#include "core/model/architecture.h"
#include "core/volumes/mount_changes.h"

namespace hs {
namespace {

// Shorter ones are also parts of other words.
constexpr std::size_t kFoundFrom = 6;

constexpr std::string_view kAnywhere[] = {"PASSW", "PASSPHRASE", "SECRET", "TOKEN", "CREDENTIAL", "APIKEY"};
constexpr std::string_view kWords[] = {"PASS", "PWD", "KEY", "KEYS", "SALT", "PAT", "AUTH", "MASTERAUTH"};
// As the last word.
constexpr std::string_view kNoSecret[] = {"PUBLIC", "FILE",     "PATH", "DIR",     "TYPE",   "METHOD",
                                          "SCHEME", "PREFIX",   "URL",  "HOST",    "PORT",   "NAME",
                                          "USER",   "USERNAME", "ID",   "ENABLED", "LENGTH", "TTL"};
constexpr std::string_view kOrdinary[] = {"", "true", "false", "yes", "no", "on", "off", "0", "1"};
constexpr std::string_view kValueStarts[] = {"-----BEGIN ", "AKIA",     "ghp_",       "gho_",  "ghs_",
                                             "github_pat_", "glpat-",   "xoxb-",      "xoxp-", "sk-",
                                             "sk_live_",    "rk_live_", "eyJhbGciOi", "hs1."};
constexpr std::string_view kValueParts[] = {"$apr1$", "$2a$", "$2b$", "$2y$", "$6$"};

// MYSQL_ROOT_PASSWORD, app.db-pass: MYSQL, ROOT, PASSWORD; APP, DB, PASS.
std::vector<std::string> WordsOfName(std::string_view name) {
  std::vector<std::string> words(1);
  for (const char c : name) {
    if (std::isalnum(static_cast<unsigned char>(c)) == 0) {
      if (!words.back().empty()) words.emplace_back();
    } else {
      words.back() += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
    }
  }
  if (words.back().empty() && words.size() > 1) words.pop_back();
  return words;
}

bool IsSecretName(std::string_view name) {
  const std::vector<std::string> words = WordsOfName(name);
  if (std::ranges::find(kNoSecret, words.back()) != std::end(kNoSecret)) return false;
  if (std::ranges::find(words, "PUBLIC") != words.end() && words.back() == "KEY") return false;
  return std::ranges::any_of(words, [](const std::string& word) {
    return std::ranges::find(kWords, word) != std::end(kWords) ||
           (word.ends_with("PASS") && word != "COMPASS" && word != "BYPASS") ||
           std::ranges::any_of(kAnywhere,
                               [&](std::string_view part) { return word.find(part) != std::string::npos; });
  });
}

// scheme://user:password@host
bool HasLogIn(std::string_view value) {
  const auto scheme = value.find("://");
  if (scheme == std::string_view::npos) return false;
  const std::string_view rest = value.substr(scheme + 3);
  const std::string_view host = rest.substr(0, rest.find_first_of("/?# "));
  const auto at = host.rfind('@');
  const auto colon = host.find(':');
  return at != std::string_view::npos && colon < at && colon + 1 < at;
}

bool IsSecretValue(std::string_view value) {
  const auto starts = [&](std::string_view start) { return value.starts_with(start); };
  const auto has = [&](std::string_view part) { return value.find(part) != std::string_view::npos; };
  return HasLogIn(value) || std::ranges::any_of(kValueStarts, starts) ||
         std::ranges::any_of(kValueParts, has);
}

// --requirepass WORD, --password=WORD, and words in which a hidden value stands.
void HideInCommand(const std::vector<std::string>& values, std::vector<std::string>& command) {
  bool next = false;
  for (std::string& word : command) {
    const bool option = word.starts_with('-');
    const auto equals = option ? word.find('=') : std::string::npos;
    if (equals != std::string::npos && LooksSecret(word.substr(0, equals), word.substr(equals + 1))) {
      word = word.substr(0, equals + 1) + std::string(kHidden);
    } else if ((next && !option && LooksSecret("password", word)) || IsSecretValue(word)) {
      word = kHidden;
    }
    next = option && equals == std::string::npos && IsSecretName(word);
    for (const std::string& value : values) {
      for (auto at = word.find(value); at != std::string::npos; at = word.find(value, at + kHidden.size()))
        word.replace(at, value.size(), kHidden);
    }
  }
}

Result<void> RestoreCommand(const ServiceSpec& service, const std::vector<std::string>& present,
                            const std::vector<std::string>& hidden, std::vector<std::string>& asked) {
  for (std::size_t i = 0; i < asked.size(); ++i) {
    if (asked[i].find(kHidden) == std::string::npos) continue;
    if (i >= hidden.size() || hidden[i] != asked[i])
      return BadInput(fmt::format(
          "{}: its command has the placeholder {} where no password was hidden: write the real value",
          service.name, kHidden));
    asked[i] = present[i];
  }
  return {};
}

BackupPlan CopyOf(const ServiceSpec& spec, const std::string& volume) {
  const auto found = std::ranges::find(spec.copies, volume, &BackupPlan::volume);
  return found == spec.copies.end() ? BackupPlan{} : *found;
}

// The hashes of those who may log in.
Result<void> RestoreUsers(const std::string& service, const ServiceSpec& present, RouteRule& asked) {
  const auto was = std::ranges::find(present.route_rules, asked.route, &RouteRule::route);
  for (std::string& user : asked.users) {
    const std::string start = user.substr(0, user.find(':') + 1);
    if (user != start + std::string(kHidden)) continue;
    const std::vector<std::string> none;
    const auto& users = was == present.route_rules.end() ? none : was->users;
    const auto known =
        std::ranges::find_if(users, [&](const std::string& each) { return each.starts_with(start); });
    if (known == users.end())
      return BadInput(
          fmt::format("{}: the hash of user {} is {}: give the hash itself", service, user, kHidden));
    user = *known;
  }
  return {};
}

using Variables = std::vector<std::pair<std::string, std::string>>;

// Adds the values that are long enough to be looked for in commands.
void HideVariables(Variables& environment, Hide hide, std::vector<std::string>& values) {
  for (auto& [name, value] : environment) {
    if (hide == Hide::kSecrets && !LooksSecret(name, value)) continue;
    if (value.size() >= kFoundFrom && value != kHidden) values.push_back(value);
    value = kHidden;
  }
}

Result<void> RestoreVariables(const ServiceSpec& asked, const Variables& present, Variables& environment) {
  for (auto& [name, value] : environment) {
    if (value != kHidden) continue;
    const auto known = std::ranges::find(present, name, &Variables::value_type::first);
    if (known == present.end())
      return BadInput(
          fmt::format("{}: the value of {} is {}: give the value itself", asked.name, name, kHidden));
    value = known->second;
  }
  return {};
}

Result<void> RestoreVariants(const ServiceSpec& present, const ServiceSpec& hidden, ServiceSpec& asked) {
  if (!asked.container) return {};
  for (ImageLayers& image : asked.container->layers) {
    const ServiceSpec was = AsVariant(present, image.architecture),
                      shown = AsVariant(hidden, image.architecture);
    if (auto done = RestoreVariables(asked, was.environment, image.environment); !done) return done;
    if (auto done = RestoreCommand(asked, was.command, shown.command, image.command); !done) return done;
  }
  return {};
}

Result<void> RestoreService(const ServiceSpec& present, ServiceSpec& asked) {
  if (auto done = RestoreVariables(asked, present.environment, asked.environment); !done) return done;
  ServiceSpec hidden = present;
  HideSecrets(hidden);
  if (auto done = RestoreVariants(present, hidden, asked); !done) return done;
  if (auto done = RestoreCommand(asked, present.command, hidden.command, asked.command); !done) return done;
  for (BackupPlan& copy : asked.copies) {
    const BackupPlan was = CopyOf(present, copy.volume), shown = CopyOf(hidden, copy.volume);
    if (auto done = RestoreCommand(asked, was.by, shown.by, copy.by); !done) return done;
    if (auto done = RestoreCommand(asked, was.back, shown.back, copy.back); !done) return done;
  }
  for (RouteRule& rule : asked.route_rules) {
    if (auto done = RestoreUsers(asked.name, present, rule); !done) return done;
  }
  return RestoreCommand(asked, present.health.command, hidden.health.command, asked.health.command);
}

}  // namespace

bool LooksSecret(std::string_view name, std::string_view value) {
  if (std::ranges::find(kOrdinary, value) != std::end(kOrdinary)) return false;
  return IsSecretName(name) || IsSecretValue(value);
}

void HideSecrets(ServiceSpec& spec, Hide hide) {
  std::vector<std::string> values;
  const std::span<ImageLayers> variants =
      spec.container ? std::span(spec.container->layers) : std::span<ImageLayers>();
  HideVariables(spec.environment, hide, values);
  for (ImageLayers& image : variants) HideVariables(image.environment, hide, values);
  // The longest first: one may be a part of another.
  std::ranges::sort(values, [](const std::string& a, const std::string& b) { return a.size() > b.size(); });
  HideInCommand(values, spec.command);
  for (ImageLayers& image : variants) HideInCommand(values, image.command);
  HideInCommand(values, spec.health.command);
  for (BackupPlan& copy : spec.copies) {
    HideInCommand(values, copy.by);
    HideInCommand(values, copy.back);
  }
  for (RouteRule& rule : spec.route_rules) {
    for (std::string& user : rule.users) user = user.substr(0, user.find(':') + 1) + std::string(kHidden);
  }
}

void HideSecrets(StackSpec& stack, Hide hide) {
  for (ServiceSpec& service : stack.services) HideSecrets(service, hide);
}

void HideSecretWords(std::vector<std::string>& command) { HideInCommand({}, command); }

Result<void> RestoreSecrets(const StackSpec& present, StackSpec& asked) {
  for (ServiceSpec& service : asked.services) {
    // A file calls it by its name in the stack, which need not be that in the cluster.
    const ServiceSpec* before = PresentService(present, service);
    if (auto done = RestoreService(before == nullptr ? ServiceSpec{} : *before, service); !done) return done;
  }
  return {};
}

}  // namespace hs
