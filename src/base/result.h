// Operating errors, classed by what the caller should do next.
#pragma once

#include <expected>
#include <string>
#include <utility>

#include "base/reason.h"

namespace hs {

enum class Reaction {
  kFixInput,    // the caller sent something wrong; saying it again will not help
  kRetryLater,  // a passing state: busy, not enough members, still starting
  kReconnect,   // the link or file is gone; open it afresh
  kRefuse,      // not allowed: no key, revoked, another cluster
};

struct [[nodiscard]] Error {
  Reaction reaction = Reaction::kFixInput;
  // For people: what is wrong, where, and what to do. No trailing full stop or newline.
  std::string message;
  ReasonCode code = ReasonCode::kNone;
};

template <typename T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> Fail(Reaction reaction, std::string message, ReasonCode code = {}) {
  return std::unexpected(Error{reaction, std::move(message), code});
}
inline std::unexpected<Error> BadInput(std::string message, ReasonCode code = {}) {
  return Fail(Reaction::kFixInput, std::move(message), code);
}

}  // namespace hs
