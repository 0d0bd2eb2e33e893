// Which services must be on one box, and on which: those that share a volume, or the network of one of them.
//
// Like people who share a table: whoever sits there first chooses it, and all who need something on it sit down there too.
//
// Also what else of a service the documents decide. While a volume is copied, its box holds it: a second document says so,
// named as the volume with a dot in front, and the services that mount it stand still.
//
// A path that the only replica of a service wrote binds it too (path_notes.h). AffinityGroup::volume may be such a path.
//
// A `global` service has a volume of its own on each box, and is bound to nobody by it. Pure functions.
#pragma once

#include <string>
#include <vector>

#include "core/intent/desired.h"

namespace hs {

// Which text its secrets have is part of the version: another one, and it starts again.
void MarkSecrets(const Documents& documents, ServiceSpec& spec, const RevisionId& revision = {});

// Names of the volumes that bind it.
std::vector<std::string> BindingVolumes(const ServiceSpec& spec);

// All that must be on one box with this volume, itself among them; sorted.
std::vector<std::string> VolumesBeside(const std::vector<DesiredService>& services,
                                       const std::string& volume);

// Null: there is none.
const VolumeDoc* FindVolume(const Documents& documents, const std::string& name);
// Whether the box that has the volume holds it. What another box says counts no more.
bool IsHeld(const Documents& documents, const std::string& volume);

// Sets `group` of each, and pins what has a box to it by a constraint. Nothing is wanted of one whose volume is held.
void BindServices(const Documents& documents, std::vector<DesiredService>& services);

}  // namespace hs
