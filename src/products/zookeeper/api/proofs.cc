// The part of a conversation in which the client proves who it is. What it proves holds for everything that
// it asks for from then on.
#include <algorithm>
#include <utility>

#include "zookeeper/api/audit.h"
#include "zookeeper/api/conversation.h"
#include "zookeeper/api/port.h"
#include "zookeeper/api/subjects.h"

namespace quorate::api::zookeeper {

std::vector<znode::Identity> Conversation::first_identities() const {
  std::vector<znode::Identity> all{{"ip", std::string(host_of(remote_))}};
  const std::string subject = connection_.transport().subject();
  for (auto& spelling : spellings_of(subject)) all.push_back({"x509", std::move(spelling)});
  if (port_.settings().skip_acl || (!subject.empty() && subject == port_.settings().super_subject))
    all.push_back(znode::super_identity());
  return all;
}

bool Conversation::known_by(std::string_view scheme) const {
  const auto& identities = std::get<znode::Request>(request_).identities;
  return std::ranges::find(identities, scheme, &znode::Identity::scheme) != identities.end();
}

bool Conversation::must_log_in() const {
  const auto& schemes = port_.settings().required_schemes;
  return !schemes.empty() && std::ranges::none_of(std::get<znode::Request>(request_).identities,
                                                  [&](const znode::Identity& proven) {
                                                    return schemes.contains(proven.scheme) ||
                                                           schemes.contains(proven.scheme + ":" + proven.id);
                                                  });
}

void Conversation::add_identity(znode::Identity proven) {
  auto& identities = std::get<znode::Request>(request_).identities;
  if (std::ranges::find(identities, proven) != identities.end()) return;
  identities.push_back(std::move(proven));
  port_.model().identify(*attached_, identities);
}

void Conversation::prove(const znode::RequestHeader& header, std::string_view body) {
  const auto packet = jute::decode<znode::AuthPacket>(body);
  if (packet && packet->scheme == "ensemble" && port_.settings().tuning.ensemble_names) {
    if (port_.is_named(packet->auth)) return reply(header.xid, znode::Error::ok);
    return refuse("it asks for an ensemble that ensembleAuthName does not list");
  }
  // Every command carries the identities into the log.
  constexpr std::size_t most_identities = 256;
  constexpr std::size_t longest_proof = 4096;
  const std::string& algorithm = port_.settings().digest_algorithm;
  if (packet && packet->scheme == "digest" && !algorithm.empty() && packet->auth.size() <= longest_proof &&
      std::get<znode::Request>(request_).identities.size() < most_identities) {
    auto proven = znode::digest_identity(packet->auth, algorithm.c_str());
    if (proven.id == port_.settings().super_digest) add_identity(znode::super_identity());
    add_identity(std::move(proven));
  } else if (!packet || (packet->scheme != "ip" && packet->scheme != "x509") || !known_by(packet->scheme)) {
    ++port_.counts.failed_proofs;
    reply(header.xid, znode::Error::auth_failed);
    return end();
  }
  reply(header.xid, znode::Error::ok);
}

void Conversation::log_in(std::int32_t xid, std::string_view body) {
  auto token = jute::decode<std::string>(body);
  if (!token) return refuse("a SASL request without a token");
  constexpr std::size_t longest_token = 64U << 10U;  // Kerberos tickets of the largest directories have 48 KB
  if (token->size() > longest_token) return refuse("a SASL token of more than 64 KiB");
  sasl::Logins* logins = port_.logins();
  if (logins == nullptr) {  // ZooKeeper's answer, on which Java's client reports AuthFailed
    connection_.hub().report(remote_,
                             "it logs in by SASL, and java.security.auth.login.config names no users");
    return logged_in(xid, sasl::Progress{});
  }
  if (login_over_) return logged_in(xid, std::unexpected("a connection has only one login"));
  if (!login_) login_ = logins->begin();
  stage_ = Stage::proving;
  logins->step(login_, std::move(*token), [this, alive = alive_, xid](const sasl::Step& step) {
    if (!*alive || ended_) return;
    stage_ = Stage::open;
    logged_in(xid, step);
    hear_more();
  });
}

void Conversation::logged_in(std::int32_t xid, const sasl::Step& step) {
  const Settings& settings = port_.settings();
  if (!step || step->user) {
    login_over_ = true;
    login_.reset();
  }
  std::string_view answer;  // null
  znode::Error error = znode::Error::ok;
  if (step) {
    if (step->token) answer = *step->token;
    if (step->user) add_identity({"sasl", *step->user});
    if (step->user && settings.sasl.super_users.contains(*step->user)) add_identity(znode::super_identity());
  } else {
    ++port_.counts.failed_proofs;
    connection_.hub().report(remote_, "its SASL login failed: " + escaped(step.error().substr(0, 300)));
    if (!settings.sasl.keep_failed) error = znode::Error::auth_failed;
    if (settings.required_schemes.contains("sasl")) error = znode::Error::session_closed_require_sasl_auth;
  }
  // Java's client reads the token before it looks at the error.
  reply(xid, Bytes::adopt(std::string(znode::make_answer(0, error).view()) + jute::encode(answer)));
  if (error != znode::Error::ok) end();
}

}  // namespace quorate::api::zookeeper
