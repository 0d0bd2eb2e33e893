#include "runtime/bus/bus_host.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/intent/bus_notes.h"
#include "core/node/bus_facts.h"
#include "runtime/crypto/primitives.h"

namespace hs {
namespace {

constexpr Duration kBusReadInterval = 1s;
constexpr Duration kSecretWait = 5s;  // for a secret that may be on its way, before another one is drawn
constexpr Duration kAdmitWait = 30s;
constexpr Duration kOutageWait = 10s;  // of a replica for a bus that was open
constexpr Duration kLoginWait = 2s;
constexpr Duration kLoginPause = 100ms;
constexpr Duration kLoginGood = 2s;
constexpr Duration kAskedPause = 2s;
constexpr int kFrontLooks = 500;  // of 20 ms

bool UsesBus(const StackSpec& revision) { return std::ranges::any_of(revision.services, &ServiceSpec::bus); }

}  // namespace

BusHost::BusHost(const std::string& data_dir, NodeId self, Hands hands)
    : data_dir_(data_dir),
      self_(self),
      hands_(std::move(hands)),
      shared_(std::make_shared<BusShared>(data_dir, self)) {}

std::unique_ptr<EngineDriver> BusHost::MakeDriver() const {
  return std::make_unique<NatsDriver>(data_dir_, self_, shared_);
}

const SecretDoc* BusHost::FindNote(const std::string& name) const {
  const Document* document = hands_.find(SecretKey(name));
  return document == nullptr ? nullptr : std::get_if<SecretDoc>(&document->body);
}

// In front, since the last document of a write gives its answer.
void BusHost::AddMissing(const std::string& stack, Writes& writes) const {
  for (const std::string& name : {BusSecretOf(stack), std::string(kBusSecret)}) {
    const std::string key = SecretKey(name);
    if (FindNote(name) != nullptr || std::ranges::count(writes, key, &Writes::value_type::first) > 0)
      continue;
    const std::string text = fmt::format("{:016} {}", hands_.wall(), Base64UrlOf(RandomBytes(32)));
    writes.emplace(writes.begin(), key, SecretDoc{name, text, {}});
  }
}

void BusHost::AddSecrets(Writes& writes) const {
  std::set<std::string> stacks;
  for (const auto& [key, body] : writes) {
    const auto* revision = std::get_if<StackSpec>(&body);
    if (revision != nullptr && UsesBus(*revision)) stacks.insert(revision->name);
  }
  for (const std::string& stack : stacks) AddMissing(stack, writes);
}

// A secret that is missing or cannot be opened stays as it was known.
void BusHost::ReadSettings(Time now, const NodeView& view, bool decides) {
  const auto text_of = [this](const std::string& name, const std::string& before) {
    const SecretDoc* note = FindNote(name);
    return note == nullptr ? before : hands_.open(*note).value_or(before);
  };
  BusSettings settings{text_of(kBusSecret, settings_.secret), BusStacksOf(view)};
  Writes missing;
  for (BusStack& stack : settings.stacks) {
    const auto before = std::ranges::find(settings_.stacks, stack.name, &BusStack::name);
    stack.secret = text_of(BusSecretOf(stack.name), before == settings_.stacks.end() ? "" : before->secret);
    AddMissing(stack.name, missing);
  }
  // One side of a cut removed the stack, and the other side deployed it again.
  lacking_since_ = missing.empty() ? kNever : std::min(lacking_since_, now);
  if (decides && lacking_since_ != kNever && now - lacking_since_ > kSecretWait) {
    lacking_since_ = kNever;
    hands_.write(std::move(missing));
  }
  std::erase_if(settings.stacks, [](const BusStack& stack) { return stack.secret.empty(); });
  settings_ = std::move(settings);
  const std::lock_guard lock(shared_->mutex);
  if (!settings_.secret.empty()) shared_->settings = settings_;
}

void BusHost::Look(Time now) {
  const bool changed = std::exchange(digest_, hands_.digest()) != hands_.digest();
  const auto asks = [](const DesiredService& service) { return service.spec.bus; };
  if (!in_use_ && !(changed && std::ranges::any_of(hands_.services(), asks))) return;
  hands_.need_tunnel();
  const bool reads = changed || now >= next_read_;
  if (!reads && !reporting_.follows_events()) return;
  const NodeView view = hands_.view();
  EngineFacts facts = hands_.facts();
  if (reads) {
    next_read_ = now + kBusReadInterval;
    ReadSettings(now, view, facts.decides);
  }
  if (facts.need.empty()) facts.need = Need();
  in_use_ = IsAtWork(facts);
  standing_ = StandingOf(kBusRules, facts);
  const auto unable = [](const EngineBox& box) {
    return box.status && box.status->why_code == ReasonCode::kProgramMissing;
  };
  no_box_able_ = !facts.boxes.empty() && std::ranges::all_of(facts.boxes, unable);
  const EngineBox* own = BoxOf(facts, self_);
  const auto serving = std::ranges::count(standing_.members, true, &EngineHealth::Place::serves);
  const bool is_short =
      standing_.needed && std::cmp_less(serving, kBusRules.members) &&
      std::cmp_less(std::ranges::count_if(facts.boxes, std::not_fn(unable)), kBusRules.members);
  trouble_ = is_short && own != nullptr && unable(*own)
                 ? fmt::format("the bus needs a server on this box, and {}", kNatsMissing)
                 : "";
  const bool has_server = std::ranges::count(standing_.members, self_, &EngineHealth::Place::box) > 0;
  reporting_.Look(view, settings_, has_server, BusReporter(facts) == self_);
  for (auto it = admissions_.begin(); it != admissions_.end();) {
    Admission& admission = it->second;
    const bool idle = now - admission.asked > kAskedPause;
    if (idle) admission.call.Take();
    it = idle && !admission.call.busy() ? admissions_.erase(it) : std::next(it);
  }
}

std::string BusHost::Need() const {
  return settings_.stacks.empty() ? "" : settings_.stacks.front().users.front().service + " uses the bus";
}

std::optional<BusLogin> BusHost::LoginOf(const std::string& service, bool listener) const {
  for (const BusStack& stack : settings_.stacks) {
    const auto user = std::ranges::find(stack.users, service, &BusUser::service);
    if (user == stack.users.end()) continue;
    if (!listener) return LoginOfService(stack, service);
    if (user->events) return LoginOfListener(stack, service);
  }
  return std::nullopt;
}

bool BusHost::Prove(Time now, const std::string& service, Admission& admission) {
  std::optional<BusLogin> login = LoginOf(service, true);
  if (!login) login = LoginOf(service);
  if (const auto outcome = admission.call.Take()) {
    admission.next_try = now + kLoginPause;
    if (*outcome) admission.good_until = now + kLoginGood;
    if (!*outcome) admission.why = outcome->error().message;
  }
  if (!login) return admission.why = "its password has not arrived on this box", false;
  if (now < admission.good_until && *login == admission.login) return true;
  if (admission.call.busy() || now < admission.next_try) return false;
  admission.login = *login;
  admission.good_until = {};
  admission.call.Start(
      [shared = shared_, address = BusAddressesOf(self_).front, login = *login]() -> Result<void> {
        if (auto open = shared->fronts.Open({}); !open) return open;
        const auto client = NatsClient::Connect(address, login, tunnel::Clock::now() + kLoginWait);
        return client ? Result<void>() : std::unexpected(client.error());
      });
  return false;
}

Result<void> BusHost::Admits(Time now, const ServiceSpec& spec) {
  if (!spec.bus) return {};
  if (digest_ != hands_.digest()) Look(now);
  const auto is_it = [&](const DesiredService& service) { return service.spec.name == spec.name; };
  if (std::ranges::none_of(hands_.services(), is_it) && !LoginOf(spec.name))
    return BadInput("the service was removed");
  Admission& admission = admissions_[spec.name];
  if (now - std::exchange(admission.asked, now) > kAskedPause) admission.since = now;
  if (Prove(now, spec.name, admission)) {
    admission.since = now;
    return {};
  }
  const Duration waited = now - std::min(admission.since, now);
  // The service may have other work, and its client connects when the bus is back.
  if (standing_.generation != 0 && waited > kOutageWait && LoginOf(spec.name)) return {};
  const bool gives_up = waited > kAdmitWait || (no_box_able_ && standing_.generation == 0);
  return Fail(gives_up ? Reaction::kFixInput : Reaction::kRetryLater,
              "it cannot reach the bus: " + (standing_.why.empty() ? admission.why : standing_.why));
}

std::map<std::string, std::string> BusHost::VariablesOf(const ServiceSpec& spec) const {
  std::map<std::string, std::string> variables;
  const auto add = [&](const std::string& prefix, const std::optional<BusLogin>& login) {
    if (!login) return;
    variables[prefix + "URL"] =
        fmt::format("nats://{}:{}@{}", login->user, login->password, BusAddressesOf(self_).front);
    variables[prefix + "USER"] = login->user;
    variables[prefix + "PASSWORD"] = login->password;
  };
  if (spec.bus) add("NATS_", LoginOf(spec.name));
  if (spec.bus && spec.bus_events) add("NATS_EVENTS_", LoginOf(spec.name, true));
  return variables;
}

std::function<Result<void>(const std::filesystem::path&)> BusHost::FrontOpener() const {
  return [shared = shared_](const std::filesystem::path& netns) -> Result<void> {
    Result<void> open = shared->fronts.Open(netns);
    for (int look = 0; !open && look < kFrontLooks; ++look) {
      std::this_thread::sleep_for(20ms);
      open = shared->fronts.Open(netns);
    }
    return open ? open : Fail(open.error().reaction, "it cannot reach the bus: " + open.error().message);
  };
}

}  // namespace hs
