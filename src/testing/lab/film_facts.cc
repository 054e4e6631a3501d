#include "lab/film_facts.h"

#include <array>
#include <cstdint>
#include <functional>
#include <vector>

#include <boost/describe.hpp>
#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/chain.h"
#include "core/codec.h"
#include "observatory/brief.h"
#include "sim/trace/readable.h"

namespace quorate::lab {
namespace film_facts {

// A trace holds blocks encoded, and the lab may not know a protocol's types. These are their first fields;
// the codec skips the others. Tests in runs_test.cc fail if the layouts part.
struct ChainBlock {
  Bytes parent;
  std::uint64_t height = 0;
  NodeId producer;
  std::uint64_t time = 0;
  std::vector<chain::Transaction> transactions;
};
struct Certified {
  Epoch view;
};
struct Asked {};
struct ProposedBlock {
  Epoch view;
  Certified parent;
  std::vector<Asked> requests;
};
BOOST_DESCRIBE_STRUCT(ChainBlock, (), (parent, height, producer, time, transactions))
BOOST_DESCRIBE_STRUCT(Certified, (), (view))
BOOST_DESCRIBE_STRUCT(Asked, (), ())
BOOST_DESCRIBE_STRUCT(ProposedBlock, (), (view, parent, requests))

}  // namespace film_facts

namespace {

namespace json = boost::json;

Bytes bytes_in(const json::value& text) { return Bytes::copy(sim::bytes_of(text.as_string())); }

// Long enough to tell apart the blocks of one run. The id of a mined block begins with zeros.
std::string short_id(std::string_view id) {
  constexpr std::size_t enough = 8;
  std::string hex;
  for (const char c : id.substr(0, enough)) hex += fmt::format("{:02x}", static_cast<unsigned char>(c));
  return hex;
}

// Equal values get equal names.
std::string name_of(const json::value& value) {
  return fmt::format("{:x}", std::hash<std::string>()(json::serialize(value)));
}

Fact made(std::string_view event, const json::object& fields) { return {event, json::serialize(fields)}; }

Fact voters_in(const json::value& membership) {
  json::array voters;
  for (const auto& member : membership.at("members").as_array()) {
    if (member.at("role") == static_cast<int>(Role::voter)) voters.push_back(member.at("id"));
  }
  return {"voters", json::serialize(voters)};
}

json::array pair_of(const json::value& first, const json::value& second) {
  json::array both;
  both.push_back(first);
  both.push_back(second);
  return both;
}

Fact news_in(const json::object& told) {
  const json::value& stamp = told.at("stamp");
  const std::string key = bytes_in(told.at("key")).str();
  const std::string value =
      told.at("erased").as_bool() ? " is erased" : " = " + bytes_in(told.at("value")).str();
  return made("knows", {{"subject", told.at("key")},
                        {"version", pair_of(stamp.at("count"), stamp.at("node"))},
                        {"says", sim::readable(key + value)}});
}

Fact standing_in(const json::object& told) {
  static constexpr std::array<std::string_view, 4> standings{"is alive", "is suspected", "is dead",
                                                             "has left"};
  const std::string node = "n" + json::serialize(told.at("node"));
  const std::string_view standing = standings.at(told.at("standing").to_number<std::size_t>());
  return made("knows", {{"subject", node},
                        {"version", pair_of(told.at("incarnation"), told.at("standing"))},
                        {"says", fmt::format("{} {}", node, standing)}});
}

}  // namespace

std::string claim_in(const json::value& message) {
  const json::object* fields = message.if_object();
  if (fields == nullptr) return "null";
  json::object claim;
  for (const char* name : {"run", "block", "values"}) {
    if (const auto* value = fields->if_contains(name)) claim["value"] = name_of(*value);
  }
  if (const auto* view = fields->if_contains("view")) {
    claim["view"] = *view;
    if (const auto* first = fields->if_contains("first")) claim["slot"] = *first;
    return json::serialize(claim);
  }
  if (!fields->contains("passage") || !fields->contains("block")) return "null";
  const auto block = codec::decode<film_facts::ProposedBlock>(bytes_in(fields->at("block")));
  if (!block) return "null";
  claim["view"] = block->view.value;
  claim["parent"] = block->parent.view.value;
  claim["requests"] = block->requests.size();
  return json::serialize(claim);
}

std::optional<Fact> fact_in(const json::value& told) {
  const json::object* fields = told.if_object();
  if (fields == nullptr) return std::nullopt;
  if (fields->contains("members") && fields->contains("outgoing")) return voters_in(told);
  if (fields->contains("membership")) return voters_in(told.at("membership"));
  if (fields->contains("stamp")) return news_in(*fields);
  if (fields->contains("standing")) return standing_in(*fields);
  const json::value* type = fields->if_contains("type");
  if (type == nullptr) return std::nullopt;
  if (*type == "Slashed") return Fact{"slashed", json::serialize(told.at("node"))};
  if (*type != "Extended" && *type != "Final") return std::nullopt;
  return Fact{*type == "Final" ? "final" : "head", '"' + short_id(bytes_in(told.at("id")).view()) + '"'};
}

std::optional<Fact> block_in(const json::object& record) {
  constexpr std::string_view prefix = "block/";  // then the height, a slash, and the id
  const std::string key = bytes_in(record.at("key")).str();
  if (!key.starts_with(prefix)) return std::nullopt;
  const auto block = codec::decode<film_facts::ChainBlock>(bytes_in(record.at("value")));
  if (!block) return std::nullopt;
  json::array payments;
  for (const auto& each : block->transactions)
    payments.push_back(pair_of(json::string(sim::readable(each.spends.view())),
                               json::string(sim::readable(each.creates.view()))));
  return made("block", {{"id", short_id(key.substr(key.find('/', prefix.size()) + 1))},
                        {"parent", short_id(block->parent.view())},
                        {"height", block->height},
                        {"producer", block->producer.value},
                        {"payments", payments}});
}

}  // namespace quorate::lab
