// Connects the floating addresses of this box (runtime/address) to the node.
#include <algorithm>
#include <filesystem>
#include <utility>

#include "core/intent/keys.h"
#include "core/model/shutdown_label.h"
#include "runtime/agent/agent_impl.h"
#include "runtime/agent/clock.h"
#include "runtime/agent/log.h"
#include "runtime/crypto/secret_box.h"

namespace hs {
namespace {

// A burst of news is looked at once. A step reads all members, so large clusters wait longer.
constexpr Duration kAddressNewsPause = 5ms;
constexpr Duration kAddressPausePerMember = 100us;
// Members refuse metadata with more than 64 labels, and the agent adds some of its own.
constexpr std::size_t kLabelsBesideAddressesMax = 56;

}  // namespace

// Before the node says its first word: that must claim what the last agent held.
void Agent::StartAddresses(const std::vector<Document>& documents) {
  AddressHost::Options options;
  options.self = identity_.node;
  options.name = options_.name;
  options.own = advertised_.ip;
  options.door = door_endpoint_;
  options.program = std::filesystem::absolute(options_.program_dir) / "homeostat";
  options.socket_path = directory_.PathOf("address.sock");
  options.start_patience = options_.tunables.start_patience;
  options.open = [this](const SecretDoc& secret) { return OpenSecret(SecretsOf(identity_), secret); };
  floating_.emplace(std::move(options), ReadClocks().mono);
  if (options_.labels.size() > kLabelsBesideAddressesMax) {
    Log("this box holds no floating addresses: it has more than {} labels", kLabelsBesideAddressesMax);
    return floating_->Close();
  }
  for (const Document& document : documents) floating_->Note(document);
  const auto find = [&](const std::string& key) {
    const auto found = std::ranges::find(documents, key, &Document::key);
    return found == documents.end() ? nullptr : &*found;
  };
  const MemberTable nobody;
  for (Decision& decision : floating_->Step(ReadClocks().mono, {.members = nobody, .find = find}))
    room_made_.push_back(std::move(decision));
}

// After each input of the node, since any of them may have changed a member or a document.
void Agent::ArmAddresses() {
  if (floating_->NextDeadline() == kNever) return;
  const auto members = static_cast<std::int64_t>(node_->Members().size());
  SetAddressTimer(ReadClocks().mono + kAddressNewsPause + members * kAddressPausePerMember);
}

void Agent::SetAddressTimer(Time due) {
  if (due >= floating_at_) return;
  floating_at_ = due;
  floating_timer_.expires_at(ToSteady(due));
  floating_timer_.async_wait([this](const boost::system::error_code& failure) {
    if (failure) return;
    floating_at_ = kNever;
    StepAddresses();
    SetAddressTimer(floating_->NextDeadline());
  });
}

void Agent::StepAddresses() {
  const Document* drain = node_->FindDocument(DrainKey(identity_.node));
  const AddressHost::Cluster cluster{
      .members = node_->Members(),
      .find = [this](const std::string& key) { return node_->FindDocument(key); },
      .greater_part = node_->InGreaterPart(),
      .leaving = (drain != nullptr && !drain->IsTombstone()) ||
                 IsShuttingDown(*node_->Members().at(identity_.node).meta),
      .has_services = door_has_services_,
      .door_fails = door_down_};
  const auto before = std::pair(floating_->label(), floating_->troubles());
  std::vector<Decision> decisions = floating_->Step(ReadClocks().mono, cluster);
  if (before != std::pair(floating_->label(), floating_->troubles())) TellBox();
  for (Decision& decision : decisions) Feed(Happened{std::move(decision)});
}

}  // namespace hs
