// What a person can do about a shortage, for `why`. Pure.
#pragma once

#include <string>
#include <vector>

#include "core/node/view.h"

namespace hs {

std::vector<std::string> ShortageAdvice(const NodeView& view, const DesiredService& service,
                                        const Shortage& shortage);

}  // namespace hs
