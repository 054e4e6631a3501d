// Redis's keys under gossip, as this node has them. It needs no other node, so it shows only the keys that
// this one holds.
#include "core/message_name.h"
#include "observatory/log_subject.h"
#include "proof/text.h"
#include "redis/api/port.h"
#include "redis/ring/group.h"
#include "redis/service/redis_login.h"

namespace quorate::server {
namespace {

class GossipSubject final : public dashboard::Subject {
 public:
  GossipSubject(const Keyspace& config, const eventual::Group& group, api::redis::Port& port)
      : config_(config), group_(group), port_(port) {}

  // Its log has only the ring, and clients are served without that log's leader.
  void describe(dashboard::Replica& replica) override {
    const eventual::Quorum quorum = site().quorum({});
    replica.protocol = config_.protocol;
    replica.has_leaders = false;
    replica.leader = {};
    replica.epoch = 0;
    replica.quorum = std::max(quorum.r, quorum.w);
    replica.rejoining = !site().whole;
    replica.bytes = site().store.totals().bytes;
    replica.quota = config_.quota;
    replica.facts = {
        {"N, R, W", fmt::format("{}, {}, {}", site().charter.current.copies, quorum.r, quorum.w)},
        {"rows at one node", std::to_string(site().store.totals().rows)},
        {"ring", site().charter.moving() ? "moves" : "rests"}};
  }
  std::string explain(const Bytes& bytes) const override {
    const auto frame = codec::decode<eventual::Frame>(bytes);
    if (!frame) return "Malformed";
    if (frame->messages.empty()) return "Status";
    const std::size_t more = frame->messages.size() - 1;
    return name_in(frame->messages.front()) + (more == 0 ? "" : fmt::format(" more={}", more));
  }
  dashboard::Asks asks() override { return asks_of(port_); }
  void log_in(const dashboard::Login& login,
              std::move_only_function<void(Told<dashboard::Viewer>)> done) override {
    done(viewer_at(port_, login));
  }
  bool may_see(const dashboard::Viewer&, std::string_view) override { return true; }
  std::vector<dashboard::Shelf> shelves() override { return {{"keys at this node"}}; }

  // A key is shown behind the number of its database. Pages follow the ring.
  Told<dashboard::Page> list(const dashboard::Viewer&, const dashboard::Query& query) override {
    constexpr std::size_t most_bytes = 1U << 20U;
    dashboard::Page page;
    std::size_t bytes = 0;
    const auto at = group_.state().cursor(eventual::table::rows);
    for (at->seek(query.from); at->valid(); at->next()) {
      if (page.rows.size() == dashboard::rows_of_a_page || bytes >= most_bytes) {
        page.next = at->key();
        break;
      }
      bytes += eventual::bytes_behind(at->value()) + 1024;
      const std::string_view name = at->key().substr(eventual::key_head_bytes);
      if (!dashboard::mentions(name, query.search)) continue;
      if (const auto seen = look_at(site().store.get(at->key()))) {
        page.rows.push_back(
            {.key = Bytes::adopt(fmt::format("{} {}", eventual::database_of(at->key()), name)),
             .preview = dashboard::preview_of(seen->text),
             .note = seen->type});
      }
    }
    std::ranges::sort(page.rows, {}, &dashboard::Row::key);
    return page;
  }

  Told<dashboard::Item> item(const dashboard::Viewer&, const std::string&, const std::string& key) override {
    const std::size_t blank = key.find(' ');
    const auto database = proof::from_decimal(key.substr(0, blank));
    if (blank == std::string::npos || !database || *database >= models::redis::database_count) return {};
    const auto seen = look_at(
        site().store.get(eventual::key_of(static_cast<std::uint8_t>(*database), key.substr(blank + 1))));
    if (!seen) return {};
    dashboard::Item item{.found = true,
                         .facts = {{"type", seen->type}},
                         .versions = {dashboard::version_of("at this node", seen->text)}};
    if (seen->ends_ms != 0) item.facts.push_back({"expires", date_of(seen->ends_ms / 1000)});
    if (seen->cut) item.remark = "It has more members than these.";
    return item;
  }

 private:
  struct Seen {
    std::string type;
    std::string text{};
    std::int64_t ends_ms = 0;
    bool cut = false;
  };

  [[nodiscard]] const eventual::Site& site() const { return group_.site(); }

  [[nodiscard]] std::optional<Seen> look_at(const Bytes& row) const {
    using eventual::Kind;
    const eventual::Value value = eventual::value_in(row).value_or(eventual::Value());
    const eventual::Shape shape = eventual::shape_at(value, site().unix_ms());
    if (!shape.kind) return std::nullopt;
    const Kind kind = *shape.kind;
    Seen seen{.type = kind == Kind::string  ? "string"
                      : kind == Kind::field ? "hash"
                                            : "set",
              .ends_ms = shape.ends_ms};
    std::size_t left = 200;
    eventual::for_each_slot(value, kind, [&](std::string_view name, const Bytes& text) {
      seen.cut = left-- == 0;
      if (seen.cut) return false;
      seen.text += kind == Kind::string  ? text.str()
                   : kind == Kind::field ? fmt::format("{} = {}\n", name, text.view())
                                         : fmt::format("{}\n", name);
      return true;
    });
    return seen;
  }

  const Keyspace& config_;
  const eventual::Group& group_;
  api::redis::Port& port_;
};

}  // namespace

SubjectPtr gossip_subject(const Keyspace& config, const eventual::Group& group, api::redis::Port& port) {
  return std::make_unique<GossipSubject>(config, group, port);
}

}  // namespace quorate::server
