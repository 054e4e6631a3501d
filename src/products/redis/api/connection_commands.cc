// Who the client is, and how it wants to be answered.
#include <algorithm>

#include <fmt/format.h>

#include "redis/api/conversation.h"

namespace quorate::api::redis {
namespace {

constexpr std::size_t longest_client_name = 1024;

}  // namespace

bool Conversation::log_in(std::string_view user, std::string_view password) {
  if (user == "default" && (port_.settings.password.empty() || port_.is_password(password))) {
    logged_in_ = true;
    return true;
  }
  ++port_.counts.wrong_passwords;
  reply_.error("WRONGPASS invalid username-password pair or user is disabled.");
  return false;
}

void Conversation::auth(Words words) {
  if (words.size() > 3) return reply_.error("ERR syntax error");
  if (words.size() == 2 && port_.settings.password.empty()) {
    return reply_.error(
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your "
        "configuration is correct?");
  }
  if (log_in(words.size() == 3 ? words[1] : "default", words.back())) reply_.ok();
}

bool Conversation::take_name(std::string& into, std::string_view name, std::string_view what) {
  if (name.size() > longest_client_name) {
    reply_.error(fmt::format("ERR {} may have at most {} bytes.", what, longest_client_name));
  } else if (std::ranges::any_of(name, [](unsigned char c) { return c < '!' || c > '~'; })) {
    reply_.error(fmt::format("ERR {} cannot contain spaces, newlines or special characters.", what));
  } else {
    into = name;
    return true;
  }
  return false;
}

void Conversation::hello(Words words) {
  const auto version = words.size() == 1 ? (reply_.resp3 ? 3 : 2) : models::redis::integer_of(words[1]);
  if (!version) return reply_.error("ERR Protocol version is not an integer or out of range");
  if (*version != 2 && *version != 3) return reply_.error("NOPROTO unsupported protocol version");
  Words login;
  std::string name = name_;
  for (std::size_t i = 2; i < words.size(); ++i) {
    if (is(words[i], "auth") && i + 2 < words.size()) {
      login = words.subspan(i + 1, 2);
      i += 2;
    } else if (is(words[i], "setname") && i + 1 < words.size()) {
      if (!take_name(name, words[++i], "Client names")) return;
    } else {
      return reply_.error(fmt::format("ERR Syntax error in HELLO option '{}'", words[i].substr(0, 128)));
    }
  }
  if (!login.empty() && !log_in(login[0], login[1])) return;
  if (!logged_in_) return reply_.error("NOAUTH Send AUTH first, or HELLO <version> AUTH default <password>");
  name_ = name;
  reply_.resp3 = *version == 3;
  reply_.map(7);
  for (const std::string_view each :
       std::initializer_list<std::string_view>{"server", "redis", "version", redis_version, "proto"})
    reply_.bulk(each);
  reply_.integer(*version);
  reply_.bulk("id");
  reply_.count(id_);
  for (const char* each : {"mode", "standalone", "role", "master", "modules"}) reply_.bulk(each);
  reply_.array(0);
}

void Conversation::select(Words words) {
  const auto number = models::redis::integer_of(words[1]);
  if (!number) return reply_.error("ERR value is not an integer or out of range");
  if (*number < 0 || *number >= models::redis::database_count)
    return reply_.error("ERR DB index is out of range");
  database_ = static_cast<std::uint8_t>(*number);
  reply_.ok();
}

std::string Conversation::described() const {
  return fmt::format(
      "id={} addr={} name={} age={} db={} omem={} user=default resp={} lib-name={} lib-ver={}\n", id_,
      connection_.transport().remote(), name_, (http::Clock::now() - begun_) / 1s, database_, unread_,
      reply_.resp3 ? 3 : 2, library_, library_version_);
}

void Conversation::no_subcommand(Words words, std::string_view there_are) {
  reply_.error(fmt::format("ERR unknown subcommand '{}', or wrong arguments for it. Quorate has {}",
                           words[1].substr(0, 128), there_are));
}

void Conversation::client(Words words) {
  const auto asks = [&words](const char* name, std::size_t size) {
    return is(words[1], name) && words.size() == size;
  };
  if (asks("id", 2)) {
    reply_.count(id_);
  } else if (asks("getname", 2)) {
    name_.empty() ? reply_.null() : reply_.bulk(name_);
  } else if (asks("setname", 3)) {
    if (take_name(name_, words[2], "Client names")) reply_.ok();
  } else if (asks("setinfo", 4) && (is(words[2], "lib-name") || is(words[2], "lib-ver"))) {
    if (take_name(is(words[2], "lib-name") ? library_ : library_version_, words[3], words[2])) reply_.ok();
  } else if (asks("info", 2)) {
    reply_.verbatim(described());
  } else if (asks("list", 2)) {
    std::string lines;
    for (const auto& [id, each] : port_.conversations) lines += each->described();
    reply_.verbatim(lines);
  } else {
    no_subcommand(words, "CLIENT ID, GETNAME, SETNAME, SETINFO, INFO and LIST");
  }
}

void Conversation::reset(Words /*words*/) {
  transaction_.reset();
  watching_ = {};
  database_ = r_ = w_ = n_ = 0;
  name_.clear();
  reply_.resp3 = false;
  logged_in_ = port_.settings.password.empty();
  reply_.status("RESET");
}

void Conversation::quit(Words /*words*/) {
  reply_.ok();
  ended_ = true;
}

}  // namespace quorate::api::redis
