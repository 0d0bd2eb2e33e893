// What a deploy would do: its documents are laid over those that are there, and the controller's rules play it through.

#include <algorithm>
#include <utility>

#include "api/access/shared_names.h"
#include "api/backup/return_remarks.h"
#include "api/find.h"
#include "api/handlers.h"
#include "api/json.h"
#include "api/mirror/mirror_remarks.h"
#include "api/stacks/changes.h"
#include "api/stacks/revisions.h"
#include "api/volumes/place_users.h"
#include "api/volumes/slot_remarks.h"
#include "core/intent/desired.h"
#include "core/intent/identities.h"
#include "core/intent/path_notes.h"
#include "core/model/devices.h"
#include "core/model/host_paths.h"
#include "core/placement/foresight.h"

namespace hs {
namespace {

using Places = std::map<ReplicaId, Foresight::Place>;

Documents After(const NodeView& view, const PlanCommand& command) {
  Documents documents;
  Stamp newest{view.wall_ms, 0, view.self};
  for (const Document& document : view.documents) {
    documents.emplace(document.key, document);
    newest = std::max(newest, document.stamp);
  }
  newest.wall_ms += 1;
  for (const auto& [key, body] : command.documents) documents[key] = Document{key, newest, body, {}};
  return documents;
}

// As many as the controller would want at first: a level that was reached is kept.
void KeepLevels(const NodeView& view, std::vector<DesiredService>& services) {
  for (DesiredService& service : services) {
    const DesiredService* before = FindService(view, service.spec.name);
    if (service.fixed || !service.spec.scale) continue;
    const std::uint32_t level = before == nullptr || before->fixed ? service.replicas : before->replicas;
    service.replicas = std::clamp(level, service.spec.scale->min, service.spec.scale->max);
  }
}

// Where a service must be follows from its volumes and devices, and is nothing that the file says.
ServiceSpec AsWritten(const DesiredService& service) {
  ServiceSpec spec = service.spec;
  std::erase_if(spec.constraints, [&](const Constraint& constraint) {
    return constraint.label == kDeviceOfBox ||
           constraint.label == std::string("node.labels.") + kHostPathsLabel ||
           (constraint.label == "node.id" && constraint.value == service.group.box.Hex());
  });
  return spec;
}

// What happens to the replicas of one service.
class Course {
 public:
  Course(const NodeView& view, std::string service, const Places& before, const Foresight::Outcome& after)
      : view_(view), service_(std::move(service)), after_(after) {
    for (const auto& [id, place] : before) {
      if (place.service == service_ && !after.places.contains(id)) gone_.emplace_back(id, place);
    }
    for (const auto& [id, place] : after.places) {
      if (place.service == service_ && !before.contains(id)) come_.push_back(place);
    }
    // One that comes where one goes is the same to people: it restarts there.
    Pair(true);
    Pair(false);
  }

  void Tell(json::object& out) {
    for (const auto& [id, place] : gone_) {
      const auto cause = after_.stopped.find(id);
      stop_.push_back(json::object{{"replica", JsonText(ReplicaName(service_, id))},
                                   {"node", JsonText(NodeName(view_, place.node))},
                                   {"cause", JsonText(cause == after_.stopped.end() ? "" : cause->second)}});
    }
    for (const auto& place : come_) {
      start_.push_back(
          json::object{{"node", JsonText(NodeName(view_, place.node))}, {"cause", JsonText(place.cause)}});
    }
    out["start"] = std::move(start_);
    out["stop"] = std::move(stop_);
    out["restart"] = std::move(restart_);
    out["move"] = std::move(move_);
  }
  bool IsEmpty() const { return gone_.empty() && come_.empty() && restart_.empty() && move_.empty(); }

 private:
  void Pair(bool in_place) {
    for (auto gone = gone_.begin(); gone != gone_.end();) {
      const NodeId from = gone->second.node;
      const auto come = std::ranges::find_if(
          come_, [&](const Foresight::Place& place) { return !in_place || place.node == from; });
      if (come == come_.end()) {
        ++gone;
        continue;
      }
      json::object entry{{"replica", JsonText(ReplicaName(service_, gone->first))},
                         {"node", JsonText(NodeName(view_, from))}};
      if (!in_place) {
        entry["to"] = JsonText(NodeName(view_, come->node));
        entry["cause"] = JsonText(come->cause);
      }
      (in_place ? restart_ : move_).push_back(std::move(entry));
      come_.erase(come);
      gone = gone_.erase(gone);
    }
  }

  const NodeView& view_;
  const std::string service_;
  const Foresight::Outcome& after_;
  std::vector<std::pair<ReplicaId, Foresight::Place>> gone_;
  std::vector<Foresight::Place> come_;
  json::array start_, stop_, restart_, move_;
};

// How a service is asked for, before and after.
struct Asking {
  const DesiredService* before = nullptr;
  const DesiredService* after = nullptr;

