// What earlier revisions hold on the disks, and their deletion (core/intent/old_revisions.h).
#pragma once

#include <string>

#include "api/routes.h"
#include "core/model/notes.h"

namespace hs {

ApiResult GetOldRevisions(const RouteCall& call);
ApiResult DeleteRevision(const RouteCall& call);

// For a message about a revision that is not there. Empty: it was not deleted for space.
std::string WhyRetired(const Documents& documents, const RevisionId& revision);

}  // namespace hs
