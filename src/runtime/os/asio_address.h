// Our addresses for Asio.
#pragma once

#include <boost/asio/ip/tcp.hpp>

#include "base/endpoint.h"

namespace hs {

inline boost::asio::ip::tcp::endpoint ToAsio(const Endpoint& address) {
  const auto& b = address.ip.bytes;
  if (!address.ip.IsV4()) return {boost::asio::ip::address_v6(b), address.port};
  return {boost::asio::ip::address_v4({b[12], b[13], b[14], b[15]}), address.port};
}

}  // namespace hs