  const char* Change(const std::vector<std::string>& differences) const {
    if (before == nullptr) return after == nullptr ? "none" : "new";
    if (after == nullptr) return "removed";
    if (before->hash != after->hash) return "version";
    return differences.empty() ? "none" : "settings";
  }
  std::vector<std::string> Differences() const {
    if (before == nullptr || after == nullptr) return {};
    return DifferencesOf(AsWritten(*before), AsWritten(*after));
  }
  json::array ChangedFields() const {
    json::array fields;
    if (before == nullptr || after == nullptr) return fields;
    for (const std::string& field : ChangedFieldsOf(AsWritten(*before), AsWritten(*after)))
      fields.push_back(JsonText(field));
    return fields;
  }
};

const DesiredService* Find(const std::vector<DesiredService>& services, const std::string& name) {
  const auto found = std::ranges::find(services, name, [](const DesiredService& of) { return of.spec.name; });
  return found == services.end() ? nullptr : &*found;
}

}  // namespace

ApiResult PostCompose(const RouteCall& call) {
  if (call.request.body.empty()) return ErrorResponse(400, "the body must be the text of a compose file");
  const auto name = call.query.find("name");
  return ReadComposeCommand{call.request.body, name == call.query.end() ? "" : name->second,
                            call.HasFlag("bring"), std::make_shared<const NodeView>(call.view)};
}

ApiResult PostPlan(const RouteCall& call) {
  boost::system::error_code code;
  const json::value body = json::parse(call.request.body, code);
  const auto* object = code ? nullptr : body.if_object();
  const auto* name = object == nullptr ? nullptr : object->if_contains("name");
  if (name == nullptr || !name->is_string())
    return ErrorResponse(400, "the body must be a stack, as a deploy sends it");
  RouteCall deploy = call;
  deploy.path["stack"] = Text(name->get_string());
  deploy.query["confirm"] = "1";  // nothing is written
  ApiResult result = PutStack(deploy);
  auto* write = std::get_if<WriteCommand>(&result);
  if (write == nullptr) return result;
  return PlanCommand{deploy.path["stack"], std::move(write->documents),
                     std::make_shared<const NodeView>(call.view)};
}

ApiResponse PlanShown(const PlanCommand& command) {
  const NodeView& view = *command.view;
  const Asked asked = WhatIsAsked(DocumentMap(view));
  Asked wanted = WhatIsAsked(After(view, command));
  KeepLevels(view, wanted.services);
  std::map<SpecHash, ServiceSpec> specs = asked.specs;
  specs.insert(wanted.specs.begin(), wanted.specs.end());

  MemberTable members;
  for (const Member& member : view.members) members.emplace(member.id, member);
  std::map<NodeId, NodeReport> reports;
  for (const auto& [node, body] : view.reports) {
    if (const auto* report = body == nullptr ? nullptr : std::get_if<NodeReport>(body.get()))
      reports.emplace(node, *report);
  }
  std::map<NodeId, PlanSlice> slices;
  for (const auto& [node, body] : view.slices) {
    if (const auto* slice = body == nullptr ? nullptr : std::get_if<PlanSlice>(body.get()))
      slices.emplace(node, *slice);
  }
  const std::set<NodeId> drained = BoxesClosedToWork(view);
  Foresight foresight(view.now, view.tunables, members, drained, std::move(reports), std::move(slices));
  // What is under way already is no news of this deploy.
  const std::vector<PathRecord> paths = PathRecords(DocumentMap(view));
  const Places before = foresight.Ask(view.services, specs, paths).places;
  const Foresight::Outcome after = foresight.Ask(wanted.services, specs, paths);

  std::set<std::string> names;
  for (const auto* all : {&view.services, &std::as_const(wanted.services)}) {
    for (const DesiredService& service : *all) names.insert(service.spec.name);
  }
  json::array services;
  bool changes = false;
  for (const std::string& name : names) {
    const Asking of{Find(view.services, name), Find(wanted.services, name)};
    const std::vector<std::string> differences = of.Differences();
    const std::string change = of.Change(differences);
    Course course(view, name, before, after);
    const bool same = change == "none" && course.IsEmpty();
    const bool own = (of.after != nullptr ? of.after : of.before)->stack == command.stack;
    if (same && !own) continue;
    changes = changes || !same;
    json::array why;
    for (const std::string& difference : differences) why.push_back(JsonText(difference));
    json::object entry{{"service", JsonText(name)},
                       {"change", JsonText(change)},
                       {"why", std::move(why)},
                       {"fields", of.ChangedFields()},
                       {"before", of.before == nullptr ? 0 : of.before->replicas},
                       {"replicas", of.after == nullptr ? 0 : of.after->replicas}};
    course.Tell(entry);
    services.push_back(std::move(entry));
  }
  json::array mirrors;
  for (const std::string& remark : MirrorRemarks(view, wanted.services, command.stack))
    mirrors.push_back(JsonText(remark));
  json::array mirror_copies;
  for (const std::string& volume : VolumesToCopy(view, wanted.services, command.stack))
    mirror_copies.push_back(json::object{{"volume", JsonText(volume)}});
  json::array returns;
  for (const std::string& remark : ReturnRemarks(view, command.documents, command.stack))
    returns.push_back(JsonText(remark));
  StackSpec whole{command.stack, {}}, backed_up = whole;
  for (const DesiredService& service : wanted.services) {
    if (service.stack == command.stack) whole.services.push_back(service.spec);
    if (service.stack != command.stack || service.spec.copies.empty()) continue;
    ServiceSpec& spec = backed_up.services.emplace_back(service.spec);
    spec.constraints = NeedsOf({&service}).constraints;
  }
  for (const std::string& remark : PathRemarks(view, backed_up)) returns.push_back(JsonText(remark));
  return {200,
          json::serialize(json::object{
              {"stack", JsonText(command.stack)},
              {"changes", changes},
              {"services", std::move(services)},
              {"short", ShortagesJson(after.shortages)},
              {"stopped_first",
               SafeTexts(std::vector<std::string>(after.stopped_first.begin(), after.stopped_first.end()))},
              {"mirrors", std::move(mirrors)},
              {"mirror_copies", std::move(mirror_copies)},
              {"returns", std::move(returns)},
              {"shared", SafeTexts(SharedNameRemarks(view, whole))},
              {"slots", SafeTexts(SlotRemarks(view.services, wanted.services, command.stack))},
              {"hostnames", SafeTexts(HostnameRemarks(DocumentMap(view), wanted.services, command.stack))},
              {"settled", after.settled}})};
}

}  // namespace hs
