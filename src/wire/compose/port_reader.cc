// `ports` in short and long form, and `expose`.
#include <fmt/core.h>

#include <algorithm>
#include <set>

#include "base/hash.h"
#include "base/text.h"
#include "wire/compose/draft.h"

namespace hs::compose {
namespace {

constexpr std::size_t kPortsMax = 1024;

// 80, or 90-92.
struct PortRange {
  std::uint16_t first = 0;
  std::uint16_t last = 0;
  int size() const { return last - first + 1; }
};

class PortReader {
 public:
  explicit PortReader(Draft& draft) : draft_(draft), reader_(draft.reader) {}

  void Ports(const Spot& spot) {
    for (const Spot& entry : reader_.List(spot)) {
      if (entry.node->kind == YamlNode::Kind::kMap) {
        Long(entry);
      } else {
        Short(entry);
      }
    }
    if (draft_.spec.ports.size() > kPortsMax)
      reader_.Problem(spot, fmt::format("has more than {} ports; with network_mode: host the service has all "
                                        "ports of its box",
                                        kPortsMax));
  }

  void Expose(const Spot& spot) {
    for (const Spot& entry : reader_.List(spot)) {
      const auto text = reader_.NonEmpty(entry);
      if (!text) continue;
      const auto range = Range(entry, std::string_view(*text).substr(0, text->find('/')));
      if (range && draft_.exposed == 0) draft_.exposed = range->first;
    }
  }

  // As in `ports`, for callers inside the cluster.
  void InnerPorts(const Spot& spot) {
    if (!draft_.container)
      return reader_.Problem(spot,
                             "applies only to a service with an image; a plain process listens on $PORT");
    std::vector<InnerPort>& ports = draft_.spec.inner_ports;
    for (const Spot& entry : reader_.List(spot)) {
      const auto text = reader_.NonEmpty(entry);
      if (!text) continue;
      const std::size_t colon = text->find(':');
      if (colon == std::string::npos) {
        reader_.Problem(entry,
                        "needs two ports, such as \"80:8080\": the port that other services call, then the "
                        "container's port");
        continue;
      }
      const auto port = Range(entry, std::string_view(*text).substr(0, colon));
      const auto target = Range(entry, std::string_view(*text).substr(colon + 1));
      if (!port || !target) continue;
      if (port->size() > 1 || target->size() > 1) {
        reader_.Problem(entry, "must map a single port to a single port");
      } else if (std::ranges::find(ports, port->first, &InnerPort::port) != ports.end()) {
        reader_.Problem(entry, fmt::format("port {} is listed twice", port->first));
      } else {
        ports.push_back({port->first, target->first});
      }
    }
    std::ranges::sort(ports);
  }

 private:
  std::optional<PortRange> Range(const Spot& spot, std::string_view text) {
    const auto number = [](std::string_view digits) {
      const bool good = !digits.empty() && digits.size() <= 5 &&
                        std::ranges::all_of(digits, [](char c) { return c >= '0' && c <= '9'; });
      const int value = good ? std::stoi(std::string(digits)) : 0;
      return static_cast<std::uint16_t>(value > 65535 ? 0 : value);
    };
    const std::size_t dash = text.find('-');
    const PortRange range{number(text.substr(0, dash)),
                          number(dash == std::string_view::npos ? text : text.substr(dash + 1))};
    if (range.first != 0 && range.first <= range.last) return range;
    reader_.Problem(
        spot, fmt::format("\"{}\": a port is a number from 1 to 65535, or a range such as 90-92", text));
    return std::nullopt;
  }

  bool Protocol(const Spot& spot, std::string_view written, PublishedPort& port) {
    std::string protocol = Lower(written);
    port.udp = protocol == "udp";
    if (port.udp && !draft_.container) {
      reader_.Problem(spot,
                      "udp is not supported for a plain process; its ports are published through the doors, "
                      "which forward only HTTP and TCP");
      return false;
    }
    if (port.udp || protocol == "tcp") return true;
    reader_.Problem(spot,
                    fmt::format("\"{}\" is not a supported protocol: use tcp or udp. With network_mode: "
                                "host the service has all ports of its box",
                                protocol));
    return false;
  }

