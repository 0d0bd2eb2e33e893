// What people ask of a mirrored volume: a move, a takeover, its removal, and whether a box with a copy may be switched off.
#pragma once

#include <string>
#include <vector>

#include "api/handlers.h"
#include "api/nodes/still_there.h"
#include "core/placement/mirror_boxes.h"

namespace hs {

// Which box writes it, and how far a move or a takeover has come. 404 for a plain volume.
ApiResult GetVolumeWriter(const RouteCall& call);
ApiResult PostVolumeMove(const RouteCall& call);
// Which box would take over, and what may be lost then.
ApiResult GetVolumeTakeover(const RouteCall& call);
ApiResult PostVolumeTakeover(const RouteCall& call);

bool IsVolumeMirrored(const NodeView& view, const std::string& volume);
// For `volume rm`. A box with a copy may still be there, also where the box that the volume's document names is gone.
bool HasLivingCopy(const NodeView& view, const std::string& volume);
// Takes the volume out of its order, or removes the order with its last volume. Nothing for a plain volume.
Result<void> RemoveFromMirror(const NodeView& view, const std::string& volume, WriteCommand& command);

// The copies that keep a drained box on.
void AddMirrorsThere(const NodeView& view, const Member& box, std::vector<StillThere>& left);
// As the writer would choose it; with a zero `writer` any box may be chosen.
SecondBox SecondBoxIn(const NodeView& view, NodeId writer,
                      const std::vector<const DesiredService*>& services);

}  // namespace hs
