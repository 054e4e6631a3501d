#include "ethereum/api/filters.h"

#include <algorithm>
#include <random>

#include "ethereum/api/shapes.h"

namespace quorate::api::ethereum {
namespace {

constexpr std::size_t most_logs = 10'000;
constexpr std::size_t most_alternatives = 1000;
// A filter takes room for each of its addresses and topics, and some for itself.
constexpr std::size_t room_of_a_port = 500'000;
constexpr std::size_t room_of_a_filter = 10;
constexpr std::uint64_t blocks_in_a_poll = 1024;

// One value, or a list of them. A null in a list of topics stands for any.
template <class Value>
std::set<Value> alternatives_in(const Given& given, Value (Given::*read)() const) {
  if (!given) return {};
  if (!given.is_list()) return {(given.*read)()};
  if (given.size() > most_alternatives) given.fail("has more than 1,000 values");
  std::set<Value> all;
  for (std::size_t i = 0; i < given.size(); ++i) {
    if (!given[i] && std::is_same_v<Value, Hash>) return {};
    all.insert((given[i].*read)());
  }
  return all;
}

Criteria criteria_in(const Ledger& ledger, const Given& given) {
  given.has_only({"address", "topics", "fromBlock", "toBlock", "blockHash"});
  Criteria criteria;
  criteria.emitters = alternatives_in(given.field("address"), &Given::address);
  const Given topics = given.field("topics");
  if (topics.size() > 4) topics.fail("has more than 4 positions");
  for (std::size_t i = 0; i < topics.size(); ++i)
    criteria.topics.push_back(alternatives_in(topics[i], &Given::hash));
  const auto bound = [&ledger](const Given& block) -> std::optional<std::uint64_t> {
    if (!block || block.is("latest") || block.is("finalized") || block.is("safe") || block.is("pending"))
      return {};
    return ledger.number_of(block);
  };
  criteria.from = bound(given.field("fromBlock"));
  criteria.to = bound(given.field("toBlock"));
  if (const Given hash = given.field("blockHash")) {
    if (given.field("fromBlock") || given.field("toBlock"))
      hash.fail("can not stand beside fromBlock or toBlock");
    criteria.from = criteria.to = ledger.existing(hash).header.number;
  }
  if (criteria.from && criteria.to && *criteria.from > *criteria.to)
    given.fail("has a fromBlock behind its toBlock");
  return criteria;
}

bool matches(const Criteria& criteria, const model::Log& log) {
  if (!criteria.emitters.empty() && !criteria.emitters.contains(log.address)) return false;
  if (criteria.topics.size() > log.topics.size()) return false;
  for (std::size_t i = 0; i < criteria.topics.size(); ++i) {
    if (!criteria.topics[i].empty() && !criteria.topics[i].contains(log.topics[i])) return false;
  }
  return true;
}

struct FoundLogs {
  std::vector<std::string> logs;
  std::uint64_t next = 0;  // the first block that was not searched
};

// Whole blocks, until `to` or until it has enough for one answer.
Stepwise<FoundLogs> search_logs(Ledger& ledger, const Criteria& criteria, std::uint64_t from,
                                std::uint64_t to) {
  std::vector<std::optional<Address>> emitters(criteria.emitters.begin(), criteria.emitters.end());
  if (emitters.empty()) emitters.emplace_back();
  FoundLogs found;
  std::size_t bytes = 0;
  for (found.next = std::max(from, ledger.model.earliest()); found.next <= to;) {
    std::set<model::Location> places;
    std::uint64_t covered = to;
    for (const auto& emitter : emitters) {
      std::vector<model::Location> more;
      covered = ledger.store().find_logs(emitter, found.next, covered, more);
      places.insert(more.begin(), more.end());
      ledger.pace.spend(20 + more.size());
      co_await Pause(ledger.pace);
    }
    std::optional<model::Block> block;
    for (const model::Location& place : places) {
      if (place.block > covered) break;
      if (!block || block->header.number != place.block) {
        found.next = place.block;
        if (found.logs.size() >= most_logs || bytes >= most_answer_bytes / 2) co_return found;
        block = ledger.block(place.block);
        if (!block) continue;  // pruned meanwhile
      }
      const model::Record record = ledger.record(place.block, place.index);
      for (std::size_t log = 0; log < record.logs.size(); ++log) {
        if (matches(criteria, record.logs[log])) {
          bytes += found.logs.emplace_back(log_json(*block, place.index, record, log)).size();
          ledger.pace.spend(found.logs.back().size() / 256);
        }
        co_await Pause(ledger.pace);
      }
    }
    found.next = covered + 1;
  }
  co_return found;
}

std::string listed(const std::vector<std::string>& items) {
  List list;
  for (const std::string& item : items) list.add(item);
  return list.end();
}

Stepwise<Answer> all_logs(Ledger& ledger, Criteria criteria) {
  const std::uint64_t from = criteria.from.value_or(ledger.height());
  const std::uint64_t to = std::min(criteria.to.value_or(UINT64_MAX), ledger.height());
  const FoundLogs found = co_await search_logs(ledger, criteria, from, to);
  if (from < ledger.model.earliest()) co_return std::unexpected(ledger.pruned());
  if (found.next > to) co_return listed(found.logs);
  co_return failure(Error::over_limit,
                    "query returned more than 10000 results or 12 MiB. Try with this block range [" +
                        hex_quantity(from) + ", " + hex_quantity(found.next - 1) + "]");
}

Stepwise<Answer> polled(Ledger& ledger, std::shared_ptr<Filter> filter) {
  const std::vector<std::string> changes = co_await take_changes(ledger, filter);
  co_return listed(changes);
}

template <Filter::Kind Kind>
Plan install_filter(Ledger& ledger, const Given& params) {
  return json_text(ledger.filters.add(Filter(ledger, Kind, params[0])));
}

Plan logs_of_filter(Ledger& ledger, const Given& params) {
  const auto filter = ledger.filters.find(params[0].text());
  if (filter->kind != Filter::Kind::logs) params[0].fail("names a filter that is not for logs");
  return Work{all_logs(ledger, filter->wanted), true};
}

}  // namespace

Filter::Filter(const Ledger& ledger, Kind its_kind, const Given& criteria)
    : kind(its_kind),
      wanted(criteria_in(ledger, criteria)),
      next(kind == Kind::arrivals ? ledger.intake.arrivals() : ledger.height() + 1),
      room(ledger.filters.reserve(wanted)) {}

bool Filter::behind(const Ledger& ledger) const {
  return kind == Kind::arrivals ? next < ledger.intake.arrivals() : next <= ledger.height();
}

Stepwise<std::vector<std::string>> take_changes(Ledger& ledger, std::shared_ptr<Filter> filter) {
  std::vector<std::string> changes;
  std::uint64_t next = filter->next;
  const std::uint64_t height = ledger.height();
  if (filter->kind == Filter::Kind::arrivals) {
    for (const Hash& hash : ledger.intake.arrived_since(next)) changes.push_back(json_data(hash.view()));
    ledger.pace.spend(changes.size());
    next = ledger.intake.arrivals();
  } else if (filter->kind == Filter::Kind::logs) {
    const Criteria& wanted = filter->wanted;
    const std::uint64_t from = std::max(next, wanted.from.value_or(0)),
                        to = std::min(height, wanted.to.value_or(height));
    FoundLogs found = co_await search_logs(ledger, wanted, from, to);
    changes = std::move(found.logs);
    next = found.next > to ? height + 1 : found.next;
  } else {
    for (; next <= height && changes.size() < blocks_in_a_poll; ++next) {
      next = std::clamp(ledger.model.earliest(), next, height);
      if (const auto block = ledger.block(next)) {
        changes.push_back(filter->kind == Filter::Kind::headers ? header_fields(*block).end()
                                                                : json_data(block->hash.view()));
      }
      co_await Pause(ledger.pace);
    }
  }
  filter->next = std::max(filter->next, next);
  co_return changes;
}

std::string new_filter_id() {
  std::random_device random;
  const auto half = [&random] { return std::uint64_t{random()} << 32U | random(); };
  return hex_quantity(Word(0, 0, half() | 1ULL << 63U, half()));
}

std::shared_ptr<void> Filters::reserve(const Criteria& criteria) {
  std::size_t room = room_of_a_filter + criteria.emitters.size();
  for (const auto& each : criteria.topics) room += each.size();
  const auto now = std::chrono::steady_clock::now();
  if (*taken_ + room > room_of_a_port && now - swept_ > 1s) {
    swept_ = now;
    std::erase_if(all_, [now](const auto& each) { return now - each.second.asked > 5min; });
  }
  if (*taken_ + room > room_of_a_port)
    throw Error{Error::over_limit, "this node has too many filters and subscriptions; end some"};
  *taken_ += room;
  return {nullptr, [taken = taken_, room](void*) { *taken -= room; }};
}

std::string Filters::add(Filter filter) {
  Kept kept{std::make_shared<Filter>(std::move(filter)), std::chrono::steady_clock::now()};
  return all_.emplace(new_filter_id(), std::move(kept)).first->first;
}

std::shared_ptr<Filter> Filters::find(std::string_view id) {
  const auto found = all_.find(id);
  if (found == all_.end()) throw Error{Error::refused, "filter not found"};
  found->second.asked = std::chrono::steady_clock::now();
  return found->second.filter;
}

std::span<const Method> filter_methods() {
  using enum Method::Needs;
  static constexpr Method all[] = {
      {"eth_getLogs", 1, current,
       [](Ledger& ledger, const Given& params) -> Plan {
         return Work{all_logs(ledger, criteria_in(ledger, params[0])), true};
       }},
      {"eth_newFilter", 1, current, &install_filter<Filter::Kind::logs>},
      {"eth_newBlockFilter", 0, current, &install_filter<Filter::Kind::block_hashes>},
      {"eth_newPendingTransactionFilter", 0, current, &install_filter<Filter::Kind::arrivals>},
      {"eth_getFilterLogs", 1, current, &logs_of_filter},
      {"eth_getFilterChanges", 1, current,
       [](Ledger& ledger, const Given& params) -> Plan {
         return Work{polled(ledger, ledger.filters.find(params[0].text())), true};
       }},
      {"eth_uninstallFilter", 1, nothing,
       [](Ledger& ledger, const Given& params) -> Plan {
         return ledger.filters.remove(params[0].text()) ? "true" : "false";
       }},
  };
  return all;
}

}  // namespace quorate::api::ethereum
