// The keys of docs/guide/far-apart.md.
#pragma once

#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "config/config.h"
#include "config/keyspace_text.h"
#include "config/section.h"
#include "config/site.h"
#include "core/go_duration.h"

namespace quorate::server {

inline std::string read_plain_name(Section& section, const std::string& key) {
  std::string name = section.text(key, "");
  if (!name.empty() && !is_node_name(name)) section.fail(*section.find(key), key, no_plain_name);
  return name;
}

// Of [node], in front of the keys whose defaults it changes.
inline void read_site(Section& section, Config& config) {
  Site& site = config.site;
  site.region = read_plain_name(section, "region");
  site.priority = static_cast<std::uint32_t>(section.number("priority", 0, 0, highest_priority));
  site.witness = section.flag("witness", false);
  if (site.witness && site.priority != 0)
    section.fail(*section.find("priority"), "priority", witness_has_no_priority);
  if (site.witness) config.segment_bytes = segment_of_a_witness;
  section.for_each_text("delays", [&](const toml::node& node, const std::string& text) {
    const std::size_t equals = std::min(text.find('='), text.size());
    std::uint64_t id = 0;
    const bool named = std::from_chars(text.data(), text.data() + equals, id).ptr == text.data() + equals;
    const auto delay = parse_go_duration(text.substr(std::min(equals + 1, text.size())));
    if (!named || id == 0 || !delay || *delay > 5s)
      section.fail(node, "delays", "\"" + text + "\" must be ID=TIME of at most 5s, such as \"2=35ms\"");
    site.delays[NodeId(id)] = *delay;
  });
}

// Of [[keyspace]], behind its model.
inline void read_far_keys(Section& section, Keyspace& keyspace) {
  keyspace.far.adapts = !section.raw().contains("heartbeat") && !section.raw().contains("election_timeout");
  keyspace.leader = read_plain_name(section, "leader");
  if (const auto* node = section.find("reads")) {
    const auto level = replica::parse_read_level(section.text("reads", ""));
    if (!level) section.fail(*node, "reads", level.error());
    if (level->kind == replica::ReadLevel::Kind::revision)
      section.fail(*node, "reads", "only a request can name a revision");
    keyspace.reads = *level;
  }
}

}  // namespace quorate::server
