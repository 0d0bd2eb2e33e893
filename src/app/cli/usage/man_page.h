// The manual page of the whole program in roff (man(7)), from the definition of its command line.
#pragma once

#include <string>

namespace CLI {
class App;
}

namespace hs {

std::string ManPage(const CLI::App& root, const std::string& version);

}  // namespace hs
