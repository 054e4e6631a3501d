// What the chart tells a pod: JSON in the variable QUORATE_POD. deploy/helm/quorate/templates/_pod.tpl writes
// it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorate::cli::pod {

struct KeyspaceSpec {
  std::string name;
  std::string model;
  std::string protocol;
  std::uint16_t port = 0;
  std::uint32_t copies = 0;           // at most; never more than there are pods
  std::vector<std::string> settings;  // KEY=VALUE, each a line of TOML
  std::string fixed;                  // a text of all that a pool can not change
};

struct Permission {
  std::string prefix;
  std::string access;  // read, write or readwrite
};

struct UserSpec {
  std::string name;
  std::vector<Permission> permissions;
};

struct Spec {
  std::string set;  // the StatefulSet
  std::string name_space;
  std::string name;     // of this pod
  std::string machine;  // Kubernetes' node that runs it
  std::string hosts;    // of the pods, with {} in the place of the ordinal
  std::string listen;   // likewise
  std::string seeds;
  std::string service;  // where clients come in
  std::uint16_t peer_port = 0;
  std::uint16_t probe_port = 0;
  std::string volume;
  std::string account;  // the directory of the service account
  std::string secrets;  // has the directories peers, clients and users
  bool peer_tls = false;
  bool client_tls = false;
  bool client_certificates = false;
  std::string zone_label;  // empty: no zones
  std::string rebuild_after;
  std::string log_level;
  std::string log_format;
  bool has_users = false;
  std::vector<UserSpec> users;
  std::vector<KeyspaceSpec> keyspaces;  // the first one runs the pool

  [[nodiscard]] std::optional<std::uint32_t> ordinal_of(
      const std::string& pod) const;            // none: not of the set
  [[nodiscard]] std::uint32_t ordinal() const;  // throws Failure
  [[nodiscard]] std::string name_of(std::uint32_t number) const { return set + "-" + std::to_string(number); }
  [[nodiscard]] std::string host_of(std::uint32_t number) const;
  [[nodiscard]] std::string listen_host(std::uint32_t number) const;
  [[nodiscard]] std::string own_host() const;  // where this pod reaches itself, without DNS
  [[nodiscard]] std::string data() const { return volume + "/quorate"; }
  // A key of the users' Secret, as it is now. Empty if there is none.
  [[nodiscard]] std::string secret(const std::string& key) const;
};

[[nodiscard]] Spec spec_of_environment();  // throws Failure

// The configuration of a pod as the only first member of a cluster.
[[nodiscard]] std::string founder_text(const Spec& spec, std::uint32_t ordinal, const std::string& data);

[[nodiscard]] std::string content_of(
    const std::string& path);  // without the line end; empty if it is not there

}  // namespace quorate::cli::pod
