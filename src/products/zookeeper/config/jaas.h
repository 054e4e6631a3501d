// A JAAS login file, as Java reads it (java.security.auth.login.config):
//
//   Server {
//     org.apache.zookeeper.server.auth.DigestLoginModule required user_kafka="secret";
//   };
#pragma once

#include <expected>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::server {

struct JaasModule {
  std::string name;  // of Java's class
  std::map<std::string, std::string> options;
  int line = 0;
};
using JaasSections = std::map<std::string, std::vector<JaasModule>>;

// `properties` replace ${NAME} in values. The error begins with the line, "3: …". It never quotes the text,
// which holds passwords.
[[nodiscard]] std::expected<JaasSections, std::string> parse_jaas(
    std::string_view text, const std::map<std::string, std::string>& properties = {});

// The -D options of SERVER_JVMFLAGS and JVMFLAGS, and user.home, user.name and user.dir.
[[nodiscard]] std::map<std::string, std::string> java_properties();

// `location` is the value of java.security.auth.login.config: a path or a file: URL. ${NAME} is one of
// java_properties(). The error begins with the file's name.
[[nodiscard]] std::expected<JaasSections, std::string> read_jaas(std::string_view location);

}  // namespace quorate::server
