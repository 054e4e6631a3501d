// Redis's keys, by its own commands. They have no order, so there are no folders. A search looks at names
// only.
#include <algorithm>

#include "observatory/log_subject.h"
#include "proof/text.h"
#include "redis/api/port.h"
#include "redis/model/redis_model.h"
#include "redis/model/table.h"
#include "redis/service/redis_login.h"

namespace quorate::server {
namespace {

namespace redis = models::redis;

std::vector<std::string> redis_keys_of(const Bytes& command) {
  constexpr std::size_t most_keys = 64;
  const auto decoded = redis::decode_command(command);
  const auto* batch = decoded ? std::get_if<redis::Batch>(&*decoded) : nullptr;
  std::vector<std::string> keys;
  std::vector<std::string_view> words;
  for (std::size_t at = 0; batch != nullptr && at < std::min(batch->requests.size(), most_keys); ++at) {
    if (batch->requests[at].kind != redis::Request::Kind::command) continue;
    redis::unpack(batch->requests[at].words.view(), words);
    const redis::Spec* spec = words.size() < 2 ? nullptr : redis::find_spec(words.front());
    if (spec != nullptr && spec->has(redis::flag::writes) && spec->first_key == 1)
      keys.emplace_back(words[1]);
  }
  return keys;
}

// The strings and numbers of the model's own reply, without the arrays around them.
std::vector<std::string> leaves_of(std::string_view reply) {
  std::vector<std::string> leaves;
  for (auto end = reply.find("\r\n"); end != reply.npos && end != 0; end = reply.find("\r\n")) {
    const char kind = reply.front();
    const std::string_view head = reply.substr(1, end - 1);
    reply.remove_prefix(end + 2);
    if (const auto size = kind == '$' ? proof::from_decimal(head) : std::nullopt) {
      leaves.emplace_back(reply.substr(0, *size));
      reply.remove_prefix(std::min<std::size_t>(*size + 2, reply.size()));
    } else if (kind == '+' || kind == ':') {
      leaves.emplace_back(head);
    }
  }
  return leaves;
}

dashboard::Subject::Told<void> judge_redis(const Bytes& answer) {
  const Bytes replies = redis::decode_result(answer).replies;
  if (replies == "*-1\r\n") return std::unexpected(dashboard::changed_meanwhile);
  if (replies == "*1\r\n$-1\r\n") return std::unexpected("There is such a key already.");
  const std::size_t error = replies.view().find('-');
  if (error == std::string_view::npos && !replies.empty()) return {};
  return std::unexpected(replies.empty() ? "It was not done." : replies.str().substr(error + 1));
}

class RedisSubject final : public LogSubject<redis::RedisModel> {
 public:
  RedisSubject(const Served& served, api::redis::Port& port) : LogSubject(served), port_(port) {}

  void describe(dashboard::Replica& replica) override {
    const redis::State& state = model().state();
    replica.bytes = state.bytes;
    replica.quota = served_.config.quota;
    replica.facts = {{"keys", std::to_string(state.keys())},
                     {"expiring", std::to_string(state.starting + state.due)}};
  }
  KeysOf keys_of() const override { return &redis_keys_of; }
  dashboard::Asks asks() override { return asks_of(port_); }
  void log_in(const dashboard::Login& login, LoggedIn done) override { done(viewer_at(port_, login)); }
  bool may_see(const dashboard::Viewer&, std::string_view) override { return true; }

  std::vector<dashboard::Shelf> shelves() override {
    std::vector<dashboard::Shelf> all;
    const auto& databases = model().state().databases;
    for (std::size_t at = 0; at < databases.size(); ++at) {
      if (at == 0 || databases[at].keys != 0) all.push_back({fmt::format("db{}", at), "", true});
    }
    return all;
  }

