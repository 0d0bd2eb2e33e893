#include "api/stacks/maintenance_handlers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "api/body.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/stacks/numbered_sets.h"
#include "api/stacks/stack_history.h"
#include "core/model/notes.h"
#include "core/model/numbered.h"
#include "core/model/route_rules.h"

namespace hs {
namespace {

constexpr std::size_t kAllowedMax = 100;

// The routes of numbered replicas belong to their set.
const std::string& NameAtDoor(const DesiredService& service) {
  return IsNumberOfSet(service.spec) ? service.spec.set.name : service.spec.name;
}

TypedNote<Maintenance> NoteOfMaintenance(const DesiredService& service) {
  return MaintenanceNote(service.stack, NameAtDoor(service));
}

std::optional<Maintenance> MaintenanceOf(const NodeView& view, const DesiredService& service) {
  return TypedNote<Maintenance>::Read(DocumentAt(view, NoteOfMaintenance(service).Key()));
}

std::string MaintenanceSentence(const DesiredService& service, const Maintenance& maintenance) {
  const bool has_open_ports = !std::ranges::all_of(service.spec.ports, &PublishedPort::http);
  return fmt::format(
      "{0} is in maintenance, set by {1}: its routes answer 503{2}{3}; homeostat maintenance {0} --undo ends "
      "that",
      NameAtDoor(service), maintenance.person,
      maintenance.allowed.empty() ? "" : fmt::format(", except to {}", fmt::join(maintenance.allowed, ", ")),
      has_open_ports ? ", but its published TCP and UDP ports stay open" : "");
}

Result<std::vector<std::string>> AllowedInBody(const RouteCall& call) {
  const auto body = BodyObject(call, {"allow"});
  if (!body) return std::unexpected(body.error());
  std::vector<std::string> allowed;
  const json::value* list = body->if_contains("allow");
  if (list == nullptr) return allowed;
  if (!list->is_array() || list->get_array().size() > kAllowedMax)
    return BadInput(fmt::format("allow must be a list of at most {} addresses and networks", kAllowedMax));
  for (const json::value& entry : list->get_array()) {
    if (!entry.is_string() || !IsNetwork(allowed.emplace_back(entry.get_string())))
      return BadInput(
          fmt::format("{:.100} is neither an address nor a network like 10.0.0.0/8", json::serialize(entry)));
  }
  return allowed;
}

}  // namespace

ApiResult PutMaintenance(const RouteCall& call) {
  const std::string& name = call.path.at("service");
  const DesiredService* service = ServiceOrNumber(call.view, name);
  if (service == nullptr) return NoService(call.view, name);
  auto allowed = AllowedInBody(call);
  if (!allowed) return ErrorResponse(allowed.error());
  if (!service->spec.http && std::ranges::none_of(service->spec.ports, &PublishedPort::http))
    return ErrorResponse(409,
                         fmt::format("{0} has no route, so no door can answer for it. Give it x-http, or "
                                     "stop it with `homeostat stop {0}`",
                                     name));
  const Maintenance maintenance{PersonOf(call), *std::move(allowed)};
  WriteCommand command;
  command.documents.push_back(NoteOfMaintenance(*service).Write(maintenance));
  command.note = MaintenanceSentence(*service, maintenance);
  return command;
}

ApiResult DeleteMaintenance(const RouteCall& call) {
  const std::string& name = call.path.at("service");
  const DesiredService* service = ServiceOrNumber(call.view, name);
  if (service == nullptr) return NoService(call.view, name);
  if (!MaintenanceOf(call.view, *service))
    return ApiResponse{200,
                       json::serialize(json::object{{"note", SafeText(name + " is not in maintenance")}})};
  WriteCommand command;
  command.documents.push_back(NoteOfMaintenance(*service).Remove());
  command.note = fmt::format("the maintenance of {} has ended", NameAtDoor(*service));
  return command;
}

json::array MaintenanceJson(const NodeView& view) {
  json::array rows;
  std::set<std::string> told;
  for (const DesiredService& service : view.services) {
    const auto maintenance = MaintenanceOf(view, service);
    if (!maintenance || !told.insert(NameAtDoor(service)).second) continue;
    rows.push_back(json::object{{"stack", SafeText(service.stack)},
                                {"service", SafeText(NameAtDoor(service))},
                                {"allow", JsonTexts(maintenance->allowed)},
                                {"by", SafeText(maintenance->person)},
                                {"says", SafeText(MaintenanceSentence(service, *maintenance))}});
  }
  return rows;
}

void AddMaintenanceLine(const NodeView& view, const DesiredService& service,
                        std::vector<std::string>& lines) {
  const auto maintenance = MaintenanceOf(view, service);
  if (!maintenance) return;
  std::string line = MaintenanceSentence(service, *maintenance);
  if (std::ranges::count(lines, line) == 0) lines.push_back(std::move(line));
}

}  // namespace hs
