// What a container reads about names: /etc/hosts and /etc/resolv.conf. Pure text.
#pragma once

#include <string>
#include <vector>

#include "base/endpoint.h"
#include "core/model/container.h"
#include "runtime/network/resolver/settings.h"

namespace hs {

// Where a container's questions about names are answered, as nginx configurations name it.
inline constexpr const char* kResolverAddress = "127.0.0.11";

// `address`: none where the replica has no network. `names`: what else leads to it, but for those in extra_hosts.
// `gateway`: what `host-gateway` means there.
std::string RenderHosts(const IpAddress& address, const std::string& hostname,
                        const std::vector<std::string>& names, const ContainerSpec& spec,
                        const IpAddress& gateway);

// The service's `dns`, `dns_search` and `dns_opt`.
dns::ResolvConf DnsKeysOf(const ContainerSpec& spec);

// For a replica that asks the resolver at `server`. The box's search list is not copied: the resolver applies it.
std::string RenderResolvConf(const dns::ResolvConf& own, const dns::ResolvConf& box,
                             const std::string& server);

// What the resolver and the agent keep of `own`. Never empty.
std::string RenderDnsKeys(const dns::ResolvConf& own, bool internal);

// For a container in the box's network: the box's file, with what `own` replaces.
std::string RenderHostResolvConf(const dns::ResolvConf& own, const std::string& box_text);

}  // namespace hs
