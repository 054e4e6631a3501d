// /v1/kv/ and /v1/txn.
#include <algorithm>

#include <fmt/format.h>

#include "consul/api/definitions.h"
#include "consul/api/routes.h"
#include "consul/api/shapes.h"
#include "consul/api/text.h"

namespace quorate::api::consul {
namespace {

using model::Resource;
using model::Verb;

Read one_key(const Agent& agent, const std::string& key, bool raw) {
  return {{model::Topic::Kind::key, key}, [&agent, key, raw](const model::Authorizer& may) {
            require(may.reads(Resource::key, key));
            const auto entry = agent.state().entry(key);
            if (!entry) return Reply{.status = 404};
            Json out;
            if (!raw) write_entry(out.open('['), *entry);
            Reply reply = raw ? Reply{.body = entry->value} : out.close(']').reply();
            reply.index = entry->index.modify;
            return reply;
          }};
}

// The keys below a prefix. With `separator`: only their names, each up to the first separator behind the
// prefix.
class Listing {
 public:
  Listing(const Agent& agent, const std::string& prefix, std::optional<std::string> separator,
          model::Authorizer may)
      : agent_(agent), separator_(std::move(separator)), may_(std::move(may)), walk_{prefix} {
    out_.open('[');
  }

  std::optional<Reply> step() {
    constexpr std::size_t bytes_in_a_step = 512U << 10U;
    if (!agent_.state().step(walk_, bytes_in_a_step, [this](model::Entry&& entry) { add(std::move(entry)); }))
      return std::nullopt;
    const bool missing = last_.empty() && !(separator_ && walk_.prefix.empty());
    Reply reply = missing ? Reply{.status = 404} : out_.close(']').reply();
    if (too_large_) {
      reply = {413, Bytes::copy(fmt::format("These keys take more than {} bytes: ask for longer prefixes",
                                            agent_.settings.max_keys_bytes))};
    }
    reply.index = walk_.index;
    return reply;
  }

 private:
  void add(model::Entry&& entry) {
    if (too_large_ || !may_.reads(Resource::key, entry.key)) return;
    if (!separator_) {
      write_entry(out_, entry);
    } else {
      const auto at =
          separator_->empty() ? std::string::npos : entry.key.find(*separator_, walk_.prefix.size());
      if (at != std::string::npos) entry.key.resize(at + separator_->size());
      if (entry.key != last_) out_.value(entry.key);
    }
    last_ = std::move(entry.key);
    too_large_ = out_.size() > agent_.settings.max_keys_bytes;
    if (too_large_) (void)out_.take();  // the walk goes on for the index
  }

