#include "wire/compose/bus_reader.h"

namespace hs::compose {

void ReadBus(Reader& reader, const Spot& spot, ServiceSpec& spec) {
  if (spot.node->kind != YamlNode::Kind::kMap) {
    spec.bus = reader.Bool(spot).value_or(false);
    return;
  }
  spec.bus = true;
  const Reader::Handler handlers[] = {
      {"events", [&](const Spot& at) { spec.bus_events = reader.Bool(at).value_or(false); }},
  };
  reader.Keys(spot, handlers);
}

}  // namespace hs::compose
