// The parts of stack_file.h. A file is built as JSON, whose objects keep the order of their keys.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/json.h"
#include "core/model/workload.h"

namespace hs::stack_file {

// The volumes, networks or secrets at the end of the file.
class Declarations {
 public:
  explicit Declarations(std::string stack) : stack_(std::move(stack)) {}
  // The key by which services refer to what is called `name` in the cluster and has these keys.
  std::string KeyOf(const std::string& name, json::object keys = {});
  json::object& all() { return all_; }

 private:
  std::string stack_;
  std::map<std::string, std::string> keys_;  // by name and keys
  json::object all_;
};

struct Declared {
  Declarations volumes, networks, secrets;
};

// `volumes` and `secrets` of a service, and `x-copies` of its volumes.
void WriteMounts(const ServiceSpec& spec, Declared& declared, json::object& out);
// `ports`, `expose`, `x-inner-ports`, `x-http` and `networks`. `joins_default`: a service without networks gets the default one.
void WriteEntrances(const ServiceSpec& spec, bool joins_default, Declared& declared, json::object& out);

json::string Span(Duration span);            // 90s, 5m, 250ms
json::value Bytes(std::uint64_t bytes);      // 64m, 1000
std::string Yaml(const json::object& file);  // with each $ doubled

// Nothing is written where `value` is empty, false or zero.
void Put(json::object& out, const char* key, json::value value);
inline void PutText(json::object& out, const char* key, const std::string& text) {
  Put(out, key, JsonText(text));
}
inline void PutSpan(json::object& out, const char* key, Duration span, Duration usual = Duration::zero()) {
  if (span != usual) out[key] = Span(span);
}

}  // namespace hs::stack_file
