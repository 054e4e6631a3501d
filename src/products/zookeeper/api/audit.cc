#include "zookeeper/api/audit.h"

#include <array>
#include <utility>

#include <fmt/format.h>
#include <pwd.h>
#include <spdlog/sinks/basic_file_sink.h>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "core/codec.h"
#include "zookeeper/model/operation.h"
#include "zookeeper/model/paths.h"

namespace quorate::api::zookeeper {
namespace {

std::string audit_field(std::string_view name, std::string_view value) {
  return fmt::format("{}={}\t", name, escaped(value));
}

std::string session_field(std::int64_t session) {
  return fmt::format("session=0x{:x}\t", static_cast<std::uint64_t>(session));
}

std::string client_fields(const znode::Request& request) {
  std::string users;
  std::string_view address;
  bool has_subject = false;  // the first spelling is Java's
  for (const auto& [scheme, id] : request.identities) {
    if (scheme == "ip") address = id;
    if (id.empty() || (scheme == "x509" && std::exchange(has_subject, true))) continue;
    users += (users.empty() ? "" : ",") + (scheme == "digest" ? id.substr(0, id.find(':')) : id);
  }
  constexpr std::size_t longest = 1024;  // a client chooses the names, and each part of a multi repeats them
  if (users.size() > longest) users.replace(longest, std::string::npos, "...");
  return session_field(request.session) + audit_field("user", users) + audit_field("ip", address);
}

std::string mode_field(std::int32_t flags) {
  constexpr std::array names{
      "persistent", "ephemeral",           "persistent_sequential",         "ephemeral_sequential",
      "container",  "persistent_with_ttl", "persistent_sequential_with_ttl"};
  const auto mode = static_cast<std::size_t>(flags);
  return mode < names.size() ? audit_field("znode_type", names[mode]) : "";
}

// ZooKeeper puts nothing between the entries.
std::string acl_field(const std::vector<znode::Acl>& list) {
  std::string text;
  for (const auto& [permissions, who] : list) {
    text += who.scheme + ":" + who.id + ":";
    for (const char right : std::string_view("cdrwa")) {
      if ((permissions & (1 << std::string_view("rwcda").find(right))) != 0) text += right;
    }
  }
  return audit_field("acl", text);
}

// Empty for a check. Reads the operation's record off `response`, if there is one.
std::string operation_fields(const znode::Operation& operation, jute::Reader* response) {
  const auto fields = [](const char* name, std::string_view path) {
    return audit_field("operation", name) + audit_field("znode", path);
  };
  if (const auto* create = std::get_if<znode::CreateTtlRequest>(&operation.request))
    return fields("create", response != nullptr ? response->text() : create->path) +
           mode_field(create->flags);
  if (const auto* set = std::get_if<znode::SetDataRequest>(&operation.request))
    return fields("setData", set->path);
  if (const auto* set = std::get_if<znode::SetAclRequest>(&operation.request))
    return fields("setAcl", set->path) + acl_field(set->acl);
  if (operation.type == znode::OpCode::check) return {};
  return fields("delete", std::get<znode::PathAndVersionRequest>(operation.request).path);
}

// Of each part; none if the multi failed.
std::optional<std::vector<std::string>> multi_fields(jute::Reader& request, jute::Reader& response) {
  std::vector<std::string> all;
  for (;;) {
    znode::MultiHeader asked;
    znode::MultiHeader told;
    jute::read(request, asked);
    jute::read(response, told);
    if (asked.done) return all;
    const auto operation = znode::read_operation(asked.type, request);
    if (!operation || told.type == znode::OpCode::error) return std::nullopt;
    all.push_back(operation_fields(*operation, &response));
    znode::Stat stat;
    if (told.type == znode::OpCode::create2 || told.type == znode::OpCode::set_data)
      jute::read(response, stat);
  }
}

std::string process_user() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> room{};
  getpwuid_r(geteuid(), &entry, room.data(), room.size(), &found);
  return found != nullptr ? entry.pw_name : std::to_string(geteuid());
}

void write_audit(spdlog::logger& log, const std::string& line) {
  log.log(line.ends_with("=failure") ? spdlog::level::err : spdlog::level::info, "audit: {}", line);
}

}  // namespace

