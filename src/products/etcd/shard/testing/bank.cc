#include "etcd/shard/testing/bank.h"

#include <algorithm>
#include <set>

#include <fmt/format.h>

#include "check/serializability.h"
#include "etcd/shard/testing/requests.h"

namespace quorate::shard::testing {
namespace {

using check::Transaction;
using End = Transaction::End;
using Answered = std::optional<Result>;

constexpr Duration stormy_time = 4s;
constexpr std::uint32_t accounts = 6;   // "a0" to "a5", in each keyspace
constexpr std::uint32_t registers = 3;  // "a6" to "a8", in the first

// An account holds "STAMP BALANCE", and begins absent, with nothing.
struct Cell {
  std::uint64_t stamp = 0;
  std::int64_t balance = 0;
  Revision mod = 0;

  static Cell of(const mvccpb::KeyValue& record) {
    const std::string& text = record.value();
    return text.empty()
               ? Cell()
               : Cell{std::stoull(text), std::stoll(text.substr(text.find(' '))), record.mod_revision()};
  }
};

std::string key_of(std::uint32_t cell) { return "a" + std::to_string(cell % 10); }
bool is_good(const Answered& answer) { return answer && answer->error == Error::none; }
bool says_nothing_happened(const Answered& answer) {
  return answer &&
         (answer->body.view().ends_with("nothing was written") || answer->error == Error::lease_not_found);
}

class Bank {
 public:
  Bank(std::uint64_t seed, Tamper tamper) : world_(seed, 2, {}, std::move(tamper)), rng_(world_.rng) {
    if (seed % 4 == 0) shards_from_[0] = shards_from_[1] = world_.now + stormy_time / 2;
    if (seed % 4 == 1) shards_from_[1] = Instant::max();
  }

  Verdict run() {
    world_.lossy = true;
    for (int i = 0; i < 4; ++i) client();
    for (std::size_t keyspace = 0; keyspace < 2; ++keyspace) operate(keyspace);
    for (std::size_t i = 0; i < watchers_.size(); ++i) watch(i);
    storm();
    world_.run_for(stormy_time);
    world_.lossy = false;
    stormy_ = false;
    if (!world_.run_until([this] { return busy_ == 0; }, 2min)) world_.fail("a client waits for ever");
    world_.run_for(8s);
    world_.await(judge_the_end());
    watching_ = false;
    world_.run_for(1s);
    judge_revisions();
    judge_watchers();
    if (const auto anomaly = check::strict_serializability_violation(history_)) world_.fail(*anomaly);
    verdict_.failure = world_.audit();
    return verdict_;
  }

 private:
  struct Stamped {  // an answer of the first keyspace
    std::int64_t called, returned;
    Revision revision;
    std::size_t events;  // that it made
  };
  struct Watched {
    std::map<Revision, std::vector<mvccpb::Event>> events;
    std::vector<std::pair<Revision, Revision>> gaps;  // that were compacted
    Revision next = 1;
  };

  Node* node(std::size_t keyspace) {
    const auto& nodes = world_.keyspaces[keyspace]->nodes;
    for (std::size_t i = 0, first = rng_.below(nodes.size()); i < nodes.size(); ++i) {
      if (Node* each = nodes[(first + i) % nodes.size()].get(); each->gateway) return each;
    }
    return nullptr;
  }
  template <class Request>
  Future<Answered> ask(std::size_t keyspace, Request request) {
    Node* at = node(keyspace);
    if (at == nullptr) co_return std::nullopt;
    const std::int64_t called = ++clock_;
    Answered answer;
    if constexpr (std::is_same_v<Request, Bytes>) {
      answer = co_await world_.outlive(at->execute(request));
    } else {
      answer = co_await world_.outlive(at->read(request));
    }
    if (keyspace == 0 && is_good(answer)) answers_.push_back({called, ++clock_, answer->revision, 0});
    co_return answer;
  }
  void record(Transaction done, const Answered& answer, bool succeeded) {
    done.returned = ++clock_;
    done.end = is_good(answer)                 ? (succeeded ? End::committed : End::aborted)
               : says_nothing_happened(answer) ? End::aborted
                                               : End::unknown;
    verdict_.unknown += done.end == End::unknown ? 1 : 0;
    history_.push_back(std::move(done));
  }

  // Cells 10 to 15 are the accounts of the second keyspace.
  Future<std::optional<Cell>> read_cell(std::uint32_t cell) {
    Transaction read{++clock_};
    const Answered answer = co_await ask(cell / 10, range_of(key_of(cell)));
    if (!is_good(answer)) co_return std::nullopt;
    const auto response = response_in<pb::RangeResponse>(answer->body);
    const Cell found = response.kvs().empty() ? Cell() : Cell::of(response.kvs(0));
    read.reads.push_back({cell, found.stamp});
    record(std::move(read), answer, true);
    co_return found;
  }

