// What is still on a drained box, and so whether it may be switched off: for `drain --wait`, `why`, `status` and the page.
//
// Off means that nothing stops by it and nothing is lost. So the box runs no replica and no task of a job, holds no object that
// others lack, has no volume that a service needs, and does not control the cluster. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/node/view.h"

namespace hs {

struct StillThere {
  std::string words;   // "web moves to another box"
  bool stays = false;  // until a person does something
};

// Of a drained box that is a member, what stays first. Nothing: it may be switched off.
std::vector<StillThere> StillOn(const NodeView& view, const Member& box);

// What follows the name of the box: "may be switched off", or "must stay on: " and why.
std::string OffText(const std::vector<StillThere>& left);

}  // namespace hs
