#include "runtime/door/door_files.h"

#include <algorithm>
#include <filesystem>

#include "runtime/door/admission.h"
#include "runtime/door/callers.h"
#include "runtime/door/header_limit.h"
#include "runtime/door/overflow.h"
#include "runtime/door/rules.h"
#include "runtime/door/sticky.h"
#include "runtime/door/versions.h"
#include "runtime/door/waiting.h"
#include "runtime/door/whole_hosts.h"
#include "runtime/os/files.h"

namespace hs {

std::map<std::string, Routes> DoorMapsOf(const DoorTable& table, const DoorSites& sites,
                                         const DoorConfig& config, bool secure_open) {
  std::map<std::string, Routes> maps{
      {RoutesPath(config), RoutesOf(table)},
      {WholeHostsPath(config, false), WholeHostsOf(table, false)},
      {WholeHostsPath(config, true), WholeHostsOf(table, true)},
      {RemovedPath(config), RemovedOf(table)},
      {BoxesPath(config), BoxesOf(table)},
      {AcmePath(config), AcmeOf(table, sites)},
      {SecurePath(config), SecureOf(table, secure_open ? sites : DoorSites{}, config)},
      {StickyPath(config), StickyServersOf(table, config)},
      {WaitsPath(config), WaitsOf(table)},
      {VersionsPath(config), VersionServersOf(table)},
      {HstsPath(config), HstsOf(table)}};
  maps.merge(CallerMapsOf(table, config));
  return maps;
}

Result<void> WriteDoorFiles(const DoorTable& table, const DoorSites& sites, const DoorConfig& config,
                            bool secure_open) {
  Result<void> written = WriteSites(config, sites);
  std::error_code exists;
  if (std::ranges::any_of(table.services, &DoorService::any_port))
    std::filesystem::create_directory(NamesFolderBeside(config), exists);
  for (const auto& [path, wanted] : DoorMapsOf(table, sites, config, secure_open)) {
    if (written) written = ReplaceFile(path, RenderRoutes(wanted));
  }
  if (written) written = ReplaceFile(RoomsPath(config), RenderRoutes(RoomsOf(table)));
  if (written) written = ReplaceFile(KindsPath(config), "");
  if (written) written = ReplaceFile(RefusalPath(config), RenderRefusal());
  if (written) written = ReplaceFile(UnreadAnswerPath(config), RenderUnreadAnswer(config));
  return written ? WriteRules(table, config) : written;
}

}  // namespace hs
