// The measured use of a box and its replicas, as a part of the box's report.
#include "wire/convert.h"

namespace hs::wire {

void Pack(const BoxUse& in, pb::BoxUse& out) {
  out.set_memory_total_bytes(in.memory_total_bytes);
  out.set_memory_available_bytes(in.memory_available_bytes);
  out.set_swap_free_bytes(in.swap_free_bytes);
  if (in.disk_free_bytes) out.set_disk_free_bytes(*in.disk_free_bytes);
  if (in.cpu_millicores) out.set_cpu_millicores(*in.cpu_millicores);
  out.set_is_memory_tight(in.is_memory_tight);
  out.set_is_cpu_tight(in.is_cpu_tight);
  for (const ReplicaUse& replica : in.replicas) {
    pb::ReplicaUse& packed = *out.add_replicas();
    packed.set_replica(replica.id.value);
    packed.set_cpu_millicores(replica.now.cpu_millicores);
    packed.set_memory_bytes(replica.now.memory_bytes);
    packed.set_usual_bytes(replica.usual_bytes);
    packed.set_is_computing(replica.is_computing);
  }
}

void Unpack(const pb::BoxUse& in, BoxUse& out, Check& check) {
  const auto memory = [&check](std::uint64_t bytes) {
    check.Need(bytes <= kMemoryBytesMax, "use", "has an amount of memory above 256 TiB");
    return bytes;
  };
  out.memory_total_bytes = memory(in.memory_total_bytes());
  out.memory_available_bytes = memory(in.memory_available_bytes());
  out.swap_free_bytes = memory(in.swap_free_bytes());
  if (in.has_disk_free_bytes()) out.disk_free_bytes = in.disk_free_bytes();
  if (in.has_cpu_millicores()) out.cpu_millicores = in.cpu_millicores();
  out.is_memory_tight = in.is_memory_tight();
  out.is_cpu_tight = in.is_cpu_tight();
  if (!check.TakeCount(in.replicas_size(), kReplicasMax, "use")) return;
  for (const pb::ReplicaUse& replica : in.replicas()) {
    out.replicas.push_back({ReplicaId{replica.replica()},
                            {replica.cpu_millicores(), memory(replica.memory_bytes())},
                            memory(replica.usual_bytes()),
                            replica.is_computing()});
  }
  NeedAscending(out.replicas, "use", check, [](const ReplicaUse& replica) { return replica.id; });
}

}  // namespace hs::wire
