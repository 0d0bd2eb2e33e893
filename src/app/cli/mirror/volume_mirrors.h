// `volume takeover`, and `volume move` of a mirrored volume. Both wait until the other box writes. They throw CliError.
#pragma once

#include <string>

#include "app/cli/context.h"

namespace hs {

// False: the volume is a plain one, and nothing was done.
bool MoveMirroredVolume(CliContext& context, const std::string& volume, const std::string& box, bool yes);

// `box`: empty for the one with the best copy. Says what may be lost and asks, unless `yes`.
void TakeOverVolume(CliContext& context, const std::string& volume, const std::string& box, bool yes);

}  // namespace hs