  void change(pb::TxnRequest& txn, Transaction& done, std::uint32_t cell, const Cell& was, std::int64_t by) {
    auto& compare = *txn.add_compare();
    compare.set_key(key_of(cell));
    compare.set_target(pb::Compare::MOD);
    compare.set_mod_revision(was.mod);
    *txn.add_success()->mutable_request_put() =
        put_of(key_of(cell), fmt::format("{} {}", ++stamp_, was.balance + by));
    done.writes.push_back({cell, stamp_, was.stamp});
  }

  Future<Nothing> transfer(bool across) {
    const std::uint32_t keyspace = !across && rng_.chance(0.25) ? 1 : 0;
    const auto from = static_cast<std::uint32_t>(rng_.below(accounts));
    const auto to = static_cast<std::uint32_t>(across ? 10 + rng_.below(accounts)
                                                      : (from + 1 + rng_.below(accounts - 1)) % accounts);
    const auto source = co_await read_cell(10 * keyspace + from);
    const auto target = co_await read_cell(10 * keyspace + to);
    if (!source || !target) co_return Nothing();
    const auto amount = static_cast<std::int64_t>(rng_.between(1, 99));
    Transaction done{++clock_};
    pb::TxnRequest txn;
    pb::TxnRequest abroad;
    change(txn, done, 10 * keyspace + from, *source, -amount);
    change(across ? abroad : txn, done, 10 * keyspace + to, *target, amount);
    Future<Answered> running =
        across ? run_across(txn, abroad) : ask(keyspace, command_of(etcd::Op::txn, txn));
    const Answered answer = co_await running;
    const bool succeeded = is_good(answer) && response_in<pb::TxnResponse>(answer->body).succeeded();
    if (succeeded && !across && keyspace == 0) answers_.back().events = 2;
    (across ? verdict_.across : verdict_.transfers) += succeeded ? 1 : 0;
    record(std::move(done), answer, succeeded);
    co_return Nothing();
  }

  // The client may vanish between any two steps.
  Future<Answered> run_across(pb::TxnRequest first, pb::TxnRequest second) {
    const Result aborted{Error::unavailable, 0, Bytes::literal("nothing was written")};
    const std::string secret = std::to_string(++stamp_);
    Node* leader = node(0);
    if (leader == nullptr) co_return aborted;
    const auto one = co_await world_.outlive(leader->gateway->hold(Who(), first, secret, std::nullopt));
    Node* follower = node(1);
    if (!one || !*one || follower == nullptr || rng_.chance(0.03)) co_return aborted;
    const std::optional<Foreign> led_by = Foreign{1, (*one)->revision};
    const auto two = co_await world_.outlive(follower->gateway->hold(Who(), second, secret, led_by));
    if (!two || !*two || !leader->gateway || rng_.chance(0.03)) co_return aborted;
    const Transactions::Conclusion conclusion{
        secret, true, (*one)->compares_hold && (*two)->compares_hold, {{2, (*two)->revision}}};
    const auto decided = co_await world_.outlive(leader->gateway->transactions().conclude(conclusion));
    const Answered answer = decided ? Answered(decided->value_or(aborted)) : std::nullopt;
    if (!follower->gateway || rng_.chance(0.1)) co_return answer;
    // The second keyspace knows the outcome too.
    const auto followed = co_await world_.outlive(follower->gateway->transactions().conclude(conclusion));
    if (!followed || (*followed && !is_good(*followed))) co_return answer;
    if (is_good(answer) && !*followed) world_.fail("one keyspace commits, and the other aborts");
    co_return is_good(answer) || says_nothing_happened(answer) ? answer
                                                               : Answered(followed->value_or(aborted));
  }

  Future<Nothing> write_blindly() {
    Transaction done{++clock_};
    pb::TxnRequest txn;
    for (std::uint32_t cell = accounts; cell < accounts + registers; ++cell) {
      if (rng_.chance(0.5) && (cell + 1 != accounts + registers || !done.writes.empty())) continue;
      *txn.add_success()->mutable_request_put() = put_of(key_of(cell), fmt::format("{} 0", ++stamp_));
      done.writes.push_back({cell, stamp_});
    }
    const Answered answer = co_await ask(0, command_of(etcd::Op::txn, txn));
    if (is_good(answer)) {
      answers_.back().events = done.writes.size();
      const auto response = response_in<pb::TxnResponse>(answer->body);
      for (int i = 0; i < response.responses_size(); ++i)
        done.writes.at(static_cast<std::size_t>(i)).replaced =
            Cell::of(response.responses(i).response_put().prev_kv()).stamp;
    }
    record(std::move(done), answer, true);
    co_return Nothing();
  }

