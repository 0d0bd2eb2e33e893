#include "runtime/address/address_command.h"

#include <fmt/format.h>

#include <algorithm>
#include <stop_token>
#include <utility>
#include <vector>

#include "base/passwords.h"
#include "base/quote.h"
#include "core/address/address_election.h"
#include "runtime/os/run.h"

namespace hs {
namespace {

constexpr std::size_t kCommandErrorBytes = 200;

Result<void> OutcomeOfCommand(const std::vector<std::string>& words, const Result<ProgramEnd>& end) {
  if (!end) return Fail(Reaction::kRetryLater, "its command does not start: " + end.error().message);
  if (end->timed_out) {
    return Fail(Reaction::kRetryLater,
                fmt::format("its command was killed after {} s", kAddressCommandTimeout / 1s));
  }
  if (end->exit_code == 0) return {};
  std::string said = end->error;
  std::ranges::replace_if(
      said, [](unsigned char c) { return c < ' ' || c >= 0x7f; }, ' ');
  said.erase(said.find_last_not_of(' ') + 1);
  Passwords passwords;
  passwords.AddCommand(words);
  said = MarkQuote(passwords.HideInText(said));
  return Fail(Reaction::kRetryLater, fmt::format("its command ends with exit code {}{}{}", end->exit_code,
                                                 said.empty() ? "" : ": ", said));
}

}  // namespace

AddressCommand::AddressCommand(const std::string& command, const IpAddress& address, const std::string& box,
                               const IpAddress& box_address) {
  const bool is_program = command.find_first_of(" \t\n;&|<>") == std::string::npos;
  std::vector<std::string> words{"/bin/sh",          "-c", is_program ? command + " \"$@\"" : command, "sh",
                                 address.ToString(), box};
  RunOptions options;
  options.timeout = kAddressCommandTimeout;
  options.error_bytes_max = kCommandErrorBytes;
  options.out_bytes_max = 0;
  options.group = ProcessGroup::kSession;
  // The agent's own environment may hold a join token.
  options.environment = {"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root",
                         "HOMEOSTAT_ADDRESS=" + address.ToString(), "HOMEOSTAT_NODE=" + box,
                         "HOMEOSTAT_NODE_IP=" + box_address.ToString()};
  std::promise<Result<void>> end;
  end_ = end.get_future();
  thread_ = std::jthread([words = std::move(words), options = std::move(options),
                          end = std::move(end)](std::stop_token stop) mutable {
    options.stop = std::move(stop);
    end.set_value(OutcomeOfCommand(words, Run(words, options)));
  });
}

std::optional<Result<void>> AddressCommand::TakeEnd() {
  if (!end_.valid() || end_.wait_for(0s) != std::future_status::ready) return std::nullopt;
  return end_.get();
}

}  // namespace hs
