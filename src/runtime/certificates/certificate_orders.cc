#include "runtime/certificates/certificate_orders.h"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/detached.hpp>
#include <filesystem>
#include <utility>

#include "runtime/certificates/acme.h"

namespace hs {
namespace {

using OrderAnswer = std::function<void(BoxInput)>;

boost::asio::awaitable<void> RunOrder(AcmeOrder order, OrderAnswer answer) {
  CertificateIssued issued;
  issued.account_key = order.account_key;
  issued.host = order.host;
  issued.pem = co_await OrderCertificate(order);
  answer(std::move(issued));
}

boost::asio::awaitable<void> RunProviderCheck(AcmeOrder order, OrderAnswer answer) {
  DnsProviderTried tried;
  tried.provider = order.dns_provider;
  tried.failure = co_await CheckDnsProvider(order);
  answer(std::move(tried));
}

}  // namespace

CertificateOrders::CertificateOrders(boost::asio::io_context& loop, std::string directory, std::string server,
                                     std::function<void(BoxInput)> answer)
    : loop_(loop), directory_(std::move(directory)), server_(std::move(server)), answer_(std::move(answer)) {
  std::error_code ignored;
  std::filesystem::remove_all(directory_, ignored);  // orders of an agent that was killed
}

void CertificateOrders::Do(const RequestCertificate& request) {
  AcmeOrder order{directory_,          server_, request.account_key, request.host, request.dns_provider,
                  request.dns_settings};
  boost::asio::co_spawn(loop_, RunOrder(std::move(order), answer_), boost::asio::detached);
}

void CertificateOrders::Do(const TryDnsProvider& trial) {
  AcmeOrder order{directory_, server_, trial.account_key, trial.host, trial.provider};
  boost::asio::co_spawn(loop_, RunProviderCheck(std::move(order), answer_), boost::asio::detached);
}

}  // namespace hs
