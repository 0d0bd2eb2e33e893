#include "wire/compose/unsynced_settings.h"

#include <algorithm>
#include <initializer_list>

namespace hs::compose {
namespace {

// In lower case, with _ for -, and without comments, quotes and the dashes of options.
std::vector<std::string> SettingWords(std::string_view text) {
  std::vector<std::string> words(1);
  bool comment = false;
  for (const char letter : text) {
    comment = letter != '\n' && (comment || letter == '#');
    if (comment || std::string_view(" \t\r\n=\"'").contains(letter)) {
      if (!words.back().empty()) words.emplace_back();
    } else if (letter != '-' || !words.back().empty()) {
      words.back() += letter == '-'                    ? '_'
                      : letter >= 'A' && letter <= 'Z' ? static_cast<char>(letter + 32)
                                                       : letter;
    }
  }
  return words;
}

// Empty: it is not set.
std::string SettingValue(const std::vector<std::string>& words,
                         std::initializer_list<std::string_view> names) {
  std::string value;
  for (std::size_t i = 0; i + 1 < words.size(); ++i) {
    if (std::ranges::find(names, words[i]) != names.end()) value = words[i + 1];
  }
  return value;
}

bool IsSwitchedOff(const std::string& value) {
  return value == "off" || value == "false" || value == "no" || value == "0";
}

bool IsRedis(std::string_view program) {
  program = program.substr(0, program.find('@'));
  program.remove_prefix(program.rfind('/') + 1);
  program = program.substr(0, program.find(':'));
  if (program.ends_with("-server")) program.remove_suffix(std::string_view("-server").size());
  return program == "redis" || program == "redis-stack" || program == "valkey" || program == "keydb";
}

}  // namespace

std::vector<std::string> UnsyncedSettings(std::string_view program, std::string_view settings) {
  const std::vector<std::string> words = SettingWords(settings);
  std::vector<std::string> found;
  if (IsRedis(program) &&
      (SettingValue(words, {"appendonly"}) != "yes" || SettingValue(words, {"appendfsync"}) != "always"))
    found.emplace_back("Redis syncs each write only with --appendonly yes --appendfsync always");
  if (IsSwitchedOff(SettingValue(words, {"fsync", "postgresql_fsync"})))
    found.emplace_back("with fsync off, PostgreSQL's files may also be damaged; set it to on");
  if (IsSwitchedOff(SettingValue(words, {"synchronous_commit", "postgresql_synchronous_commit_mode"})))
    found.emplace_back("with synchronous_commit off, PostgreSQL acknowledges before it syncs; set it to on");
  const std::string flush = SettingValue(words, {"innodb_flush_log_at_trx_commit"});
  if (flush == "0" || flush == "2")
    found.push_back("with innodb_flush_log_at_trx_commit " + flush +
                    ", commits are synced once a second; set it to 1");
  return found;
}

}  // namespace hs::compose
