#include "quorate/detail/guest.h"

#include <algorithm>

#include "core/codec.h"
#include "quorate/detail/exception.h"

namespace quorate::embedding {
namespace {

constexpr char went_well = '+';
constexpr char never = '-';
constexpr char not_now = '?';
constexpr std::string_view complete_row = "guest/complete";
constexpr std::size_t page_bytes = 1U << 20U;
constexpr std::size_t most_dumps = 4;  // one that its reader has left keeps an old state alive

Bytes marked(char mark, std::string_view bytes) {
  std::string all(1, mark);
  return Bytes::adopt(std::move(all.append(bytes)));
}

bool is(Errand errand, const Bytes& bytes) { return bytes.view().starts_with(static_cast<char>(errand)); }
Bytes being_restored() { return marked(not_now, "the keyspace is being restored"); }
Bytes has_no_store() {
  return marked(never, "a plain models::Model has no store whose bytes could be counted");
}

std::optional<Bytes> well(const std::optional<Bytes>& result) {
  return result ? std::optional(marked(went_well, result->view())) : std::nullopt;
}

std::optional<Bytes> as_own(const std::optional<Bytes>& command) {
  return command ? std::optional(for_guest(Errand::own, command->view())) : std::nullopt;
}

}  // namespace

Bytes for_guest(Errand errand, std::string_view bytes) { return marked(static_cast<char>(errand), bytes); }

Result<std::string> from_guest(const Bytes& result) {
  std::string rest = result.slice(1).str();
  if (result.view().starts_with(went_well)) return rest;
  const bool later = result.view().starts_with(not_now);
  return std::unexpected(Error{later ? Error::Code::unavailable : Error::Code::invalid, std::move(rest)});
}

Guest::Guest(std::unique_ptr<models::Model> own, bool restored) : own_(std::move(own)), restored_(restored) {
  if (auto* machine = dynamic_cast<StateMachine*>(own_.get())) quota_.emplace(*machine);
}

void Guest::open(storage::Engine& state) {
  state_ = &state;
  std::string ignored;
  loading_ = restored_ && !state.get(storage::Table::system, complete_row, ignored);
  if (loading_) return;
  own_->open(state);
  if (quota_) quota_->open(state);
}

Bytes Guest::apply(const Bytes& command, storage::Transaction& txn) {
  if (!is(Errand::own, command) && !is(Errand::quota, command)) return load(command, txn);
  if (loading_) return being_restored();
  if (is(Errand::quota, command)) return set_quota(command.slice(1));
  if (!quota_) return marked(went_well, own_->apply(command.slice(1), txn).view());
  const auto result = quota_->execute(command.view().substr(1));
  return result ? marked(went_well, *result) : marked(never, result.error().message);
}

Bytes Guest::set_quota(const Bytes& command) {
  if (!quota_) return has_no_store();
  quota_->set(codec::decode<std::uint64_t>(command).value_or(0));
  return marked(went_well, "");
}

std::optional<Bytes> Guest::begin_at(const models::Place& place, const Bytes& command,
                                     storage::Transaction& txn, models::Pace& pace) {
  if (quota_) quota_->set_log_index(place.index);
  if (loading_ || quota_ || !is(Errand::own, command)) return begin(command, txn, pace);
  command_ = command.slice(1);
  return well(own_->begin_at(place, command_, txn, pace));
}

std::optional<Bytes> Guest::go_on() { return well(own_->go_on()); }

// A page that comes again has the same rows. One that comes behind the end would undo later commands.
Bytes Guest::load(const Bytes& command, storage::Transaction& txn) {
  if (is(Errand::complete, command) && std::exchange(loading_, false)) {
    txn.put(storage::Table::system, complete_row, std::string("1"));
    own_->open(*state_);
    own_->forget_nodes(txn);
    open(*state_);
  }
  if (is(Errand::complete, command)) return marked(went_well, "");
  auto page = codec::decode<Page>(command.slice(1));
  if (!page || !loading_) return marked(never, "the keyspace takes no rows");
  for (const Row& row : page->rows) {
    if (row.table != 0 && row.table < storage::table_count)
      txn.put(storage::Table(row.table), row.key.view(), Bytes::copy(row.value.view()));
  }
  return marked(went_well, "");
}

void Guest::prefetch_for(std::span<const std::string_view> commands) {
  std::vector<std::string_view> own;
  for (const std::string_view command : commands) {
    if (command.starts_with(static_cast<char>(Errand::own))) own.push_back(command.substr(1));
  }
  if (!loading_) own_->prefetch_for(own);
}

void Guest::settle(storage::Transaction& txn) {
  if (loading_) return;
  own_->settle(txn);
  if (quota_) quota_->settle(txn);
}

void Guest::committed(Index index) {
  if (!loading_) own_->committed(index);
}

std::optional<Bytes> Guest::periodic(const models::ClockReading& now) {
  return loading_ ? std::nullopt : as_own(own_->periodic(now));
}

std::optional<Bytes> Guest::diverged(NodeId member) {
  return loading_ ? std::nullopt : as_own(own_->diverged(member));
}

Bytes Guest::query(const Bytes& request) {
  if (loading_) return being_restored();
  if (is(Errand::dump, request)) return dump(request.slice(1));
  if (is(Errand::quota, request))
    return quota_ ? marked(went_well, codec::encode(quota_->usage()).view()) : has_no_store();
  try {
    return marked(went_well, own_->query(request.slice(1)).view());
  } catch (...) {
    return marked(never, "the state machine threw: " + exception_text());
  }
}

Bytes Guest::dump(const Bytes& request) {
  Place place = codec::decode<Place>(request).value_or(Place());
  auto found = std::ranges::find(dumps_, place.dump, &Dump::first);
  // The first question may come twice. All pages must be of one moment.
  if (place.table == 0 && found == dumps_.end()) {
    if (dumps_.size() >= most_dumps) dumps_.erase(dumps_.begin());
    found = dumps_.emplace(dumps_.end(), place.dump, state_->snapshot());
  }
  if (found == dumps_.end()) return marked(not_now, "the replica has lost the state that was being saved");
  if (place.table >= storage::table_count) {
    dumps_.erase(found);
    return marked(went_well, "");
  }
  place.table = std::max<std::uint8_t>(place.table, 1);
  Page page;
  std::size_t bytes = 0;
  for (; place.table < storage::table_count && !page.next; ++place.table, place.key = {}) {
    const auto cursor = found->second->cursor(storage::Table(place.table));
    for (cursor->seek(place.key.view()); cursor->valid() && bytes < page_bytes; cursor->next()) {
      page.rows.push_back({place.table, Bytes::copy(cursor->key()), Bytes::copy(cursor->value())});
      bytes += cursor->key().size() + cursor->value().size() + sizeof(Row);
    }
    if (cursor->valid()) page.next = Place{place.dump, place.table, Bytes::copy(cursor->key())};
  }
  return marked(went_well, codec::encode(page).view());
}

}  // namespace quorate::embedding
