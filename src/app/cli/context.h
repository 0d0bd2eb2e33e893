// What the verbs share: where the node is, how to ask it, how to fail.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/http/client.h"

namespace hs {

// Ends a verb: printed as one line on stderr, or not at all where it is empty.
struct CliError : std::runtime_error {
  using std::runtime_error::runtime_error;
  int exit_code = 1;
};

struct CliOptions {
  std::string addr;     // HOST:PORT or the path of a Unix socket
  std::string data;     // data directory of a node on this box
  std::string context;  // saved_contexts.h
  bool json = false;
  bool insecure = false;
};

using Environment = std::map<std::string, std::string>;
Environment ProcessEnvironment();

// --addr, then --data, then HOMEOSTAT_ADDR, then this box's own node; no context. For a host name it asks the network.
Result<HttpTarget> TargetOf(const CliOptions& options, const Environment& environment);
// /var/lib/homeostat for root, else ~/.local/share/homeostat.
std::string DefaultDataDir(const Environment& environment, bool is_root);

struct ServiceInStack {
  std::string service;
  std::string stack;
};

class CliContext {
 public:
  CliOptions options;
  std::vector<std::string> arguments;  // as typed
  int exit_code = 0;

  // Whether `value` was typed as that of this option, which the parser does not tell apart from a default or a plain word.
  bool WasGiven(std::string_view option, std::string_view value) const;

  // The body of a 200; anything else is thrown as CliError with the server's message.
  std::string Get(const std::string& target) { return Call("GET", target, ""); }
  // The same, asked again for `patience` while the node says that it cannot answer yet (503).
  std::string GetPatiently(const std::string& target, Duration patience);
  std::string Call(const std::string& method, const std::string& target, const std::string& body);
  // The service that people mean by this word, which may be STACK/SERVICE: as the node understands it.
  std::optional<ServiceInStack> FindService(const std::string& word);
  HttpReply Raw(HttpCall call);
  void Stream(const std::string& target, const std::function<bool(std::string_view)>& on_bytes);
  // A call that may go on both ways (HttpCall::talk).
  HttpReply Converse(const HttpCall& call, const std::function<bool(std::string_view)>& on_bytes);

  // The node that is asked. Of a context it is a box that has answered.
  HttpTarget Target(Duration connect_wait = 5s);
  // The box of a context is chosen anew for the next call. False: there is no context, so the node stays.
  bool ChooseAgain();
  // A flag, a variable or a context names the node.
  bool NamesNode() const;
  // Lists of services and replicas hold only those of this stack from now on.
  void ListOnly(std::string stack, std::set<std::string> services);

 private:
  void CheckContextIsMeant(const std::string& name, const Environment& environment) const;
  // `on_bytes` may be empty. With a context another box is asked where that cannot do anything twice.
  Result<HttpReply> Ask(const HttpCall& call, const std::function<bool(std::string_view)>& on_bytes);
  std::string OfListedStack(const std::string& target, std::string body) const;

  std::optional<HttpTarget> target_;
  std::string context_;  // its name, once a box of it was chosen
  std::string listed_stack_;
  std::set<std::string> listed_services_;
};

// {"error":{"message":...}} as its message; otherwise the status.
std::string ErrorText(const HttpReply& reply);

// Columns are as wide as their widest cell, two blanks apart; the last is not padded. Without rows: the
// header only.
std::string FormatTable(const std::vector<std::string>& header,
                        const std::vector<std::vector<std::string>>& rows);

}  // namespace hs
