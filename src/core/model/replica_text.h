// Names in texts of a service: in its command and its variables.
//
// Swarm's templates, {{.Node.Hostname}} and the like, become a replica's own names.
// What the compose file knows is filled in when it is read (wire/compose), and the rest where the replica starts.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace hs {

// By what stands between the braces: .Node.Hostname.
using TemplateValues = std::map<std::string, std::string, std::less<>>;

inline constexpr std::string_view kNodeHostname = ".Node.Hostname";
inline constexpr std::string_view kNodeId = ".Node.ID";
inline constexpr std::string_view kTaskName = ".Task.Name";
inline constexpr std::string_view kTaskId = ".Task.ID";
inline constexpr std::string_view kTaskSlot = ".Task.Slot";

// Whether a text names a host: `db` in `pg_isready -h db` and http://db:80/, but neither in db-admin nor in my.db.
bool MentionsName(std::string_view text, std::string_view name);

// Every other {{ }} stays as it is: it is for the program.
std::string FillTemplates(std::string_view text, const TemplateValues& values);

}  // namespace hs
