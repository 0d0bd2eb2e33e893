// Where a mirror's record and a copy's state are kept: in etcd, and in a file beside the copy. Every call blocks.
#pragma once

#include <optional>
#include <string>

#include "core/mirror/contract.h"
#include "runtime/etcd/client.h"
#include "runtime/mirror/fence/resources.h"

namespace hs::mirror {

// Nothing: there is none, or it is damaged.
std::optional<LocalState> LoadState(const Place& place);
// It is on the disk when this returns. It needs no free room once it has succeeded.
Result<void> StoreState(const Place& place, const LocalState& state);

// Answers within 2 s.
Answer AskEtcd(EtcdClient& etcd, const std::string& id, const Call& call);

// A line in DATA/mirrors/log, with the time. Best effort.
void LogAbout(const Place& place, const std::string& text);

}  // namespace hs::mirror