  // In pages, which must be of one snapshot. Gives the sum.
  Future<std::optional<std::int64_t>> read_all(std::size_t keyspace) {
    Transaction read{++clock_};
    std::map<std::string, Cell> cells;
    pb::RangeRequest page = range_of("a", "b");
    page.set_limit(static_cast<std::int64_t>(rng_.below(3) * 4));
    Answered answer;
    for (bool more = true; more;) {
      answer = co_await ask(keyspace, page);
      if (!is_good(answer)) co_return std::nullopt;
      const auto response = response_in<pb::RangeResponse>(answer->body);
      for (const auto& record : response.kvs()) cells[record.key()] = Cell::of(record);
      more = response.more();
      if (more) page.set_key(cells.rbegin()->first + '\0');
      if (page.revision() == 0) page.set_revision(answer->revision);
    }
    std::int64_t sum = 0;
    for (std::uint32_t cell = 0; cell < accounts + registers; ++cell) {
      read.reads.push_back({static_cast<std::uint32_t>(10 * keyspace + cell), cells[key_of(cell)].stamp});
      sum += cells[key_of(cell)].balance;
    }
    record(std::move(read), answer, true);
    co_return sum;
  }

  // Who finds the range empty takes it, with a key of its own.
  Future<Nothing> take_the_seat() {
    pb::TxnRequest txn;
    auto& compare = *txn.add_compare();
    compare.set_key("s");
    compare.set_range_end("t");
    compare.set_target(pb::Compare::CREATE);
    *txn.add_success()->mutable_request_put() = put_of(fmt::format("s{}", rng_.below(4)), "");
    *txn.add_success()->mutable_request_range() = range_of("s", "t");
    const Answered answer = co_await ask(0, command_of(etcd::Op::txn, txn));
    const auto response = response_in<pb::TxnResponse>(is_good(answer) ? answer->body : Bytes());
    if (response.succeeded() && response.responses(1).response_range().count() != 1)
      world_.fail("two have the seat");
    if (rng_.chance(0.6)) co_return Nothing();
    pb::DeleteRangeRequest leave;
    leave.set_key("s");
    leave.set_range_end("t");
    co_await ask(0, command_of(etcd::Op::delete_range, leave));
    co_return Nothing();
  }

  Future<Nothing> lease_keys() {
    const auto lease = static_cast<LeaseId>(++stamp_);
    co_await ask(0, grant_of(lease, 1));
    for (const char* front : {"l", "m", "z"})
      co_await ask(0, command_of(etcd::Op::put, put_of(fmt::format("{}/{}", front, lease), "", lease)));
    if (rng_.chance(0.5)) co_await ask(0, revocation_of(lease));
    co_return Nothing();
  }

  Future<Nothing> client() {
    ++busy_;
    while (stormy_) {
      const std::uint64_t kind = rng_.below(20);
      if (kind < 9) co_await transfer(kind < 3);
      if (kind >= 9 && kind < 13) co_await write_blindly();
      if (kind >= 13 && kind < 16) co_await read_all(0);
      if (kind >= 14 && kind < 16) co_await read_all(1);
      if (kind >= 16 && kind < 19) co_await take_the_seat();
      if (kind == 19) co_await lease_keys();
      co_await world_.sleep(rng_.between(0ms, 20ms));
    }
    --busy_;
    co_return Nothing();
  }

  Future<Nothing> operate(std::size_t keyspace) {
    static constexpr const char* places[] = {"a1", "a2", "a4", "a5", "a7", "a8", "m", "s1", "s2", "z"};
    ++busy_;
    while (stormy_) {
      co_await world_.sleep(rng_.between(20ms, keyspace == 0 ? 250ms : 600ms));
      Node* at = node(keyspace);
      if (at == nullptr) continue;
      const auto shards = at->root().shards();
      if (rng_.chance(0.15)) {
        co_await ask(keyspace, compaction_of(at->root().revision() - static_cast<Revision>(rng_.below(30))));
        continue;
      }
      if (world_.now < shards_from_[keyspace]) continue;
      const std::vector<std::string> cuts{places[rng_.below(10)], places[rng_.below(10)],
                                          places[rng_.below(10)]};
      Future<std::string> changing =
          shards.size() > 3 && rng_.chance(0.6)
              ? at->gateway->merge(shards[1 + rng_.below(shards.size() - 1)]->span.begin)
              : at->gateway->split(cuts);
      const auto objection = co_await world_.outlive(changing);
      verdict_.reshapes += objection && objection->empty() ? 1 : 0;
    }
    --busy_;
    co_return Nothing();
  }

  Future<Nothing> storm() {
    while (stormy_) {
      world_.harm();
      co_await world_.sleep(rng_.between(20ms, 500ms));
    }
    co_return Nothing();
  }

