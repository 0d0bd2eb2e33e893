// How many numbers each numbered service of a stack has (core/model/numbered.h). Pure functions.
#pragma once

#include <vector>

#include "core/model/notes.h"
#include "core/model/numbered.h"

namespace hs {

// The services that run for the stack: each numbered one is replaced by as many numbers as a scale command or its file asks
// for. A dependency on it becomes one on each number.
std::vector<ServiceSpec> WithNumbers(const Documents& documents, const StackSpec& stack);

}  // namespace hs
