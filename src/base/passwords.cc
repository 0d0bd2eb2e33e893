#include "base/passwords.h"

#include <algorithm>
#include <cctype>
#include <cstdint>

#include "base/quote.h"
#include "base/text.h"

namespace hs {
namespace {

using namespace std::string_view_literals;
using Spans = std::vector<std::string_view>;  // within the text that was searched

// Shorter ones are also parts of other words.
constexpr std::size_t kFoundFrom = 6;

constexpr std::string_view kAnywhere[] = {"PASSW",      "PASSPHRASE",    "SECRET",    "TOKEN",
                                          "CREDENTIAL", "APIKEY",        "ACCESSKEY", "ACCOUNTKEY",
                                          "PRIVATEKEY", "ENCRYPTIONKEY", "MASTERKEY"};
constexpr std::string_view kSecretWords[] = {"PASS", "PWD",        "KEY",           "KEYS", "SALT", "PAT",
                                             "AUTH", "MASTERAUTH", "AUTHORIZATION", "PW",   "SIG"};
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
    return std::ranges::find(kSecretWords, word) != std::end(kSecretWords) ||
           (word.ends_with("PASS") && word != "COMPASS" && word != "BYPASS") ||
           std::ranges::any_of(kAnywhere,
                               [&](std::string_view part) { return word.find(part) != std::string::npos; });
  });
}

// Options that take a password only after the name of certain programs.
struct PasswordOption {
  std::string_view program;  // a part of its name
  std::string_view option;
  bool attached = false;  // -pWORD, and never -p WORD
};
constexpr PasswordOption kPasswordOptions[] = {{"redis-", "-a"},
                                               {"valkey-", "-a"},
                                               {"keydb-", "-a"},
                                               {"mysql", "-p", true},
                                               {"mariadb", "-p", true},
                                               {"mongo", "-p"},
                                               {"sshpass", "-p"},
                                               {"cqlsh", "-p"},
                                               {"cypher-shell", "-p"},
                                               {"rabbitmqadmin", "-p"},
                                               {"sqlcmd", "-P"},
                                               {"mosquitto_", "-P"},
                                               {"ldap", "-w"},
                                               {"curl", "-u"},
                                               {"curl", "--user"},
                                               {"curl", "-u", true},
                                               {"curl", "--user=", true},
                                               {"etcdctl", "--user"},
                                               {"etcdctl", "--user=", true},
                                               {"sqlcmd", "-P", true},
                                               {"redis-cli", "AUTH"},
                                               {"influx", "-t"}};
constexpr std::string_view kBeforePassword[] = {"requirepass", "masterauth", "Bearer"};
// Addresses in which a single word before the @ is no user's name.
constexpr std::string_view kTokenSchemes[] = {"http", "https", "redis", "rediss", "nats", "discord", "slack"};
// Addresses whose path is all that a sender needs.
constexpr std::string_view kHookParts[] = {"hook", "hc-ping.", "api.telegram.org", "ntfy.", "/api/push/"};

// A zero byte separates the words of a command.
constexpr std::string_view kWordEnds = " \t\r\n\"'`;&|\0"sv;

bool IsNameLetter(char c) { return std::isalnum(static_cast<unsigned char>(c)) != 0 || "_-."sv.contains(c); }

bool IsOrdinary(std::string_view value) { return std::ranges::count(kOrdinary, value) > 0; }

// $NAME, ${NAME} or $(command): the shell fills it in. The default in ${NAME:-WORD} may be a password.
bool IsShellReference(std::string_view value) {
  return (value.starts_with("${") && !value.contains(":-")) || value.starts_with("$(") ||
         (value.starts_with('$') &&
          value.find_first_not_of("$ABCDEFGHIJKLMNOPQRSTUVWXYZ_0123456789") == value.npos);
}

// The word, or the text in quotation marks, with which `rest` begins.
std::string_view LeadingValue(std::string_view rest) {
  rest = Trim(rest, " \t");
  if (rest.starts_with("\\\n")) rest = Trim(rest.substr(2), " \t");
  if (rest.starts_with("\\\"")) rest.remove_prefix(1);
  if (rest.empty() || !"\"'\0"sv.contains(rest[0])) return rest.substr(0, rest.find_first_of(kWordEnds));
  return rest.substr(1, std::min(rest.find(rest[0], 1), rest.find('\0', 1)) - 1);
}

bool HasTokenShape(std::string_view word) {
  return std::ranges::any_of(kValueStarts, [&](std::string_view start) { return word.starts_with(start); }) ||
         std::ranges::any_of(kValueParts, [&](std::string_view part) { return word.contains(part); });
}

