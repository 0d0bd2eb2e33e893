#include "app/install/add_box.h"

#include <fmt/format.h>

#include <optional>

#include "app/cli/words.h"
#include "base/encoding.h"

namespace hs::install {
namespace {

// A join token for one box. It is revoked after use, and expires where this program is killed first.
class OneToken {
 public:
  explicit OneToken(CliContext& context)
      : context_(context),
        made_(ParseBody(context.Call("POST", "/v1/tokens", R"({"use":"join","ttl_s":1800})"))) {}
  OneToken(const OneToken&) = delete;
  OneToken& operator=(const OneToken&) = delete;
  ~OneToken() {
    try {
      context_.Call("DELETE", "/v1/tokens/" + PercentEncoded(Word(made_, "id")), "");
    } catch (const CliError& error) {
      PrintError(fmt::format("homeostat: token {} was not revoked, and expires within 30 minutes: {}\n",
                             Word(made_, "id"), error.what()));
    }
  }
  std::string text() const { return Word(made_, "token"); }

 private:
  CliContext& context_;
  json::value made_;
};

}  // namespace

void TellLacks(const Outcome& outcome, const Answer& answer) {
  for (auto [lack, end] = answer.equal_range("lacks"); lack != end; ++lack) outcome.Tell(lack->second);
}

std::string AddBox(CliContext& context, const PackageFiles& files, Shell& shell, const Outcome& outcome,
                   const AddPlan& plan) {
  if (plan.package != nullptr) outcome.Tell("installing " + plan.package->version);
  std::optional<OneToken> token;
  if (plan.starts) token.emplace(context);
  Variables variables = files.VariablesOf(plan.package);
  variables["token"] = token ? token->text() : "";
  variables["settings"] = plan.settings;
  const Result<Answer> answer = shell.Attempt("add", variables, files.BytesOf(plan.package));
  if (!answer) throw CliError(LostContact(answer.error().message));
  TellLacks(outcome, *answer);
  const std::string node_id = ValueOf(*answer, "node");
  if (!answer->contains("error")) return node_id;
  // The cluster let the node in, and the box has erased it again.
  if (!node_id.empty())
    (void)context.Raw({.method = "DELETE", .target = "/v1/nodes/" + PercentEncoded(node_id) + "?force=1"});
  throw CliError(ValueOf(*answer, "error"));
}

}  // namespace hs::install