  // Every address is what holds without one. So does nothing, as a variable may leave it.
  bool Address(const Spot& spot, std::string_view address, PublishedPort& port) {
    if (address.empty() && spot.node->text.starts_with('$'))
      reader_.Warn(spot,
                   "the address is empty, so the port is open on every address of the boxes. Set the "
                   "variable that supplies the address",
                   spot.path);
    if (address.empty() || address == "0.0.0.0" || address == "[::]" || address == "::") return true;
    if (!draft_.container) {
      reader_.Problem(
          spot,
          "a host address is not supported for a plain process; ports open on the address given to "
          "`up --door`");
      return false;
    }
    if (address.starts_with('[') && address.ends_with(']')) address = address.substr(1, address.size() - 2);
    const bool good = !address.empty() && std::ranges::all_of(address, [](char c) {
      return (c >= '0' && c <= '9') || (c >= 'a' && c <= 'f') || (c >= 'A' && c <= 'F') || c == '.' ||
             c == ':';
    });
    if (!good) {
      reader_.Problem(spot, fmt::format("\"{}\" is not an address of a box", address));
      return false;
    }
    port.address = address;
    return true;
  }

  // [[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]. A plain process listens on $PORT, so only the published number counts.
  void Short(const Spot& spot) {
    const auto text = reader_.NonEmpty(spot);
    if (!text) return;
    PublishedPort port;
    std::string_view rest = *text;
    if (const std::size_t slash = rest.find('/'); slash != std::string_view::npos) {
      if (!Protocol(spot, rest.substr(slash + 1), port)) return;
      rest = rest.substr(0, slash);
    }
    const std::size_t last = rest.rfind(':');
    const auto target = Range(spot, last == std::string_view::npos ? rest : rest.substr(last + 1));
    if (!target) return;
    if (last == std::string_view::npos) return Publish(spot, port, std::nullopt, *target);
    rest = rest.substr(0, last);
    const std::size_t colon = rest.rfind(':');
    if (colon != std::string_view::npos) {
      if (!Address(spot, rest.substr(0, colon), port)) return;
      rest = rest.substr(colon + 1);
      if (rest.empty()) return Publish(spot, port, std::nullopt, *target);
    }
    if (const auto published = Range(spot, rest)) Publish(spot, port, published, *target);
  }

  void Long(const Spot& spot) {
    PublishedPort port;
    bool good = true;
    std::optional<PortRange> target;
    std::optional<PortRange> published;
    const auto range = [&](const Spot& at, std::optional<PortRange>& out) {
      const auto text = reader_.Text(at);
      if (text && text->empty()) return;  // the same as not given
      if (text) out = Range(at, *text);
      good = good && out;
    };
    const auto word = [&](const Spot& at, auto take) {
      const auto text = reader_.NonEmpty(at);
      good = text && take(*text) && good;
    };
    const Reader::Handler handlers[] = {
        {"target", [&](const Spot& at) { range(at, target); }},
        {"published", [&](const Spot& at) { range(at, published); }},
        {"protocol",
         [&](const Spot& at) { word(at, [&](const auto& text) { return Protocol(at, text, port); }); }},
        {"host_ip",
         [&](const Spot& at) { word(at, [&](const auto& text) { return Address(at, text, port); }); }},
        {"name", [&](const Spot& at) { reader_.Text(at); }},
        {"x-proxy-protocol", [&](const Spot& at) { Set(reader_.Bool(at), port.header); }},
        {"mode",
         [&](const Spot& at) {
           word(at, [&](const auto& text) {
             port.on_host = text == "host" && draft_.container;
             if (text == "host" || text == "ingress") return true;
             reader_.Problem(at, fmt::format("\"{}\" is not a mode; use host or ingress", text));
             return false;
           });
         }},
        {"app_protocol",
         [&](const Spot& at) {
           word(at, [&](const auto& text) {
             port.http = text == "http";
             if (port.http || text == "tcp" || draft_.container) return true;
             reader_.Problem(at, fmt::format("\"{}\" is not supported; use http or tcp", text));
             return false;
           });
         }},
    };
    reader_.Keys(spot, handlers);
    if (!good) return;
    if (!target && !published) return reader_.Problem(spot, "needs a port number in `published` or `target`");
    if (!target && draft_.container)
      return reader_.Problem(spot, "needs `target`, the port in the container");
    Publish(spot, port, published, target ? *target : *published);
  }

