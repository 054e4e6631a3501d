// The healthy instances behind a name, ready for the wire. A roster is kept until its service changes, so an
// answer costs what it holds, however many instances there are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "consul/dns/names.h"
#include "consul/model/consul_model.h"
#include "core/rng.h"

namespace quorate::api::dns {

struct Labelled {  // a node's metadata
  Name node;
  std::vector<std::string> texts;  // data of TXT records
};
[[nodiscard]] std::vector<std::string> texts_of(const models::consul::Node& node);

struct Target {
  std::string address;  // 4 or 16 bytes; empty: the instance has a host name
  std::string srv;      // data of its SRV record
  std::shared_ptr<const Labelled> labelled;

  [[nodiscard]] std::string_view name() const { return std::string_view(srv).substr(6); }
};

// Some of a roster's targets, of which no two give the same record.
struct Pool {
  std::vector<std::uint32_t> targets;
  std::size_t near = 0;  // so many at the front come before the others

  // The i-th of a random order, for i = 0, 1, 2 ... (Fisher and Yates).
  [[nodiscard]] std::uint32_t draw(std::size_t i, Rng& rng);
};

struct Roster {
  std::vector<Target> targets;
  Pool v4, v6, addresses, aliases, srv;
  std::uint32_t ttl = 0;
};

class Rosters {
 public:
  Rosters(const models::consul::ConsulModel& model, const Settings& settings, const Zone& zone)
      : model_(model), settings_(settings), zone_(zone) {}

  // Of a service or a query. Null: it has no healthy instance.
  [[nodiscard]] std::shared_ptr<Roster> find(const Meaning& meaning, const models::consul::Authorizer& rights,
                                             std::string_view agent);

 private:
  struct Kept {
    models::consul::Topic topic;
    std::uint64_t index = 0;
    std::shared_ptr<Roster> roster;
  };
  [[nodiscard]] Kept make(const Meaning& meaning, const models::consul::Authorizer& rights,
                          std::string_view agent) const;
  [[nodiscard]] std::shared_ptr<Roster> roster_of(
      const std::vector<const models::consul::Instance*>& instances, std::string_view near,
      const models::consul::Names& ignored) const;
  [[nodiscard]] std::uint64_t index_of(const Meaning& meaning, const models::consul::Topic& topic) const;
  [[nodiscard]] Duration ttl_of(const std::string& service) const;

  const models::consul::ConsulModel& model_;
  const Settings& settings_;
  const Zone& zone_;
  std::unordered_map<std::string, Kept> kept_;
  std::size_t weight_ = 0;  // of kept_: its entries and their targets
};

[[nodiscard]] std::uint32_t ttl_seconds(Duration ttl);

}  // namespace quorate::api::dns
