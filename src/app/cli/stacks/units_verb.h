#pragma once

#include <CLI/App.hpp>

namespace hs {

void AddConvertVerb(CLI::App& app);

}  // namespace hs