  // It goes on where it was, at any node.
  Future<Nothing> watch(std::size_t index) {
    Watched& seen = watchers_[index];
    while (watching_) {
      co_await world_.sleep(5ms);
      Node* at = node(0);
      if (at == nullptr) continue;
      const std::uint64_t life = at->life;
      const auto ready = std::make_shared<bool>(true);
      const etcd::WatchId id =
          at->watches().add({"a", std::string(1, '\0'), seen.next}, [ready] { *ready = true; });
      for (bool gone = false; watching_ && at->life == life && !gone;) {
        if (std::exchange(*ready, false)) gone = !take_events(at->watches().poll(id, 200), seen, *ready);
        if (!gone) seen.next = std::max(seen.next, at->watches().reached(id, 0) + 1);
        co_await world_.sleep(5ms);
      }
      if (at->life == life) at->watches().remove(id);
    }
    co_return Nothing();
  }

  bool take_events(const etcd::WatchBatch& batch, Watched& seen, bool& ready) {
    for (std::size_t i = 0; i < batch.events.size(); ++i) {
      if (batch.revisions[i] < seen.next || (i != 0 && batch.revisions[i] < batch.revisions[i - 1]))
        world_.fail(fmt::format("a watcher got revision {} after a later one, or after progress",
                                batch.revisions[i]));
      seen.events[batch.revisions[i]].push_back(response_in<mvccpb::Event>(batch.events[i]));
    }
    verdict_.events += batch.events.size();
    seen.next = std::max(seen.next, batch.revision + 1);
    ready = batch.more;
    if (batch.compact_revision == 0) return true;
    seen.gaps.emplace_back(std::exchange(seen.next, batch.compact_revision), batch.compact_revision);
    return false;
  }

  Future<Nothing> judge_the_end() {
    const auto first = co_await read_all(0);
    const auto second = co_await read_all(1);
    if (!first || !second) world_.fail("the keyspaces do not answer when all is well again");
    if (first && second && *first + *second != 0)
      world_.fail(fmt::format("the bank has {}", *first + *second));
    const Answered left = co_await ask(0, range_of("l", std::string(1, '\0')));
    const auto response = response_in<pb::RangeResponse>(is_good(left) ? left->body : Bytes());
    for (const auto& record : response.kvs()) {
      if (record.lease() != 0) world_.fail("a key has outlived its lease");
    }
    for (const auto& keyspace : world_.keyspaces) {
      const Sequencer& root = keyspace->nodes[0]->root();
      const auto kept =
          std::ranges::count_if(keyspace->shards, [](const auto& each) { return !each.second->dropped; });
      if (!root.transactions().empty() || !root.endings().empty() || root.reshape() || root.purging() ||
          kept != std::ssize(root.shards()))
        world_.fail("the keyspace does not come to rest");
    }
    co_return Nothing();
  }

  void judge_revisions() {
    std::set<Revision> taken;
    for (const Stamped& later : answers_) {
      if (later.events != 0 && !taken.insert(later.revision).second)
        world_.fail("two writes have one revision");
      for (const Stamped& earlier : answers_) {
        if (earlier.returned > later.called) break;
        if (later.revision < earlier.revision + (later.events != 0 ? 1 : 0))
          return world_.fail("a revision goes back");
      }
    }
  }

  void judge_watchers() {
    for (Watched& seen : watchers_) {
      const auto missed = [&](Revision revision) {
        return std::ranges::any_of(
            seen.gaps, [&](const auto& gap) { return gap.first <= revision && revision < gap.second; });
      };
      for (const Stamped& write : answers_) {
        if (write.events != 0 && !missed(write.revision) &&
            seen.events[write.revision].size() != write.events)
          world_.fail(fmt::format("a watcher lacks events of revision {}", write.revision));
      }
      std::map<std::string, Revision> ends;
      for (const auto& [revision, events] : seen.events) {
        for (const mvccpb::Event& event : events) {
          const std::string& key = event.kv().key();
          if (event.type() == mvccpb::Event::DELETE && key[1] == '/' &&
              ends.try_emplace(key.substr(2), revision).first->second != revision)
            world_.fail("the keys of a lease vanish at two revisions");
        }
      }
    }
  }

  World world_;
  Rng& rng_;
  Instant shards_from_[2] = {};
  std::vector<Transaction> history_;
  std::vector<Stamped> answers_;
  std::vector<Watched> watchers_{2};
  std::int64_t clock_ = 0;
  std::uint64_t stamp_ = 0;
  int busy_ = 0;
  bool stormy_ = true;
  bool watching_ = true;
  Verdict verdict_;
};

}  // namespace

Verdict run_bank(std::uint64_t seed, Tamper tamper) { return Bank(seed, std::move(tamper)).run(); }

}  // namespace quorate::shard::testing
