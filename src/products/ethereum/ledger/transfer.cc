#include "ethereum/ledger/transfer.h"

#include <algorithm>

namespace quorate::ledger {
namespace {

constexpr std::size_t rows_of_a_part = 1024;
constexpr std::size_t bytes_of_a_part = 256U << 10U;
constexpr Duration patience = 5s;
constexpr std::uint64_t least_bytes_a_second = 20'000;  // or a liar could keep a node waiting for good
constexpr const char* wiping = "wiping";
constexpr const char* moving = "moving";

void stage(storage::Batch& batch, storage::Table table, std::string_view key, std::string value) {
  batch.put(own_table, (key::staged + std::string(1, static_cast<char>(table))).append(key),
            std::move(value));
}

}  // namespace

Headers answer(const Executor& executor, const chain::Ledger& tree, const WantHeaders& wanted) {
  chain::Helping helping;
  std::uint64_t at = wanted.after;
  while (at < tree.height() && !helping.full())
    helping.add(++at > tree.base() ? header_of(tree.known_at(at).block) : executor.kept(at, false).block);
  return {wanted.after, std::move(helping.blocks), at < tree.height()};
}

std::optional<StatePart> answer(const Executor& executor, const storage::Reader& rows,
                                const WantState& wanted) {
  if (wanted.height > executor.settled() || wanted.height + 1 < executor.earliest()) return std::nullopt;
  StatePart part{wanted.height, wanted.after};
  const auto cursor = rows.cursor(model::table::state);
  std::size_t seen = 0, bytes = 0;
  for (cursor->seek(wanted.after.str() + '\0'); cursor->valid(); cursor->next()) {
    const std::string key(cursor->key());
    std::string value = executor.store().version(key, wanted.height);
    bytes += value.size();
    if (!value.empty()) part.rows.push_back({Bytes::copy(key), Bytes::adopt(std::move(value))});
    if (++seen < rows_of_a_part && bytes < bytes_of_a_part) continue;
    part.last = Bytes::copy(key);
    return part;
  }
  for (std::uint64_t back = 0; back < std::min(blocks_in_reach, wanted.height + 1); ++back)
    part.blocks.push_back(
        Bytes::adopt(executor.store().block(wanted.height - back).value_or(model::Block()).row()));
  return part;
}

Fetch::Fetch(node::Stateful& group, const Setup& setup, Executor& executor, chain::Follower& follower,
             NodeId from)
    : group_(group), setup_(setup), executor_(executor), from_(from) {
  steps_.emplace(run(follower));
}

Fetch::Fetch(node::Stateful& group, const Setup& setup, Executor& executor)
    : group_(group), setup_(setup), executor_(executor), installs_(true) {
  steps_.emplace(install());
}

bool Fetch::fail(std::string why) {
  failure_ = std::move(why);
  return false;
}

Stepwise<bool> Fetch::run(chain::Follower& follower) {
  co_await sweep(own_table, key::staged, false);
  bool got = co_await find_goal(follower);
  if (got) got = co_await get_state();
  if (!got) co_return false;
  const std::uint64_t height = goal_->block.block.height;
  model::Meta meta;
  meta.blocks = meta.earliest = height + 1;
  meta.chain_id = setup_.charter.genesis.chain_id;
  meta.genesis = setup_.charter.hash;
  storage::Batch batch;
  batch.put(model::table::meta, std::string(model::meta_key), meta.row());
  batch.put(own_table, key::root, codec::encode(goal_->block).str());
  batch.put(own_table, key::sum, sum_.row());
  batch.put(own_table, key::install, wiping);
  installs_ = true;
  executor_.withdraw(meta.earliest);
  co_await write(std::move(batch));
  co_await install();
  co_return true;
}

// A liar can put any report into a block of its own. But that block becomes final only with those who check
// it.
// Under proof of work that holds for the heaviest chain.
Stepwise<bool> Fetch::find_goal(chain::Follower& follower) {
  const std::uint64_t most_work = follower.proven_work();
  Known tip = executor_.root();
  std::optional<Known> reporter;  // the last block with a report
  std::optional<Goal> next;       // by that report
  for (bool more = true; more;) {
    Message question = WantHeaders{tip.block.height};
    const bool answered = co_await ask(std::move(question));
    if (!answered) co_return false;
    const Headers headers = std::get<Headers>(*std::move(answer_));
    if (headers.blocks.size() > chain::Helping::most_blocks) co_return fail("it sends too many headers");
    chain::Helping seen;
    storage::Batch batch;
    for (const chain::Block& block : headers.blocks) {
      auto known = block.parent == id_of(tip.block) ? follower.examine(header_of(block), tip) : std::nullopt;
      if (!known) co_return fail("its block " + std::to_string(block.height) + " does not count");
      tip = *std::move(known);
      seen.add(tip.block);
      batch.put(own_table, key::header(block.height), executor_.header_row(tip));
      if (block.report && reporter) next = Goal{*reporter, block.report->state};
      if (block.report) reporter = tip;
      if (next && reporter->block.height <= tip.tally.final) goal_ = std::exchange(next, std::nullopt);
    }
    more = headers.more && seen.full();
    co_await write(std::move(batch));
  }
  if (tip.weight < most_work) co_return fail("another node has shown more work");
  co_return goal_ || fail("none of its final blocks has a report on a later state than this node has");
}

Stepwise<bool> Fetch::get_state() {
  const std::uint64_t height = goal_->block.block.height, bytes = StateSum::bytes_in(goal_->proof);
  const Duration began = spent_;
  for (Bytes after;;) {
    Message question = WantState{height, after};
    const bool answered = co_await ask(std::move(question));
    if (!answered) co_return false;
    const StatePart part = std::get<StatePart>(*std::move(answer_));
    if (part.rows.size() > rows_of_a_part) co_return fail("it sends too many rows");
    storage::Batch batch;
    for (const StateRow& row : part.rows) {
      // A row that came 65,536 times would not show in the sum.
      if (row.key <= after || row.value.empty()) co_return fail("its rows are not in order");
      after = row.key;
      sum_.add(row.key.view(), row.value.view());
      stage(batch, model::table::state, row.key.view(), model::sortable(height).append(row.value.view()));
      if (row.key.view().starts_with(model::code_tag))
        stage(batch, model::table::code, row.key.view().substr(1), row.value.str());
    }
    const bool whole = part.last.empty();
    if (sum_.bytes() > bytes || (whole && !stage_blocks(part.blocks, batch)))
      co_return fail("its state is not the one that the chain reports");
    if (!whole && part.last < after) co_return fail("its rows are not in order");
    if (static_cast<std::uint64_t>((spent_ - began) / 1s) > 60 + bytes / least_bytes_a_second)
      co_return fail("it is too slow");
    after = part.last;
    co_await write(std::move(batch));
    if (whole) co_return true;
  }
}

// The report has the newest, and each names the one before it.
bool Fetch::stage_blocks(const std::vector<Bytes>& rows, storage::Batch& batch) const {
  if (rows.size() != std::min(blocks_in_reach, goal_->block.block.height + 1)) return false;
  if (sum_.proof(rows.front().view()) != goal_->proof) return false;
  Hash expected = model::Block::of_row(rows.front().view()).hash;
  for (const Bytes& row : rows) {
    const model::Block block = model::Block::of_row(row.view());
    if (block.hash != expected || model::keccak(block.header.encoded()) != expected) return false;
    expected = block.header.parent;
    stage(batch, model::table::chain, model::block_key(block.header.number), block.row());
    stage(batch, model::table::index, block_key(block.hash), model::sortable(block.header.number));
  }
  return true;
}

Stepwise<bool> Fetch::install() {
  storage::Batch batch;
  if (own_row(group_.state(), key::install) == wiping) {
    for (auto table = static_cast<int>(model::table::state); table <= static_cast<int>(model::table::index);
         ++table)
      co_await sweep(static_cast<storage::Table>(table), "", false);
    co_await sweep(own_table, key::bodies, false);
    co_await sweep(own_table, key::changes, false);
    batch.put(own_table, key::install, moving);
    co_await write(std::exchange(batch, storage::Batch()));
  }
  co_await sweep(own_table, key::staged, true);
  batch.erase(own_table, key::install);
  co_await write(std::move(batch));
  co_return true;
}

// Erases all rows with the prefix, some at a time. Staged ones may go to their tables.
Stepwise<bool> Fetch::sweep(storage::Table table, std::string prefix, bool goes_live) {
  for (std::string from = prefix;;) {
    storage::Batch batch;
    auto cursor = group_.state().cursor(table);
    std::size_t bytes = 0;
    for (cursor->seek(from); cursor->valid() && cursor->key().starts_with(prefix) && bytes < bytes_of_a_part;
         cursor->next()) {
      from = cursor->key();
      bytes += 128 + cursor->value().size();
      batch.erase(table, from);
      if (goes_live)
        batch.put(static_cast<storage::Table>(from[1]), from.substr(2), std::string(cursor->value()));
    }
    cursor.reset();
    if (batch.empty()) co_return true;
    co_await write(std::move(batch));
  }
}

Stepwise<bool> Fetch::ask(Message question) {
  group_.send(from_, frame_of(question));
  question_ = std::move(question);
  answer_.reset();
  for (waited_ = Duration(); !answer_ && waited_ < patience;) co_await models::Pause(spent_pace_);
  question_.reset();
  co_return answer_ || fail("it does not answer");
}

void Fetch::hear(NodeId from, Message message) {
  if (from != from_ || !question_) return;
  const auto* headers = std::get_if<Headers>(&message);
  const auto* part = std::get_if<StatePart>(&message);
  const auto* after = std::get_if<WantHeaders>(&*question_);
  const auto* state = std::get_if<WantState>(&*question_);
  if ((headers != nullptr && after != nullptr && headers->after == after->after) ||
      (part != nullptr && state != nullptr && part->height == state->height && part->after == state->after))
    answer_ = std::move(message);
}

void Fetch::tick(Duration passed) {
  if (question_ && waited_ != Duration()) group_.send(from_, frame_of(*question_));
  waited_ += passed;
  spent_ += passed;
}

Stepwise<bool> Fetch::write(storage::Batch batch) {
  for (const Ticket ticket = group_.write(std::move(batch)); durable_ < ticket;)
    co_await models::Pause(spent_pace_);
  co_return true;
}

}  // namespace quorate::ledger
