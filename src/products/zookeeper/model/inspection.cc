#include "zookeeper/model/inspection.h"

#include <string>

#include <fmt/format.h>

#include "core/codec.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/model/tables.h"

namespace quorate::models::znode {

namespace {

class TreeInspection final : public storage::Inspection {
 public:
  void row(storage::Table table, std::string_view key, std::string_view value) override {
    if (table == table::nodes) return node(key, value);
    if (table == table::children) return children_.remove(key);
    if (table == table::families) return found_.rows.add(element(scratch_, kind::family, key, value));
    if (table == table::ephemerals) return ephemerals_.remove(key);
    if (table == table::due) return void(++found_.due);
    if (table != table::meta) return;
    if (key == state_row) kept_ = codec::decode<State>(Bytes::copy(value)).value_or(State{});
    if (key.starts_with(session_prefix)) found_.rows.add(element(scratch_, kind::session, key, value));
  }

  [[nodiscard]] std::optional<std::string> verdict() override {
    if (found_.nodes != kept_.nodes) return fmt::format("it holds {} of {} nodes", found_.nodes, kept_.nodes);
    if (found_.rows != kept_.rows) return "its rows are not as they were written";
    if (children_ != SetHash()) return "the children of its nodes are not those that there are";
    if (ephemerals_ != SetHash()) return "the nodes of its sessions are not those that there are";
    if (found_.due != kept_.due) return fmt::format("it holds {} of {} times", found_.due, kept_.due);
    return std::nullopt;
  }

 private:
  void node(std::string_view path, std::string_view row) {
    ++found_.nodes;
    found_.rows.add(element(scratch_, kind::node, path, row));
    if (path != root_path) children_.add(child_key(parent_of(path), name_of(path)));
    const auto node = codec::decode<Node>(Bytes::copy(row));
    if (node && kind_of(node->owner) == NodeKind::ephemeral)
      ephemerals_.add(number_key(static_cast<std::uint64_t>(node->owner), path));
  }

  State kept_;
  State found_;
  SetHash children_;  // those of the nodes, without those that are there
  SetHash ephemerals_;
  std::string scratch_;
};

}  // namespace

std::unique_ptr<storage::Inspection> begin_inspection() { return std::make_unique<TreeInspection>(); }

}  // namespace quorate::models::znode