  const Agent& agent_;
  const std::optional<std::string> separator_;
  const model::Authorizer may_;
  model::Walk walk_;
  Json out_;
  std::string last_;
  bool too_large_ = false;
};

Read keys_below(const Agent& agent, const std::string& prefix, const std::optional<std::string>& separator) {
  return {{model::Topic::Kind::prefix, prefix}, [&agent, prefix, separator](const model::Authorizer& may) {
            const auto listing = std::make_shared<Listing>(agent, prefix, separator, may);
            return listing->step().value_or(Reply{.steps = [listing] { return listing->step(); }});
          }};
}

std::uint64_t number_parameter(const Request& request, const char* name) {
  const auto number = request.has(name) ? number_in(request.get(name)) : 0;
  if (!number) fail(500, fmt::format("Invalid value for ?{}: it must be a whole number of 64 bits", name));
  return *number;
}

Plan kv(const Agent& agent, const Request& request) {
  const bool recurse = request.has("recurse");  // whatever its value
  if (request.method == "GET" && request.has("keys")) {
    const char* name = request.has("separator") ? "separator" : "seperator";  // Consul knows both
    return keys_below(agent, request.subject, std::string(request.get(name)));
  }
  if (request.method == "GET" && recurse) return keys_below(agent, request.subject, std::nullopt);
  if (request.method == "GET") return one_key(agent, request.named("key name"), request.has("raw"));
  const bool put = request.method == "PUT";
  const bool cas = request.has("cas");
  if (put ? cas + request.has("acquire") + request.has("release") > 1 : cas && recurse)
    fail(400, put ? "Conflicting flags: give only one of cas, acquire and release"
                  : "Conflicting flags: cas and recurse");
  if (!put && recurse) return Write{model::KeyOp{Verb::erase_tree, {.key = request.subject}}, truth_reply};
  model::Entry entry{.key = request.named("key name"), .index = {0, number_parameter(request, "cas")}};
  if (!put) return Write{model::KeyOp{cas ? Verb::erase_cas : Verb::erase, std::move(entry)}, truth_reply};
  if (request.body.size() > agent.settings.max_value_bytes) {
    fail(413, fmt::format(
                  "Request body({} bytes) too large, max size: {} bytes. The setting is kv_max_value_size.",
                  request.body.size(), agent.settings.max_value_bytes));
  }
  entry.value = Bytes::copy(request.body);
  entry.flags = number_parameter(request, "flags");
  const Verb verb = request.has("acquire")   ? Verb::lock
                    : request.has("release") ? Verb::unlock
                    : cas                    ? Verb::cas
                                             : Verb::set;
  entry.session = model::lower(request.get(verb == Verb::lock ? "acquire" : "release"));
  return Write{model::KeyOp{verb, std::move(entry)}, truth_reply};
}

constexpr std::pair<std::string_view, Verb> verbs[] = {
    {"set", Verb::set},
    {"cas", Verb::cas},
    {"get", Verb::get},
    {"delete", Verb::erase},
    {"delete-cas", Verb::erase_cas},
    {"lock", Verb::lock},
    {"unlock", Verb::unlock},
    {"get-tree", Verb::get_tree},
    {"delete-tree", Verb::erase_tree},
    {"check-index", Verb::check_index},
    {"check-session", Verb::check_session},
    {"check-not-exists", Verb::check_not_exists},
    {"get-or-empty", Verb::get_or_empty},
};

model::KeyOp key_op(const Agent& agent, Verb verb, Fields& fields) {
  auto value = from_base64(fields.text("Value"));
  if (!value) fail(400, "Failed to parse body: a Value is not in base64");
  if (value->size() > agent.settings.max_value_bytes) {
    fail(413, fmt::format("Value for key \"{}\" is too large ({} > {} bytes)", fields.text("Key"),
                          value->size(), agent.settings.max_value_bytes));
  }
  fields.refuse_tenants();
  return {verb,
          {.key = fields.text("Key"),
           .value = Bytes::adopt(std::move(*value)),
           .flags = fields.number("Flags"),
           .session = model::lower(fields.text("Session")),
           .index = {0, fields.number("Index")}}};
}

model::CatalogOp catalog_op(const Agent& agent, Verb verb, std::string_view kind, Fields& fields) {
  model::CatalogOp op{verb};
  Fields record = fields.object(kind);
  if (kind == "Node") {
    agent.require_own(record.text("Datacenter"));
    op.record = catalog_node(record, "Meta");
  } else if (kind == "Service") {
    op.node = fields.text("Node");
    op.record = catalog_service(std::move(record));
  } else {
    op.record = catalog_check(std::move(record), op.node);
  }
  return op;
}

Reply txn_reply(const Agent& agent, const model::Result& result) {
  Json out;
  out.open('{').key("Results");
  if (!result.errors.empty()) {
    out.raw("null").key("Errors").open('[');
    for (const auto& error : result.errors)
      out.open('{').field("OpIndex", error.op).field("What", error.what).close('}');
    return out.close(']').close('}').reply(409);
  }
  out.open('[');
  for (const model::Record& record : result.records) {
    out.open('{');
    if (const auto* entry = std::get_if<model::Entry>(&record)) write_entry(out.key("KV"), *entry);
    if (const auto* node = std::get_if<model::Node>(&record))
      write_node(out.key("Node"), *node, agent.settings.datacenter);
    if (const auto* service = std::get_if<model::Service>(&record))
      write_service(out.key("Service"), *service);
    if (const auto* check = std::get_if<model::PlacedCheck>(&record)) write_check(out.key("Check"), *check);
    out.close('}');
  }
  Reply reply = out.close(']').key("Errors").raw("null").close('}').reply();
  reply.index = result.index;
  return reply;
}

Plan txn(const Agent& agent, const Request& request) {
  const auto body = parse_body(request.body);
  if (!body.is_array()) fail(400, "Failed to parse body: it must be a list of operations");
  const auto& ops = body.get_array();
  if (ops.size() > agent.settings.max_txn_ops)
    fail(413, fmt::format("Transaction contains too many operations ({} > {})", ops.size(),
                          agent.settings.max_txn_ops));
  model::Txn all;
  model::Result unknown_verbs;
  for (std::uint32_t i = 0; i < ops.size(); ++i) {
    Fields op(ops[i], "an operation");
    for (const std::string_view kind : {"KV", "Node", "Service", "Check"}) {
      if (!op.has(kind)) continue;
      Fields fields = op.object(kind);
      const std::string name = fields.text("Verb");
      const auto* verb = std::ranges::find(verbs, name, &std::pair<std::string_view, Verb>::first);
      if (verb == std::end(verbs) || (kind != "KV" && verb->second > Verb::erase_cas)) {
        unknown_verbs.errors.push_back({i, fmt::format("unknown {} verb \"{}\"", kind, name)});
      } else if (kind == "KV") {
        all.ops.emplace_back(key_op(agent, verb->second, fields));
      } else {
        all.ops.emplace_back(catalog_op(agent, verb->second, kind, fields));
      }
      break;
    }
    op.finish();
  }
  if (!unknown_verbs.errors.empty()) return txn_reply(agent, unknown_verbs);
  return Write{std::move(all), [&agent](const model::Result& result) { return txn_reply(agent, result); }};
}

constexpr Route kv_table[] = {{"kv/", "GET,PUT,DELETE", kv}, {"txn", "PUT", txn}};

}  // namespace

std::span<const Route> kv_routes() { return kv_table; }

}  // namespace quorate::api::consul
