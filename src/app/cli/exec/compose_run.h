// `run web sh`, as users of Compose type it.
#pragma once

#include <string>
#include <vector>

namespace CLI {
class App;
}

namespace hs {

// Rewrites it to `run --rm --service web sh`: always with --rm, and on a terminal if there is such a service, for which it asks
// the cluster. Other words stay as they are. So a script keeps its batch job, and so does a command after --.
std::vector<std::string> MarkServiceOfRun(const CLI::App& app, std::vector<std::string> words);

}  // namespace hs