// NAME=VALUE as in shells, queries and connection strings; NAME: VALUE as in headers and JSON; 'NAME', 'VALUE' as in PHP.
void FindAssigned(std::string_view text, Spans& found) {
  for (auto at = text.find_first_of("=:,"); at != text.npos; at = text.find_first_of("=:,", at + 1)) {
    if (text[at] == ',' && !text.substr(0, at).ends_with('\'')) continue;
    const std::string_view before = Trim(text.substr(0, at), "\"' \\]");
    std::size_t begin = before.size();
    while (begin > 0 && IsNameLetter(before[begin - 1])) --begin;
    std::string_view rest = text.substr(at + 1);
    if (rest.empty() || rest[0] == '\0' || !IsSecretName(before.substr(begin))) continue;
    const bool host_or_file = !" \"'\\"sv.contains(rest[0]) || (begin > 0 && before[begin - 1] == '/');
    const bool header = before.substr(begin).starts_with("X-") || before.substr(begin) == "Authorization";
    if (text[at] == ':' && host_or_file && !header) continue;
    for (const std::string_view scheme : {" Bearer", " Basic", " Token", "Bearer ", "Basic ", "> "}) {
      if (rest.starts_with(scheme)) rest.remove_prefix(scheme.size());
    }
    const bool whole_word = begin > 0 && before[begin - 1] == '\0' && before[begin] == '-';
    found.push_back(whole_word ? rest.substr(0, rest.find('\0')) : LeadingValue(rest));
  }
}

// Generated passwords often have a / ? or # that nobody has escaped. `url` begins behind its scheme.
std::string_view AuthorityOf(std::string_view url) {
  const std::string_view plain = url.substr(0, url.find_first_of("/?#"));
  if (plain.contains('@') || !plain.contains(':') || plain.starts_with('[') || !url.contains('@'))
    return plain;
  const std::string_view port = plain.substr(plain.rfind(':') + 1);
  if (ParseInteger<std::uint16_t>(port) || IsShellReference(port)) return plain;
  return url.substr(0, url.find_first_of("/?#", url.find('@')));
}

// scheme://user:PASSWORD@host, https://TOKEN@host, and the path of a webhook.
void FindInUrls(std::string_view text, Spans& found) {
  for (auto at = text.find("://"); at != text.npos; at = text.find("://", at + 1)) {
    std::string_view url = text.substr(at + 3);
    url = url.substr(0, url.find_first_of(" \t\r\n\"\0"sv));
    const std::string_view host = AuthorityOf(url);
    const bool token = std::ranges::any_of(
        kTokenSchemes, [&](std::string_view scheme) { return text.substr(0, at).ends_with(scheme); });
    if (const std::string_view login = host.substr(0, host.rfind('@'));
        login != host && (token || login.contains(':')))
      found.push_back(login.substr(login.find(':') + 1));  // npos + 1 is 0
    if (url != host &&
        std::ranges::any_of(kHookParts, [&](std::string_view part) { return url.contains(part); }))
      found.push_back(LeadingValue(url.substr(host.size() + 1)));
  }
}

// user:PASSWORD@tcp(host) of Go's driver for MySQL, and jdbc:oracle:thin:user/PASSWORD@host.
std::string_view PasswordOfDriver(std::string_view word) {
  const std::string_view login = word.substr(0, word.rfind('@'));
  const char separator = word.contains("jdbc:oracle:") ? '/' : ':';
  const bool known = separator == '/' || word.contains("@tcp(") || word.contains("@unix(") ||
                     (!word.contains("://") && (word.contains("@(") || word.contains("@/")));
  return known && login != word && login.contains(separator) ? login.substr(login.find(separator) + 1) : "";
}

void FindByWords(std::string_view text, Spans& found) {
  std::set<std::size_t> options;  // in kPasswordOptions, of the programs so far
  for (auto word = TakeWord(text, kWordEnds); !word.empty(); word = TakeWord(text, kWordEnds)) {
    found.push_back(HasTokenShape(word) ? word : PasswordOfDriver(word));
    bool announces = (word.starts_with('-') && !word.contains('=') && IsSecretName(word)) ||
                     std::ranges::count(kBeforePassword, word) > 0 ||
                     ((Upper(word) == "PASSWORD" || Upper(word) == "BY") && text.starts_with(" '"));
    if (const std::string_view name = word.substr(0, word.find('='));
        name.starts_with('-') && name.contains("hook")) {
      const std::string_view url = name == word ? LeadingValue(text) : word.substr(name.size() + 1);
      if (url.contains("://")) found.push_back(url);
    }
    for (std::size_t i = 0; i < std::size(kPasswordOptions); ++i) {
      const PasswordOption& known = kPasswordOptions[i];
      if (word.contains(known.program)) options.insert(i);
      if (!options.contains(i) || !word.starts_with(known.option)) continue;
      if (known.attached) found.push_back(word.substr(known.option.size()));
      announces |=
          word == known.option && (!known.attached || text.starts_with('"') || text.starts_with('\''));
    }
    if (announces && !LeadingValue(text).starts_with('-')) found.push_back(LeadingValue(text));
  }
}

