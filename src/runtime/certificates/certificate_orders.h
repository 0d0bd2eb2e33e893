// Carries out the box's orders of certificates, and its checks of DNS providers (core/box/contract.h). Runs on the loop.
#pragma once

#include <boost/asio/io_context.hpp>
#include <functional>
#include <string>

#include "core/box/contract.h"

namespace hs {

class CertificateOrders {
 public:
  // `server`: URL of the authority's directory. The loop must not run after this is destroyed.
  CertificateOrders(boost::asio::io_context& loop, std::string directory, std::string server,
                    std::function<void(BoxInput)> answer);

  void Do(const RequestCertificate& request);
  void Do(const TryDnsProvider& trial);

 private:
  boost::asio::io_context& loop_;
  const std::string directory_;
  const std::string server_;
  const std::function<void(BoxInput)> answer_;
};

}  // namespace hs
