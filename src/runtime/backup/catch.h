// Takes the frames of a program or of a volume's copy, until it ends.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "runtime/http/backend.h"

namespace hs {

class CaughtOutput : public ByteSink {
 public:
  // To be called every few seconds: it ends what has said nothing for half an hour.
  virtual void EndIfSilent() = 0;
};

// What comes goes to `file` (a descriptor, which it closes); -1: nowhere, and nothing need come. `done` is called once,
// with why it failed; empty: it is whole. `watch` also gets each piece of the output.
std::shared_ptr<CaughtOutput> CatchOutput(int file, std::function<void(std::string error)> done,
                                          std::function<void(std::string_view)> watch = {});

}  // namespace hs
