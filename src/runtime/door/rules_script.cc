// The script of rules.h: what HAProxy cannot do with a line of its configuration.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "base/text.h"
#include "core/model/route_rules.h"
#include "runtime/door/rules.h"
#include "runtime/os/files.h"

namespace hs {
namespace {

// `users`: of each rule the hashes by name. `asked`: whom a rule asks, and which headers of the answer count.
constexpr std::string_view kScript = R"lua(
local letters = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"

-- The MD5 of Apache: a thousand rounds over the word and its salt, in letters.
local function apache_md5(md5, word, salt)
  local inner = md5(word .. salt .. word)
  local text = word .. "$apr1$" .. salt
  for left = #word, 1, -16 do text = text .. inner:sub(1, math.min(16, left)) end
  local size = #word
  while size > 0 do
    text = text .. (size % 2 == 1 and "\0" or word:sub(1, 1))
    size = size // 2
  end
  local sum = md5(text)
  for round = 0, 999 do
    local odd = round % 2 == 1
    text = odd and word or sum
    if round % 3 ~= 0 then text = text .. salt end
    if round % 7 ~= 0 then text = text .. word end
    sum = md5(text .. (odd and sum or word))
  end
  local out = ""
  local function put(value, count)
    for _ = 1, count do
      out = out .. letters:sub(value % 64 + 1, value % 64 + 1)
      value = value // 64
    end
  end
  for first = 1, 5 do
    local last = first == 5 and 6 or first + 12
    put(sum:byte(first) * 65536 + sum:byte(first + 6) * 256 + sum:byte(last), 4)
  end
  put(sum:byte(12), 2)
  return "$apr1$" .. salt .. "$" .. out
end

core.register_action("check_user", {"http-req"}, function(txn, rule)
  local word = txn.f:http_auth_pass()
  local hash = users[rule][txn.f:http_auth_user() or ""]
  if not word or not hash then return end
  local own
  if hash:sub(1, 5) == "{SHA}" then
    own = "{SHA}" .. txn.c:base64(txn.c:sha1(word))
  else
    own = apache_md5(function(text) return txn.c:digest(text, "md5") end, word, hash:match("^%$apr1%$([^$]+)"))
  end
  if own == hash then txn:set_var("txn.checked", "1") end
end, 1)

-- Of one connection, set anew, or about a copy of the page that the client has.
local left_out = {
  ["connection"] = true, ["content-length"] = true, ["host"] = true, ["keep-alive"] = true, ["te"] = true,
  ["trailer"] = true, ["transfer-encoding"] = true, ["upgrade"] = true, ["expect"] = true, ["range"] = true,
  ["if-match"] = true, ["if-modified-since"] = true, ["if-none-match"] = true, ["if-range"] = true,
  ["if-unmodified-since"] = true,
}

-- HAProxy's client writes beyond its memory from 102 headers on.
local headers_max = 90

-- What refuse() says. A variable holds less than 16 KiB.
local part = 16000
local function keep(txn, status, reason, headers, body)
  txn:set_var("txn.status", status)
  txn:set_var("txn.reason", reason)
  txn:set_var("txn.headers", headers)
  for at = 1, #body, part do txn:set_var("txn.body" .. at, body:sub(at, at + part - 1)) end
end

-- Where a browser goes that wants a page and has to log in. Nothing for others, such as the scripts of a page.
local function page_for(txn, question)
  if question.page == "" or txn.f:method() ~= "GET" then return end
  if not (txn.f:req_fhdr("accept") or ""):find("text/html", 1, true) then return end
  local wanted = txn.f:pathq()
  if question.page:sub(1, 1) ~= "/" then
    wanted = txn.f:req_fhdr("x-forwarded-proto") .. "://" .. txn.f:req_fhdr("host") .. wanted
  end
  return question.page .. wanted:gsub("[^%w/._~-]", function(c) return ("%%%02X"):format(c:byte()) end)
end

-- Sets txn.passed for a request that may pass.
core.register_action("ask", {"http-req"}, function(txn, rule)
  local question = asked[rule]
  local headers, count = {}, 0
  for name, values in pairs(txn.http:req_get_headers()) do
    if not left_out[name] and not name:find("_", 1, true) then
      headers[name] = {}
      for _, value in pairs(values) do
        table.insert(headers[name], value)
        count = count + 1
      end
    end
  end
  if count > headers_max then
    return keep(txn, 431, "Request Header Fields Too Large", "content-type: text/plain\n",
                "a request has at most " .. headers_max .. " headers here\n")
  end
  headers["host"] = {question.host}
  headers["x-homeostat-service"] = {question.service}
  headers["x-forwarded-method"] = {txn.f:method()}
  headers["x-forwarded-host"] = {txn.f:req_fhdr("host") or ""}
  headers["x-forwarded-uri"] = {txn.f:pathq()}
  headers["x-forwarded-for"] = {tostring(txn:get_var("txn.client"))}
  local answer = core.httpclient():get{
  url = question.url, headers = headers, dst = question.to, timeout = 10000}
  for _, name in ipairs(question.headers) do txn.http:req_del_header(name) end
  if not answer or not answer.status or answer.status < 200 then return end
  if answer.status < 300 then
    for _, name in ipairs(question.headers) do
      for _, value in pairs(answer.headers[name] or {}) do txn.http:req_add_header(name, value) end
    end
    local cookies = ""
    for _, value in pairs(answer.headers["set-cookie"] or {}) do cookies = cookies .. value .. "\n" end
    if cookies ~= "" then txn:set_var("txn.cookies", cookies) end
    txn:set_var("txn.passed", 1)
    return
  end
  local lines, body = "", answer.body or ""
  local page = answer.status == 401 and page_for(txn, question)
  if page then
    answer = {status = 302, reason = "Found", headers = {["set-cookie"] = answer.headers["set-cookie"]}}
    lines, body = "cache-control: no-store\nlocation: " .. page .. "\n", ""
  end
  for name, values in pairs(answer.headers) do
    if not left_out[name] then
      for _, value in pairs(values) do lines = lines .. name .. ": " .. value .. "\n" end
    end
  end
  if answer.status < 500 or body ~= "" then keep(txn, answer.status, answer.reason, lines, body) end
end, 1)

-- The log-in service's answer, or that there is none. A reply of an action could not be longer than a buffer.
core.register_service("refuse", "http", function(applet)
  local status = applet:get_var("txn.status")
  local body = ""
  if status then
    while applet:get_var("txn.body" .. #body + 1) do body = body .. applet:get_var("txn.body" .. #body + 1) end
    applet:set_status(status, applet:get_var("txn.reason") or "")
    for name, value in (applet:get_var("txn.headers") or ""):gmatch("([^:\n]+): ([^\n]*)\n") do
      applet:add_header(name, value)
    end
  else
    applet:set_status(503, "Service Unavailable")
    applet:add_header("content-type", "text/plain")
    body = "the service that says who may come in does not answer: try again\n"
  end
  applet:add_header("content-length", tostring(#body))
  applet:start_response()
  applet:send(body)
end)

core.register_action("set_cookies", {"http-res"}, function(txn)
  for value in txn:get_var("txn.cookies"):gmatch("([^\n]+)\n") do txn.http:res_add_header("set-cookie", value) end
end)
)lua";

// A string of Lua.
std::string Quoted(std::string_view text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    if (static_cast<unsigned char>(c) >= ' ') out += c;
  }
  return out + '"';
}

// The service that an address names: of the same stack, else of the cluster.
const DoorService* Named(const DoorTable& table, const DoorService& asker, std::string_view host) {
  const DoorService* found = nullptr;
  for (const DoorService* service : Usable(table)) {
    if (service->stack == asker.stack && service->short_name == host) return service;
    if (service->name == host) found = service;
  }
  return found;
}

std::string RenderQuestion(const DoorTable& table, const DoorService& service, const RouteRule& rule,
                           const DoorConfig& config) {
  const Question question = QuestionOf(rule);
  const std::string_view rest = question.url.substr(std::string_view("http://").size());
  const std::string host(rest.substr(0, rest.find_first_of("/?")));
  const DoorService* const asked = Named(table, service, host.substr(0, host.find(':')));
  const std::string to = asked == nullptr ? "" : "unix@" + SeenByWorker(config, AskedSocketPath(config));
  std::vector<std::string> headers;
  for (const std::string& header : rule.ask_headers) {
    headers.push_back(Quoted(header));
    headers.back() = Lower(headers.back());
  }
  return fmt::format("{{url = {}, page = {}, host = {}, service = {}, to = {}, headers = {{{}}}}}",
                     Quoted(question.url), Quoted(question.page), Quoted(host),
                     asked == nullptr ? "nil" : Quoted(asked->name), to.empty() ? "nil" : Quoted(to),
                     fmt::join(headers, ", "));
}

}  // namespace

std::string RenderRulesScript(const DoorTable& table, const DoorConfig& config) {
  std::string users, asked;
  for (const auto& [name, named] : RulesIn(table)) {
    std::string hashes;
    for (const std::string_view user : UsersOf(*named.rule, true)) {
      const std::size_t colon = user.find(':');
      hashes += fmt::format("[{}] = {}, ", Quoted(user.substr(0, colon)), Quoted(user.substr(colon + 1)));
    }
    if (!hashes.empty()) users += fmt::format("  {} = {{{}}},\n", name, hashes);
    if (!named.rule->ask.empty())
      asked += fmt::format("  {} = {},\n", name, RenderQuestion(table, *named.service, *named.rule, config));
  }
  if (users.empty() && asked.empty()) return {};
  return fmt::format("local users = {{\n{}}}\nlocal asked = {{\n{}}}\n{}", users, asked, kScript);
}

Result<void> WriteRules(const DoorTable& table, const DoorConfig& config) {
  Result<void> written = ReplaceFile(RulesScriptPath(config), RenderRulesScript(table, config));
  return written ? ReplaceFile(LetInPath(config), "") : written;
}

}  // namespace hs