  Told<dashboard::Page> list(const dashboard::Viewer&, const dashboard::Query& query) override {
    const std::uint8_t database = database_of(query.shelf);
    const bool searches = !query.search.empty();
    const auto found =
        ask(database, {"SCAN", query.from.empty() ? "0" : query.from, "COUNT", searches ? "1000" : "50"});
    dashboard::Page page{.next = found.empty() || found.front() == "0" ? "" : found.front()};
    for (std::size_t at = 1; at < found.size(); ++at) {
      const std::string& key = found[at];
      if (!dashboard::mentions(key, query.search)) continue;
      dashboard::Row row{.key = Bytes::copy(key), .note = one(database, {"TYPE", key})};
      if (row.note == "string") {
        row.preview = Bytes::adopt(one(database, {"GETRANGE", key, "0", "119"}));
      } else {
        row.note += " of " + one(database, {row.note == "hash" ? "HLEN" : "SCARD", key});
      }
      page.rows.push_back(std::move(row));
    }
    std::ranges::sort(page.rows, {}, &dashboard::Row::key);
    return page;
  }

  Told<dashboard::Item> item(const dashboard::Viewer&, const std::string& shelf,
                             const std::string& key) override {
    const std::uint8_t database = database_of(shelf);
    const std::string type = one(database, {"TYPE", key});
    if (type.empty() || type == "none") return dashboard::Item{.editable = true};
    dashboard::Item item{.found = true,
                         .editable = type == "string",
                         .stamp = std::to_string(model().state().revision),
                         .facts = {{"type", type}},
                         .deletable = true};
    if (const std::string left = one(database, {"TTL", key}); left != "-1")
      item.facts.push_back({"seconds to live", left});
    std::string value;
    if (type == "string") {
      value = one(database, {"GET", key});
    } else {
      const bool hash = type == "hash";
      const auto found = ask(database, {hash ? "HSCAN" : "SSCAN", key, "0", "COUNT", "200"});
      std::set<std::string> lines;
      for (std::size_t at = 1; at + (hash ? 1 : 0) < found.size(); at += hash ? 2 : 1)
        lines.insert(hash ? found[at] + " = " + found[at + 1] : found[at]);
      for (const std::string& line : lines) value += line + "\n";
      if (!found.empty() && found.front() != "0") item.remark = "It has more members than these.";
    }
    item.versions = {dashboard::version_of("now", value)};
    return item;
  }

  void edit(const dashboard::Viewer&, const dashboard::Edit& edit, Edited done) override {
    const auto stamp = proof::from_decimal(edit.stamp);
    const std::string command = !edit.value ? pack({"DEL", edit.key})
                                            : pack({"SET", edit.key, *edit.value, stamp ? "KEEPTTL" : "NX"});
    redis::Request request{redis::Request::Kind::transaction, database_of(edit.shelf), false,
                           Bytes::adopt(pack({command}))};
    if (stamp) request.watched = {{request.database, edit.key, *stamp, true}};
    redis::Batch batch = port_.new_batch();
    batch.requests.push_back(std::move(request));
    propose(redis::encode(redis::Command(std::move(batch))), edit.value.has_value(), &judge_redis,
            std::move(done));
  }

 private:
  using Words = std::initializer_list<std::string_view>;

  [[nodiscard]] static std::uint8_t database_of(std::string_view shelf) {
    const auto number = shelf.starts_with("db") ? proof::from_decimal(shelf.substr(2)) : std::nullopt;
    return static_cast<std::uint8_t>(number.value_or(0) % redis::database_count);
  }
  [[nodiscard]] static std::string pack(Words words) { return redis::packed({words.begin(), words.size()}); }
  [[nodiscard]] std::vector<std::string> ask(std::uint8_t database, Words words) const {
    const redis::Batch batch{{{redis::Request::Kind::command, database, false, Bytes::adopt(pack(words))}}};
    return leaves_of(model().read(batch, models::Pace::unlimited).replies.view());
  }
  [[nodiscard]] std::string one(std::uint8_t database, Words words) const {
    auto leaves = ask(database, words);
    return leaves.empty() ? "" : std::move(leaves.front());
  }

  api::redis::Port& port_;
};

}  // namespace

SubjectPtr redis_subject(const Served& served, api::redis::Port& port) {
  return std::make_unique<RedisSubject>(served, port);
}

}  // namespace quorate::server