std::string escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    out += byte < 0x20 || byte == 0x7f ? fmt::format("\\x{:02x}", byte) : std::string(1, c);
  }
  return out;
}

std::vector<std::string> audit_lines(const znode::Request& request,
                                     const std::optional<znode::Answer>& answer) {
  const auto type = static_cast<znode::OpCode>(request.type);
  bool done = answer && answer->error == znode::Error::ok;
  jute::Reader asked(request.body.view());
  jute::Reader told(answer ? answer->body.view() : std::string_view());
  std::vector<std::string> lines;
  if (type == znode::OpCode::multi) {
    const auto parts = done ? multi_fields(asked, told) : std::nullopt;
    done = parts.has_value();
    lines = parts.value_or(std::vector{audit_field("operation", "multiOperation")});
  } else if (type == znode::OpCode::reconfig) {
    lines = {audit_field("operation", "reconfig") + (done ? audit_field("znode", znode::config_path) : "")};
  } else if (const auto operation = znode::read_operation(type, asked)) {
    lines = {operation_fields(*operation, done ? &told : nullptr)};
  }
  std::erase(lines, "");
  const std::string client = client_fields(request);
  const char* failed = answer ? "failure" : "invoked";
  for (std::string& line : lines)
    line = fmt::format("{}{}result={}", client, line, done ? "success" : failed);
  return lines;
}

std::expected<Audit, std::string> Audit::open(const std::string& file, std::string principal) {
  Audit audit;
  audit.user_ = principal.empty() ? process_user() : std::move(principal);
  audit.log_ = spdlog::default_logger()->clone("");
  if (!file.empty()) {
    try {
      audit.log_->sinks() = {std::make_shared<spdlog::sinks::basic_file_sink_mt>(file)};
    } catch (const spdlog::spdlog_ex& error) {
      return std::unexpected(std::string("the audit log can not be written: ") + error.what());
    }
    audit.log_->set_pattern("%Y-%m-%d %H:%M:%S.%e %-8l %v");
  }
  audit.log_->set_level(spdlog::level::info);
  return audit;
}

replica::Done Audit::recording(znode::Request request, replica::Done done) const {
  return [log = log_, request = std::move(request),
          done = std::move(done)](replica::Outcome<Bytes> outcome) mutable {
    // What the node had no room for is proposed again.
    if (outcome || outcome.error() != replica::Failure::overloaded) {
      const auto answer = outcome ? std::optional(znode::parse_answer(*outcome)) : std::nullopt;
      for (const std::string& line : audit_lines(request, answer)) write_audit(*log, line);
      log->flush();
    }
    done(std::move(outcome));
  };
}

replica::Done Audit::recording(const Bytes& command, replica::Done done) const {
  auto decoded = codec::decode<znode::Command>(command);
  auto* request = decoded ? std::get_if<znode::Request>(&*decoded) : nullptr;
  if (request == nullptr) return done;
  return recording(std::move(*request), std::move(done));
}

void Audit::ephemerals_ended(std::int64_t session, const std::vector<std::string>& paths) const {
  const std::string front = session_field(session) + audit_field("user", user_) +
                            audit_field("operation", "ephemeralZNodeDeletionOnSessionCloseOrExpire");
  for (const std::string& path : paths)
    write_audit(*log_, front + audit_field("znode", path) + "result=success");
  log_->flush();
}

void Audit::started(bool well) const {
  write_audit(*log_,
              audit_field("user", user_) + "operation=serverStart\tresult=" + (well ? "success" : "failure"));
  log_->flush();
}

void Audit::stopping() const {
  write_audit(*log_, audit_field("user", user_) + "operation=serverStop\tresult=invoked");
  log_->flush();
}

}  // namespace quorate::api::zookeeper
