// Nodes, their services and their checks, in memory. Pointers into it are good until the next command.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "consul/model/records.h"
#include "consul/model/watches.h"

namespace quorate::models::consul {

struct Host;

struct Instance {
  const Host* host = nullptr;
  Service service;
  std::vector<const Check*> checks;  // its own, by id

  [[nodiscard]] const Node& node() const;
  [[nodiscard]] const std::string& address() const;  // its own, or else its node's
  // The worst of its own checks and of its node's, but for those with these ids.
  [[nodiscard]] Status status(const Names& ignored = {}) const;
};

struct Host {  // a node with all that it has
  Node node;
  std::map<std::string, Instance, std::less<>> services;  // by id
  std::map<std::string, Check, std::less<>> checks;       // by id; also those of its services
  std::vector<const Check*> node_checks;                  // by id

  [[nodiscard]] const Instance* service(std::string_view id) const;
  [[nodiscard]] const Check* check(std::string_view id) const;
};

struct Offer {  // all instances of one service
  // By node in lower case, and id.
  std::map<std::pair<std::string_view, std::string_view>, const Instance*> instances;
  // For each spelling of its name: how many instances have it, and how many of them have each tag.
  struct Spelling {
    std::size_t instances = 0;
    std::map<std::string, std::size_t> tags;
  };
  std::map<std::string, Spelling> spellings;
};

class Catalog {
 public:
  Catalog() = default;
  Catalog(const Catalog&) = delete;
  Catalog& operator=(const Catalog&) = delete;

  // Both by their names in lower case.
  [[nodiscard]] const std::map<std::string, Host, std::less<>>& hosts() const { return hosts_; }
  [[nodiscard]] const std::map<std::string, Offer, std::less<>>& offers() const { return offers_; }

  // Names in any case. Null or empty: there is none.
  [[nodiscard]] const Host* host(std::string_view name) const;
  [[nodiscard]] const Host* host_with_id(std::string_view id) const;
  [[nodiscard]] const Offer* offer(std::string_view service) const;
  [[nodiscard]] std::vector<const Instance*> instances(std::string_view service) const;
  // Whose own address is this text, in lower case.
  [[nodiscard]] std::vector<const Host*> hosts_at(std::string_view address) const;
  [[nodiscard]] std::vector<const Instance*> instances_at(std::string_view address) const;
  [[nodiscard]] std::size_t instance_count() const { return instance_count_; }

  // For the store. `node` is in lower case; no record means that it goes. What a record refers to is there
  // before it, and goes after it. Each adds the topics that it changes to `changed`.
  using Changed = std::vector<Topic>;
  void set_node(std::string_view node, std::optional<Node> record, Changed& changed);
  void set_service(std::string_view node, std::string_view id, std::optional<Service> record,
                   Changed& changed);
  void set_check(std::string_view node, std::string_view id, std::optional<Check> record, Changed& changed);
  void clear();

 private:
  Offer& offer_for(const Service& service);  // a new one if there is none
  void count(Offer& offer, const Service& service, int step, Changed& changed);
  static void note(std::string_view node, const Host& host, const Check& check, Changed& changed);

  std::map<std::string, Host, std::less<>> hosts_;
  std::map<std::string, Offer, std::less<>> offers_;
  // Each step down a large tree misses the cache, and a change looks these names up several times.
  std::unordered_map<std::string_view, Host*> hosts_by_name_;
  std::unordered_map<std::string_view, Offer*> offers_by_name_;
  std::map<std::pair<std::string, std::string_view>, const Host*> by_id_;       // and node
  std::map<std::pair<std::string, std::string_view>, const Host*> by_address_;  // and node
  std::map<std::tuple<std::string, std::string_view, std::string_view>, const Instance*>
      instances_by_address_;
  std::size_t instance_count_ = 0;
};

}  // namespace quorate::models::consul
