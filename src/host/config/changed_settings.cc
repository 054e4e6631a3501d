#include "config/changed_settings.h"

#include <algorithm>
#include <sstream>

#include "config/declared_settings.h"
#include "config/keyspace_text.h"
#include "config/section.h"

namespace quorate::server {
namespace {

using Leaves = std::map<std::string, const toml::node*>;

void collect_leaves(const toml::table& table, const std::string& prefix, Leaves& leaves) {
  for (const auto& [key, node] : table) {
    const std::string name = prefix + std::string(key.str());
    const toml::table* below = node.as_table();
    // An empty table can mean something: [keyspace.consul.acl] turns ACLs on.
    below != nullptr && !below->empty() ? collect_leaves(*below, name + ".", leaves)
                                        : void(leaves[name] = &node);
  }
}

std::string printed(const toml::node* node) {
  std::ostringstream text;
  if (node != nullptr) text << toml::node_view<const toml::node>(node);
  return text.str();
}

std::vector<std::string> differing_leaves(const toml::table& one, const toml::table& other) {
  Leaves left;
  Leaves right;
  collect_leaves(one, "", left);
  collect_leaves(other, "", right);
  for (const auto& [key, node] : right) left.try_emplace(key, nullptr);
  std::vector<std::string> keys;
  for (const auto& [key, node] : left) {
    if (printed(node) != printed(right[key])) keys.push_back(key);
  }
  return keys;
}

// Null erases the key, and the tables above it that become empty.
void assign_at(toml::table& table, std::string_view key, const toml::node* value) {
  const std::size_t dot = key.find('.');
  if (dot == std::string_view::npos) {
    if (value == nullptr) return void(table.erase(key));
    return value->visit([&](const auto& node) { table.insert_or_assign(key, node); });
  }
  toml::table* below = table.emplace<toml::table>(key.substr(0, dot)).first->second.as_table();
  if (below == nullptr) return;
  assign_at(*below, key.substr(dot + 1), value);
  if (below->empty()) table.erase(key.substr(0, dot));
}

toml::table parsed_or_empty(const std::string& text) {
  try {
    return toml::parse(text);
  } catch (const toml::parse_error&) {
    return {};
  }
}

// How many characters of the error stand for this setting: by its key, or by its value, such as a path.
std::size_t mentioned(const std::string& error, const std::string& key, const toml::node& node) {
  const std::string last = key.substr(key.rfind('.') + 1);
  std::size_t weight = error.contains(key)                       ? key.size()
                       : last.size() > 3 && error.contains(last) ? last.size()
                                                                 : 0;
  const auto weigh = [&](const toml::node& each) {
    const std::string value = each.value_or(std::string());
    if (value.size() > 2 && error.contains(value)) weight += value.size();
  };
  weigh(node);
  if (const toml::array* all = node.as_array()) std::ranges::for_each(*all, weigh);
  return weight;
}

}  // namespace

// A table comes before its keys in the map, so "tls=false" does not undo a later "tls.key=FILE".
std::expected<std::string, std::string> text_with(const std::string& text, const SettingChanges& changes) {
  std::expected<std::string, std::string> edited = text;
  for (const auto& [key, value] : changes) {
    if (value.empty() || (key == "tls" && value == "false")) {
      toml::table table = parsed_or_empty(*edited);
      assign_at(table, key, nullptr);
      edited = printed(&table);
    } else if (edited = with_setting(*edited, key + "=" + value); !edited) {
      break;
    }
  }
  return edited;
}

std::expected<Keyspace, std::string> with_changes(const Keyspace& keyspace, const SettingChanges& changes) {
  if (changes.empty()) return keyspace;
  const auto text = text_with(whole_text_of(keyspace), changes);
  if (!text) return std::unexpected(text.error());
  // Only the settings that can change are taken from the result. The others just have to be valid.
  toml::table table = toml::parse(*text);
  for (const char* key : {"protocol", "advertise", "listen_metrics"}) table.erase(key);
  table.insert_or_assign("name", "any");
  table.insert_or_assign("model", keyspace.model);
  table.insert_or_assign("listen", "127.0.0.1:1");
  const auto wanted = read_keyspace_table(printed(&table), {}, {keyspace.model});
  if (!wanted) return wanted;
  return with_live_settings(keyspace, *wanted);
}

Keyspace with_live_settings(const Keyspace& keyspace, const Keyspace& wanted) {
  Keyspace changed = keyspace;
  toml::table table = toml::parse(whole_text_of(keyspace));
  const toml::table target = toml::parse(whole_text_of(wanted));
  bool any = false;
  for (const DeclaredSetting& row : settings_of_model(keyspace.model)) {
    const toml::node* value = target.at_path(row.key).node();
    if (row.copy == nullptr || printed(table.at_path(row.key).node()) == printed(value)) continue;
    row.copy(wanted, changed);
    assign_at(table, row.key, value);
    any = true;
  }
  if (any) changed.table = printed(&table);
  return changed;
}

std::vector<std::string> differing_keys(const Keyspace& one, const Keyspace& other) {
  return differing_leaves(toml::parse(whole_text_of(one)), toml::parse(whole_text_of(other)));
}

std::vector<std::string> differing_node_keys(const std::string& one, const std::string& other) {
  auto keys = differing_leaves(parsed_or_empty(one), parsed_or_empty(other));
  std::erase(keys, "keyspace");
  return keys;
}

std::string with_place(const std::string& error, const std::string& file) {
  toml::table root;
  try {
    root = toml::parse_file(file);
  } catch (const toml::parse_error&) {  // flags, or a zoo.cfg
    return error;
  }
  const toml::array* keyspaces = root["keyspace"].as_array();
  for (std::size_t i = 0; keyspaces != nullptr && i < keyspaces->size(); ++i) {
    const toml::table* table = keyspaces->get(i)->as_table();
    const std::string head = "keyspace '" + (*keyspaces)[i].at_path("name").value_or(std::string()) + "': ";
    if (table == nullptr || !error.starts_with(head)) continue;
    Leaves leaves;
    collect_leaves(*table, "", leaves);
    leaves.erase("name");
    const toml::node* place = table;
    std::size_t best = 0;
    for (const auto& [key, node] : leaves) {
      const std::size_t weight = mentioned(error.substr(head.size()), key, *node);
      if (weight > best) place = node, best = weight;
    }
    return file + ":" + std::to_string(place->source().begin.line) + ": " + error;
  }
  return error;
}

}  // namespace quorate::server
