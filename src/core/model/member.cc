#include "core/model/member.h"

namespace hs {

std::string BoxName(const Member& member) {
  return member.meta->name.empty() ? member.id.Short() : member.meta->name;
}

std::string NameOf(const MemberTable& members, NodeId id) {
  const Member* member = members.Find(id);
  return member == nullptr ? id.Short() : member->meta->name;
}

Endpoint AddressOf(const MemberTable& members, NodeId id) {
  const Member* member = members.Find(id);
  return member == nullptr ? Endpoint{} : member->meta->address;
}

const char* ToString(MemberState state) {
  switch (state) {
    case MemberState::kAlive:
      return "alive";
    case MemberState::kSuspect:
      return "suspect";
    case MemberState::kAgentDown:
      return "agent-down";
    case MemberState::kUnreachable:
      return "unreachable";
    case MemberState::kDead:
      return "dead";
    case MemberState::kLeft:
      return "left";
  }
  return "?";
}

const char* ToString(DiskFault fault) {
  switch (fault) {
    case DiskFault::kNone:
      return "well";
    case DiskFault::kFull:
      return "full";
    case DiskFault::kReadOnly:
      return "read-only";
    case DiskFault::kFailing:
      return "failing";
    case DiskFault::kHung:
      return "hung";
    case DiskFault::kRecovering:
      return "recovering";
  }
  return "?";
}

const char* ToString(Role role) {
  switch (role) {
    case Role::kWorker:
      return "worker";
    case Role::kDoor:
      return "door";
    case Role::kMonitor:
      return "monitor";
    case Role::kStandby:
      return "standby";
    case Role::kController:
      return "controller";
  }
  return "?";
}

}  // namespace hs
