// Which losses of one box each stack with x-survive would survive right now. Pure.
//
// It joins what is known of its mirrors (mirror_health.h) with what its other services would lose (box_loss.h).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/mirror/mirror_health.h"

namespace hs {

// The best first.
enum class Survives : std::uint8_t {
  kAny,        // the loss of any one box, by itself
  kByCommand,  // the same, but some need a person's command
  kSome,       // its mirrors do, and another part of it does not
  kUnknown,    // a box of a mirror is in another region
  kNone,       // a mirror does not survive the loss of its box
};
std::string_view ToString(Survives survives);  // any, by-command, some, unknown, none

struct StackSurvival {
  std::string stack;
  Survives survives = Survives::kAny;
  std::string says{};  // follows the stack's name: "survives the loss of any one box"
};

// Sorted by stack.
std::vector<StackSurvival> SurvivalOf(const NodeView& view, const std::vector<MirrorHealth>& mirrors,
                                      const EngineHealth& etcd);
// With mirrors and etcd as the view shows them. Cheap where no service has x-survive.
std::vector<StackSurvival> SurvivalOf(const NodeView& view);

}  // namespace hs
