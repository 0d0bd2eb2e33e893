#include "runtime/http/session_audit.h"

#include <unistd.h>

#include <algorithm>

#include "api/audit/request_entry.h"
#include "api/stacks/stack_history.h"
#include "core/audit/actions.h"
#include "core/intent/keys.h"
#include "core/model/notes.h"

namespace hs {
namespace {

constexpr Duration kAuditCopyWait = 500ms;

void NameRevokedToken(const WriteCommand& write, ApiBackend& backend, AuditEntry& entry) {
  for (const auto& [key, body] : write.documents) {
    if (!TypedNote<TokenName>::About(key)) continue;
    const NodeView view = backend.View();
    if (const auto token = TypedNote<TokenName>::Read(DocumentAt(view, key)))
      entry.subject = TokenInWords(*token);
  }
}

}  // namespace

Task<void> SessionAudit::Begin(const ApiRequest& request, const ApiResult& result) {
  entry_ = EntryOfRequest(request, result);
  if (!entry_) co_return;
  SetCaller(*entry_, request.who->name, peer_, static_cast<std::uint32_t>(::getpid()));
  const auto* write = std::get_if<WriteCommand>(&result);
  if (write != nullptr) NameRevokedToken(*write, backend_, *entry_);
  Record();
  // After these the connection may be closed at any moment, so nothing may delay their answer.
  const auto shuts_out = [](const auto& document) {
    const auto key = ParseKey(document.first);
    return key && (key->kind == KeyKind::kNode || key->kind == KeyKind::kToken);
  };
  if (write == nullptr || std::ranges::any_of(write->documents, shuts_out)) co_await AwaitCopy();
}

void SessionAudit::AddToSubject(const std::string& words) {
  if (!entry_) return;
  entry_->subject += " " + words;
  Record();
}

Task<void> SessionAudit::End(int status) {
  if (entry_ && entry_->outcome == AuditOutcome::kAccepted) {
    SetOutcome(*entry_, status);
    if (entry_->outcome != AuditOutcome::kAccepted) Record();
  }
  co_await AwaitCopy();
}

void SessionAudit::Reset() {
  entry_.reset();
  copied_.reset();
}

void SessionAudit::Record() {
  std::function<void()> copied;
  if (entry_->kind == AuditKind::kChange) copied = [set = copied_.emplace(executor_).Setter()] { set(true); };
  entry_->id = backend_.RecordAudit(*entry_, std::move(copied));
  entry_->amends = true;
}

Task<void> SessionAudit::AwaitCopy() {
  if (!copied_) co_return;
  (void)co_await copied_->Wait(kAuditCopyWait, {});
  copied_.reset();
}

}  // namespace hs
