// Lays one compose file over another, by the specification's rules. Internal to compose/.
//
// Mappings are joined key by key, lists one after the other, and of single values the upper one counts. Some keys have
// rules of their own: a command is replaced as a whole, variables are joined by name whatever their form, mounts by
// their place in the container. `!override` replaces, `!reset` removes.
#pragma once

#include <functional>
#include <string>

#include "wire/compose/yaml_tree.h"

namespace hs::compose {

// The text of a node with its variables filled in.
using FilledText = std::function<std::string(const YamlNode&)>;

YamlPtr MergeProjects(const YamlPtr& below, const YamlPtr& above, const FilledText& text);
YamlPtr MergeServices(const YamlPtr& below, const YamlPtr& above, const FilledText& text);

// Without what `!reset` removes, and without tags: they count for the file and the service where they are written.
YamlPtr WithoutTags(const YamlPtr& node);

// Of a service's list entries that mean the same thing, the last one stands in the place of the first.
YamlPtr WithoutRepeats(const YamlPtr& project, const FilledText& text);

}  // namespace hs::compose
