// What manifests become, part by part.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "wire/elsewhere/kube_manifests.h"
#include "wire/elsewhere/service.h"

namespace hs::elsewhere {

// All containers of a Deployment and the like; nothing for other kinds. Fails for more pods with names than a stack holds.
Result<std::vector<Service>> ServicesOf(const Object& workload, const Manifests& all, Shared& shared);
// `pod` is its specification, `container` one of its parts, `claims` the volumeClaimTemplates of a StatefulSet.
void AddFiles(Service& service, Field pod, Field container, Field claims, const Manifests& all,
              Shared& shared);

// What each object Service leads to. One that leads to nothing is not there.
using Backends = std::map<const Object*, std::vector<Service*>>;
// Names, published ports and scaling, which are objects of their own there.
Backends AddReach(std::vector<Service>& services, const Manifests& all);
// An Ingress, or Traefik's IngressRoute.
void AddRoutes(const Backends& backends, const Manifests& all, Shared& shared);

// A port of its pod by number or name; 0: there is none.
int PortCalled(const Service& service, const std::string& text);
// With $(NAME) filled in; $$(NAME) is meant as it stands.
std::string WithVariables(std::string_view text, const Pairs& environment);

// Fails where a text cannot be read, or where nothing in them runs.
Result<std::string> ComposeOfManifests(std::span<const UnitText> texts);

}  // namespace hs::elsewhere
