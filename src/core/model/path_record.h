// The record that a service has written a path of a box (core/intent/path_notes.h keeps it).
#pragma once

#include <string>

#include "base/ids.h"

namespace hs {

struct PathRecord {
  std::string service;
  std::string path;  // DataPlace::Name()
  NodeId box;
  bool binds =
      false;  // it was the only replica, so no other box has that data. Else each replica has its own
  friend bool operator==(const PathRecord&, const PathRecord&) = default;
};

}  // namespace hs
