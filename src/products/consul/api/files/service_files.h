// Consul's service files, JSON or HCL, as the requests that register what they define.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::api::files {

struct Registration {
  enum class Kind : std::uint8_t { service, check };
  Kind kind = Kind::service;
  std::string id;      // of the service or check: its own, or its name
  std::string body;    // JSON for PUT /v1/agent/service/register, or /v1/agent/check/register
  std::string token;   // the definition's `token`; empty: none
  std::string origin;  // the file, for messages
};

struct Definitions {
  std::vector<Registration> registrations;  // services before checks, which may refer to them
  std::vector<std::string> warnings;        // to be shown: files and agent settings that were passed over
};

enum class Syntax : std::uint8_t { json, hcl };

// Errors are one line, which begins with the file's name.
[[nodiscard]] std::expected<Definitions, std::string> parse_service_file(std::string_view text, Syntax syntax,
                                                                         const std::string& name);
// Files, and directories: of those, the files *.json and *.hcl in the order of their names. Blocks.
[[nodiscard]] std::expected<Definitions, std::string> read_service_files(
    const std::vector<std::string>& paths);

}  // namespace quorate::api::files