  void Publish(const Spot& spot, const PublishedPort& like, std::optional<PortRange> published,
               PortRange target) {
    if (!published && draft_.container) {
      for (int i = 0; i < target.size(); ++i) {
        PublishedPort port = like;
        port.target = static_cast<std::uint16_t>(target.first + i);
        Add(spot, port);
      }
      return;
    }
    if (!published) published = target;
    // A range in front of one port: any of them will do.
    const bool any = published->size() > 1 && target.size() == 1;
    if (!any && published->size() != target.size())
      return reader_.Problem(
          spot,
          fmt::format("publishes {} ports for {} container ports: make both port ranges the same length",
                      published->size(), target.size()));
    for (int i = 0; i < (any ? 1 : target.size()); ++i) {
      PublishedPort port = like;
      port.port = static_cast<std::uint16_t>(published->first + i);
      if (draft_.container) port.target = static_cast<std::uint16_t>(target.first + i);
      Add(spot, port);
      if (draft_.spec.ports.size() > kPortsMax) return;
    }
  }

  void Add(const Spot& spot, const PublishedPort& port) {
    const auto same = [&](const PublishedPort& other) {
      return other.port == port.port && other.udp == port.udp && other.address == port.address &&
             (port.port != 0 || other.target == port.target);
    };
    const auto other = std::ranges::find_if(draft_.spec.ports, same);
    if (other == draft_.spec.ports.end()) {
      draft_.spec.ports.push_back(port);
      draft_.ports.emplace_back(port, spot);
    } else if (*other != port || !draft_.container) {
      reader_.Problem(spot, fmt::format("port {} is published twice", port.port));
    }
  }

  Draft& draft_;
  Reader& reader_;
};

// Below the ephemeral ports, and above those of replicas.
constexpr std::uint16_t kFreeFirst = 32000;
constexpr std::uint16_t kFreeCount = 768;

}  // namespace

void GivePorts(Reader& reader, const std::string& stack, std::vector<Draft>& drafts) {
  std::set<std::uint16_t> taken;
  for (const Draft& draft : drafts) {
    for (const PublishedPort& port : draft.spec.ports) taken.insert(port.port);
  }
  for (Draft& draft : drafts) {
    for (PublishedPort& port : draft.spec.ports) {
      if (port.port != 0) continue;
      const auto given = std::ranges::find(draft.ports, port, &std::pair<PublishedPort, Spot>::first);
      std::uint64_t draw = Hash64(fmt::format("{}/{}/{}/{}", stack, draft.name, port.target, port.udp));
      while (!taken.insert(static_cast<std::uint16_t>(kFreeFirst + draw % kFreeCount)).second) ++draw;
      port.port = static_cast<std::uint16_t>(kFreeFirst + draw % kFreeCount);
      if (given == draft.ports.end()) continue;
      given->first = port;
      reader.Warn(given->second, fmt::format("port {0} is published as {1}, since no published port is "
                                             "given; to keep the number, write \"{0}:{0}\"",
                                             port.target, port.port));
    }
  }
}

void WarnOfHiddenClients(Draft& draft) {
  for (const auto& [port, spot] : draft.ports) {
    const bool is_local = port.address.starts_with("127.") || port.address == "::1";
    if (port.udp || port.http || port.on_host || port.header || is_local) continue;
    const bool is_mail = port.port == 25;
    if (!is_mail && (draft.spec.http || (port.port != 80 && port.port != 443))) continue;
    draft.reader.WarnOfOne(
        spot,
        fmt::format("port {} hides the addresses of its clients, so {}. To pass them on, use {}{}"
                    "`x-proxy-protocol: true` on the port",
                    port.port,
                    is_mail ? "a mail server that trusts its own network relays for everybody"
                            : "the app sees its own box as the client",
                    is_mail ? "" : "a route (x-http), or ", draft.container ? "`mode: host` or " : ""),
        fmt::format("hidden clients {}", port.port), is_mail ? "hidden mail clients" : "hidden clients",
        fmt::format("port {}", port.port));
  }
}

KeyTable PortKeys(Draft& draft) {
  return {{"ports", [&draft](const Spot& at) { PortReader(draft).Ports(at); }},
          {"x-inner-ports", [&draft](const Spot& at) { PortReader(draft).InnerPorts(at); }},
          {"expose", [&draft](const Spot& at) { PortReader(draft).Expose(at); }}};
}

}  // namespace hs::compose
