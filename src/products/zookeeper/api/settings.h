// What a port of ZooKeeper's clients is told.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>

#include "zookeeper/api/sasl/settings.h"
#include "zookeeper/api/tuning.h"

namespace quorate::api::zookeeper {

using std::chrono::milliseconds;

struct Settings {
  std::uint8_t server = 0;  // ZooKeeper's `myid`
  milliseconds tick{2000};
  milliseconds min_timeout{4000};  // of sessions
  milliseconds max_timeout{40'000};
  std::size_t max_request = 0xfffff;    // bytes of a frame: jute.maxbuffer
  std::size_t max_from_host = 0;        // connections: maxClientCnxns; 0: any number
  std::string super_digest = {};        // `user:hash`: who proves it may do everything
  bool skip_acl = false;                // everybody may
  bool enforce_quota = false;           // else quotas only count
  std::set<std::string> words = {"*"};  // that may be asked: 4lw.commands.whitelist

  // Bounds of one connection. Who reaches the first two is heard again when some have been answered.
  std::size_t max_unanswered = 1000;
  std::size_t max_unanswered_bytes = 4U << 20U;
  std::size_t max_unread = 1U << 20U;  // bytes that the client has not taken: no more requests are heard
  std::size_t max_unread_events = 64U << 20U;  // likewise: the connection ends
  milliseconds greeting_timeout{5000};         // until there is a session, or the client should go elsewhere

  // What `conf` tells, beside the above.
  std::uint16_t client_port = 0;
  std::uint16_t secure_client_port = 0;
  std::string data_directory = {};
  std::string log_directory = {};
  std::string members = {};  // `server.1=…` lines; empty for one server by itself

  std::string digest_algorithm = "SHA1";  // of passwords, by OpenSSL's name; empty: nobody logs in by one
  std::string super_subject = {};         // who shows a certificate with it may do everything
  std::size_t max_connections = 0;        // from all hosts: maxCnxns; 0: any number
  Tuning tuning = {};

  sasl::Settings sasl = {};
  std::set<std::string> required_schemes = {};  // a client must prove itself by one of them; empty: by none
  bool read_only_sessions = false;              // are opened while the backend is read-only
};

}  // namespace quorate::api::zookeeper
