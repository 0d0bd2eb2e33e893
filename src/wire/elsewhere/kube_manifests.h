// The objects that manifests of Kubernetes hold, by their kind, namespace and name.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "base/result.h"
#include "wire/elsewhere/field.h"
#include "wire/units/convert.h"

namespace hs::elsewhere {

struct Object {
  std::string kind;
  std::string name;
  std::string space;  // its namespace; empty: the default one
  Field body;
};

// One entry of a ConfigMap or a Secret.
struct Datum {
  Field value;
  bool encoded = false;
  std::string Take() const;  // in the clear
};

class Manifests {
 public:
  // Each text may hold several documents, and lists as `kubectl get -o yaml` prints them.
  static Result<Manifests> Read(std::span<const UnitText> texts);

  const std::vector<Object>& objects() const { return objects_; }
  // Documents that are no objects, and objects that a later one replaces.
  const std::vector<std::string>& left_out() const { return left_out_; }
  // Whether a name with dots in a text begins so, such as the long name of a service.
  bool Mentions(const std::string& name) const;
  // Null: that namespace has none.
  const Object* Find(std::string_view kind, const std::string& space, const std::string& name) const;
  // Of a ConfigMap or a Secret; null: it is not there.
  using Data = std::map<std::string, Datum>;
  const Data* DataOf(std::string_view kind, const std::string& space, const std::string& name) const;

 private:
  void Take(Field body, const std::string& place);
  void NoteNames(std::string_view text);

  std::vector<Document> documents_;  // own what objects_ look into
  std::vector<Object> objects_;
  std::map<std::tuple<std::string, std::string, std::string>, std::size_t> places_;  // in objects_
  std::map<std::size_t, Data> data_;                                                 // by that place
  std::set<std::string, std::less<>> names_;
  std::vector<std::string> left_out_;
};

// `apiVersion` and `kind` at the start of a line, or as JSON.
bool HoldsManifests(std::string_view text);

}  // namespace hs::elsewhere
