// --region, --priority and --witness of `quorate serve`. They override a file.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>

#include <CLI/App.hpp>

#include "config/keyspace_text.h"
#include "config/site.h"

namespace quorate::cli {

class SiteFlags {
 public:
  void add_to(CLI::App& app) {
    app.add_option("--region", region_, "where this node stands, for placing the leader")->type_name("NAME");
    app.add_option("--priority", priority_, "the node with the highest one leads (0)")
        ->check(CLI::Range(0U, server::highest_priority))
        ->type_name("N");
    app.add_flag("--witness", witness_, "this node votes, and keeps no state");
  }

  [[nodiscard]] std::expected<void, std::string> apply(server::Config& config) const {
    if (!region_.empty() && !server::is_node_name(region_))
      return std::unexpected(std::string("--region: ") + server::no_plain_name);
    server::Site& site = config.site;
    if (!region_.empty()) site.region = region_;
    site.priority = priority_.value_or(site.priority);
    site.witness = site.witness || witness_;
    if (site.witness && site.priority != 0)
      return std::unexpected(std::string("--priority: ") + server::witness_has_no_priority);
    if (!region_.empty() || priority_ || witness_) settle_at_site(config);
    return {};
  }

 private:
  std::string region_;
  std::optional<std::uint32_t> priority_;
  bool witness_ = false;
};

}  // namespace quorate::cli
