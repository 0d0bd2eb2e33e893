// What stands beside `services:` in a compose file: volumes, networks, configs, secrets. Internal to compose/.
#pragma once

#include "wire/compose/draft.h"

namespace hs::compose {

// `project.stack` is set; the rest of it is filled in here. Every stack has the network `default`.
void ReadVolumes(Reader& reader, const Spot& spot, Project& project);
void ReadNetworks(Reader& reader, const Spot& spot, Project& project);
void ReadFiles(Reader& reader, const Spot& spot, const std::string& stack,
               std::map<std::string, FileDeclaration>& files);

// Reads `x-copies` of a volume or of a mounted folder. The plan has no volume yet.
BackupPlan ReadCopies(Reader& reader, const Spot& spot);

}  // namespace hs::compose