Spans FindPasswords(std::string_view text) {
  Spans found;
  FindAssigned(text, found);
  FindInUrls(text, found);
  FindByWords(text, found);
  std::erase_if(found, [](std::string_view value) { return IsOrdinary(value) || IsShellReference(value); });
  return found;
}

// A short value counts only as a word of its own.
void FindKnown(std::string_view text, std::string_view value, Spans& found) {
  const auto is_letter = [&](std::size_t at) {
    return at < text.size() && std::isalnum(static_cast<unsigned char>(text[at])) != 0;
  };
  for (auto at = text.find(value); at != text.npos; at = text.find(value, at + value.size())) {
    if (value.size() >= kFoundFrom || ((at == 0 || !is_letter(at - 1)) && !is_letter(at + value.size())))
      found.push_back(text.substr(at, value.size()));
  }
}

// Spans may overlap.
std::string WithSpansHidden(std::string_view text, const Spans& spans) {
  std::vector<bool> hidden(text.size());
  for (const std::string_view span : spans)
    std::fill_n(hidden.begin() + (span.data() - text.data()), span.size(), true);
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (!hidden[i]) out += text[i];
    if (hidden[i] && (i == 0 || !hidden[i - 1])) out += kHidden;
  }
  return out;
}

// A zero byte before each word.
std::string CommandAsText(const std::vector<std::string>& command) {
  std::string text;
  for (const std::string& word : command) text += '\0' + word;
  return text;
}

}  // namespace

bool LooksSecret(std::string_view name, std::string_view value) {
  if (IsOrdinary(value)) return false;
  return IsSecretName(name) || HasTokenShape(value) || !FindPasswords(value).empty() ||
         (Upper(name).contains("HOOK") && value.contains("://"));
}

void Passwords::Add(std::string_view value) {
  for (std::string& line : SplitList(value, '\n')) {
    if (!IsOrdinary(line)) values_.insert(std::move(line));
  }
  for (const std::string_view part : FindPasswords(value)) values_.emplace(part);
}

void Passwords::AddVariable(std::string_view name, std::string_view value) {
  if (LooksSecret(name, value)) Add(value);
}

void Passwords::AddCommand(const std::vector<std::string>& command) {
  const std::string text = CommandAsText(command);
  for (const std::string_view part : FindPasswords(text)) Add(part);
}

void Passwords::HideInCommand(std::vector<std::string>& command) const {
  const std::string text = CommandAsText(command);
  const Spans guessed = FindPasswords(text);
  std::size_t begin = 1;
  for (std::string& word : command) {
    const std::string_view own = std::string_view(text).substr(begin, word.size());
    begin += word.size() + 1;
    Spans spans;
    for (const std::string_view span : guessed) {
      if (span.begin() >= own.begin() && span.end() <= own.end()) spans.push_back(span);
    }
    // Files that older versions printed have such a word hidden whole, and must match when they are deployed.
    Spans logins;
    FindInUrls(own, logins);
    if (HasTokenShape(own) || (!logins.empty() && own.contains('@') && !own.starts_with('-')))
      spans.push_back(own);
    if (const auto equals = own.find('='); own.starts_with('-') && equals != own.npos &&
                                           LooksSecret(own.substr(0, equals), own.substr(equals + 1)))
      spans.push_back(own.substr(equals + 1));
    for (const std::string& value : values_) {
      if (value.size() >= kFoundFrom) FindKnown(own, value, spans);
    }
    word = WithSpansHidden(own, spans);
  }
}

std::string Passwords::HideInText(std::string_view text) const {
  Spans spans = FindPasswords(text);
  for (const std::string_view value : values_) {
    FindKnown(text, value, spans);
    for (std::size_t size = kFoundFrom; size <= std::min(value.size(), text.size()); ++size) {
      if (value.ends_with(text.substr(0, size))) spans.push_back(text.substr(0, size));
    }
  }
  return WithSpansHidden(text, spans);
}

std::string Passwords::HideInQuotes(std::string_view sentence) const {
  std::string out;
  for (const SentencePart& part : SplitAtQuotes(sentence))
    out += part.quoted ? MarkQuote(HideInText(part.text)) : std::string(part.text);
  return out;
}

}  // namespace hs
