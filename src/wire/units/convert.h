// Turns units of systemd and crontabs into a compose file of plain processes, for a person to go on with.
//
// Each setting is either taken over, or of no meaning here, or named in a comment beside its service.
//
// Pure functions: texts in, text out.
#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>

#include "base/result.h"

namespace hs {

// A unit, a drop-in, a crontab, or several units as `systemctl cat` prints them.
struct UnitText {
  std::string path;  // its name says what it is: shop.service, report.timer, /etc/cron.d/shop
  std::string text;

  std::string Name() const { return path == "-" ? "standard input" : path; }
};

struct ConvertOptions {
  std::string time_zone;  // of the box, by which its timers and crontabs run; empty: UTC
  // The directory of a user, which systemd and cron put into HOME; empty: not known.
  std::function<std::string(const std::string& user)> home_of;
  // A small file of the box, such as an EnvironmentFile; nothing: it cannot be read. Empty: no file is looked at.
  std::function<std::optional<std::string>(const std::string& path)> read = {};
  // Gets the reason when `config` would refuse the result. Empty: only the result names it.
  std::function<void(const std::string& warning)> warn = {};
};

// Fails where there is nothing to take over.
Result<std::string> ComposeOfUnits(std::span<const UnitText> units, const ConvertOptions& options);

}  // namespace hs
