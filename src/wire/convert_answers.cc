#include <algorithm>

#include "wire/convert.h"

namespace hs::wire {

// Not in the unnamed namespace: UnpackList finds them by their argument Check.
static void Unpack(const pb::KindTimes& in, KindTimes& out, Check& check) {
  out.kind = in.kind();
  if (check.TakeCount(in.timed_size(), kTimeClasses, "timed"))
    std::ranges::copy(in.timed(), out.timed.begin());
}

static void Unpack(const pb::ReplicaSample& in, ReplicaSample& out, Check& check) {
  out.replica = ReplicaId{in.replica()};
  check.Need(in.replica() != 0, "replica", "is zero");
  check.TakeServiceName(in.service(), out.service, "service");
  out.spec = SpecHash{in.spec()};
  out.counts.requests = in.requests();
  check.TakeNumber(in.errors(), in.requests(), out.counts.errors, "errors");
  check.TakeNumber(in.abandoned(), in.requests(), out.counts.abandoned, "abandoned");
  check.TakeNumber(in.client_errors(), in.requests(), out.counts.client_errors, "client_errors");
  check.TakeNumber(in.unavailable(), in.errors(), out.counts.unavailable, "unavailable");
  check.TakeNumber(in.unauthorized(), in.client_errors(), out.counts.unauthorized, "unauthorized");
  check.TakeNumber(in.connections(), in.requests(), out.counts.connections, "connections");
  if (check.TakeCount(in.timed_size(), kTimeClasses, "timed"))
    std::ranges::copy(in.timed(), out.counts.timed.begin());
  out.waiting = in.waiting();
  out.crowded = in.crowded();
  out.uploading = in.uploading();
  out.lasting = std::min(in.lasting(), in.waiting());
  out.overdue = std::min(in.overdue(), in.waiting());
  UnpackList(in.kinds(), out.kinds, kSampledKindsMax, "kinds", check);
  if (in.liveness() <= static_cast<std::uint32_t>(Liveness::kUnresponsive))
    out.liveness = static_cast<Liveness>(in.liveness());
}

void Pack(const AnswerReport& in, pb::AnswerReport& out) {
  for (const ReplicaSample& sample : in.samples) {
    pb::ReplicaSample& packed = *out.add_samples();
    packed.set_replica(sample.replica.value);
    packed.set_service(sample.service);
    packed.set_spec(sample.spec.value);
    packed.set_requests(sample.counts.requests);
    packed.set_errors(sample.counts.errors);
    packed.set_abandoned(sample.counts.abandoned);
    packed.set_client_errors(sample.counts.client_errors);
    packed.set_unavailable(sample.counts.unavailable);
    packed.set_unauthorized(sample.counts.unauthorized);
    packed.set_connections(sample.counts.connections);
    for (const std::uint32_t count : sample.counts.timed) packed.add_timed(count);
    packed.set_waiting(sample.waiting);
    packed.set_crowded(sample.crowded);
    packed.set_uploading(sample.uploading);
    packed.set_lasting(sample.lasting);
    packed.set_overdue(sample.overdue);
    packed.set_liveness(static_cast<std::uint32_t>(sample.liveness));
    for (const KindTimes& times : sample.kinds) {
      pb::KindTimes& kind = *packed.add_kinds();
      kind.set_kind(times.kind);
      for (const std::uint32_t count : times.timed) kind.add_timed(count);
    }
  }
}

void Unpack(const pb::AnswerReport& in, AnswerReport& out, Check& check) {
  UnpackList(in.samples(), out.samples, kServiceLoadsMax, "samples", check);
  NeedAscending(out.samples, "samples", check, [](const ReplicaSample& sample) { return sample.replica; });
}

void Pack(const OutlierStatus& in, pb::OutlierStatus& out) {
  out.set_state(static_cast<std::uint32_t>(in.state));
  out.set_symptom(static_cast<std::uint32_t>(in.symptom));
  out.set_ejections(in.ejections);
  out.set_bad(in.bad);
  out.set_requests(in.requests);
  out.set_peers_bad(in.peers_bad);
  out.set_peers_requests(in.peers_requests);
  out.set_slow_ms(in.slow_ms);
}

// A state or symptom of a later release is left out, since the rest of the box's report is still needed.
void Unpack(const pb::OutlierStatus& in, OutlierStatus& out, Check& check) {
  if (in.state() > static_cast<std::uint32_t>(OutlierState::kProbed) ||
      in.symptom() > static_cast<std::uint32_t>(Symptom::kSlow))
    return;
  out.state = static_cast<OutlierState>(in.state());
  out.symptom = static_cast<Symptom>(in.symptom());
  out.ejections = in.ejections();
  out.requests = in.requests();
  check.TakeNumber(in.bad(), in.requests(), out.bad, "bad");
  out.peers_requests = in.peers_requests();
  check.TakeNumber(in.peers_bad(), in.peers_requests(), out.peers_bad, "peers_bad");
  out.slow_ms = in.slow_ms();
}

}  // namespace hs::wire
