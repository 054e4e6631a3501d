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
  // Clients parse this line, and fail if a field is missing. What has no counterpart here is 0.
  const char* flags = blocked() ? "b" : subscribed() ? "P" : transaction_ ? "x" : "N";
  return fmt::format(
      "id={} addr={} fd=0 name={} age={} idle=0 flags={} db={} sub={} psub={} ssub={} multi=-1 qbuf={} "
      "qbuf-free=0 "
      "argv-mem=0 multi-mem=0 obl=0 oll=0 omem={} tot-mem={} events=r cmd=NULL user=default redir=-1 resp={} "
      "lib-name={} lib-ver={}\n",
      id_, connection_.transport().remote(), name_, (http::Clock::now() - begun_) / 1s, flags, database_,
      subscriptions_[0].size(), subscriptions_[1].size(), subscriptions_[2].size(), input_.size(), unread_,
      counted_arriving_ + unread_, reply_.resp3 ? 3 : 2, library_, library_version_);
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
  } else if (is(words[1], "kill") && words.size() > 2) {
    kill_clients(words);
  } else if (asks("unblock", 3) || (asks("unblock", 4) && is(words[3], "timeout"))) {
    unblock_client(words);
  } else if ((asks("no-evict", 3) || asks("no-touch", 3)) && (is(words[2], "on") || is(words[2], "off"))) {
    reply_.ok();  // neither clients nor keys are ever evicted
  } else {
    no_subcommand(words,
                  "CLIENT ID, GETNAME, SETNAME, SETINFO, INFO, LIST, KILL, UNBLOCK, NO-EVICT and NO-TOUCH");
  }
}

// Of this node's clients.
void Conversation::kill_clients(Words words) {
  const bool old_form = words.size() == 3;
  if (!old_form && words.size() % 2 != 0) return reply_.error("ERR syntax error");
  auto chosen = port_.conversations;
  const auto keep = [&chosen](const auto& wanted) {
    std::erase_if(chosen, [&wanted](const auto& each) { return !wanted(*each.second); });
  };
  bool spares_itself = !old_form;
  for (std::size_t at = old_form ? 1 : 2; at < words.size(); at += 2) {
    const std::string_view value = words[at + 1];
    if (old_form || is(words[at], "addr")) {
      keep([value](const Conversation& each) { return each.connection_.transport().remote() == value; });
    } else if (is(words[at], "id")) {
      keep([value](const Conversation& each) { return std::to_string(each.id_) == value; });
    } else if (is(words[at], "type") && (is(value, "normal") || is(value, "pubsub"))) {
      keep([value](const Conversation& each) { return each.subscribed() == is(value, "pubsub"); });
    } else if (is(words[at], "skipme") && (is(value, "yes") || is(value, "no"))) {
      spares_itself = is(value, "yes");
    } else {
      return reply_.error(
          "ERR syntax error. Quorate has the filters ADDR, ID, TYPE normal, TYPE pubsub and SKIPME");
    }
  }
  if (spares_itself) chosen.erase(id_);
  for (const auto& [id, each] : chosen) each == this ? void(ended_ = true) : each->hang_up();
  if (!old_form) return reply_.count(chosen.size());
  chosen.empty() ? reply_.error("ERR No such client") : reply_.ok();
}

void Conversation::unblock_client(Words words) {
  const auto id = models::redis::integer_of(words[2]);
  if (!id) return reply_.error("ERR value is not an integer or out of range");
  const auto found = port_.conversations.find(static_cast<std::uint64_t>(*id));
  const bool waits = found != port_.conversations.end() && found->second != this && found->second->blocked();
  if (waits) {
    found->second->blocking_->deadline = http::Clock::now();
    found->second->check_blocking_at(http::Clock::now());
  }
  reply_.count(waits ? 1 : 0);
}

void Conversation::reset(Words /*words*/) {
  transaction_.reset();
  end_subscriptions();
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
