// Which DRBD resources of this kernel are Homeostat's, and how the kernel finds their handler.
//
// /run/homeostat-mirror has a file for each resource, which ends with the kernel's state at a reboot. DRBD calls one helper for
// all its resources. While any is ours, that is homeostat-fence, which passes the calls for others to the former helper.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace hs::mirror {

// One copy of a mirror.
struct Place {
  std::string data_dir;  // absolute, without links
  std::string id;

  std::string Folder() const;
  std::string File(std::string_view name) const;
  std::string Mount() const;
  // DRBD's name for it. It differs between data directories, which may share a kernel.
  std::string Resource() const;
};

struct Registration {
  Place place;
  int minor = 0;
};

Result<void> Register(const Registration& registration);
// Gives DRBD its former helper back after the last one.
void Unregister(const Place& place);
std::optional<Registration> FindRegistration(const std::string& resource);
std::vector<Registration> Registrations();

// Makes `program` DRBD's helper, if a resource is registered. Call it again now and then: a script may have set another.
Result<void> InstallHelper(const std::string& program);
std::string FormerHelper();

// While this is set, the handler refuses without asking etcd. A forced promotion overrides the refusal.
void SetForcing(const Place& place, bool forcing);
bool IsForcing(const Place& place);

}  // namespace hs::mirror
