// bank_tool SEED KEYSPACE=[USER:PASSWORD@]ENDPOINTS...: clients move money within and across keyspaces, and
// audit all of them at once. Each line on standard input is answered with their counts. At its end the
// history is judged.
#include <atomic>
#include <iostream>
#include <mutex>
#include <thread>

#include <fmt/format.h>

#include "check/serializability.h"
#include "client/across.h"
#include "client/etcd.h"
#include "core/rng.h"

namespace quorate::faults {
namespace {

namespace pb = etcdserverpb;
using check::Transaction;
using End = Transaction::End;

constexpr std::uint32_t accounts = 8;  // "bank/0" to "bank/7", in each keyspace
constexpr std::uint64_t tellers = 4;

// It holds "STAMP BALANCE", and begins absent, with nothing. No two writes have one stamp.
struct Account {
  std::uint64_t stamp = 0;
  std::int64_t balance = 0;
  std::int64_t mod = 0;

  static Account in(const pb::RangeResponse& range) {
    if (range.kvs().empty()) return {};
    const std::string& text = range.kvs(0).value();
    return {std::stoull(text), std::stoll(text.substr(text.find(' '))), range.kvs(0).mod_revision()};
  }
};

std::string key_of(std::uint32_t account) { return fmt::format("bank/{}", account % accounts); }

struct Books {
  std::vector<std::pair<std::string, client::Options>> keyspaces;
  std::atomic<std::int64_t> clock = 0;  // also gives the stamps
  std::atomic<std::uint64_t> within = 0, across = 0, audits = 0, unknown = 0;
  std::mutex mutex;
  std::vector<Transaction> history;
  std::string wrong;
};

class Teller {
 public:
  Teller(Books& books, std::uint64_t seed) : books_(books), rng_(seed) {
    for (const auto& [name, options] : books.keyspaces)
      clients_.push_back(std::make_unique<client::Client>(options));
  }

  void work() {
    std::this_thread::sleep_for(rng_.between(0ms, 20ms));
    for (const auto& each : clients_) {
      if (rng_.chance(0.1)) each->next_endpoint();
    }
    rng_.chance(0.15) ? void(audit()) : transfer();
  }

  bool audit() {
    Transaction done{++books_.clock};
    std::vector<client::KeyspacePart> parts;
    for (std::uint32_t account = 0; account < all(); ++account) {
      if (account % accounts == 0) parts.push_back(part_of(account));
      parts.back().txn.add_success()->mutable_request_range()->set_key(key_of(account));
    }
    const auto read = client::transact(parts);
    std::int64_t sum = 0;
    for (std::uint32_t account = 0; account < all(); ++account) {
      if (!read || !read->responses.at(parts[account / accounts].keyspace)) return false;
      const pb::TxnResponse& response = *read->responses.at(parts[account / accounts].keyspace);
      const Account found =
          Account::in(response.responses(static_cast<int>(account % accounts)).response_range());
      done.reads.push_back({account, found.stamp});
      sum += found.balance;
    }
    record(std::move(done), End::committed);
    ++books_.audits;
    const std::lock_guard lock(books_.mutex);
    if (sum != 0) books_.wrong = fmt::format("the bank has {}", sum);
    return true;
  }

 private:
  [[nodiscard]] std::uint32_t all() const { return accounts * static_cast<std::uint32_t>(clients_.size()); }
  [[nodiscard]] client::KeyspacePart part_of(std::uint32_t account) const {
    return {books_.keyspaces[account / accounts].first, clients_[account / accounts].get()};
  }

  void record(Transaction done, End end) {
    done.returned = ++books_.clock;
    done.end = end;
    books_.unknown += end == End::unknown ? 1 : 0;
    const std::lock_guard lock(books_.mutex);
    books_.history.push_back(std::move(done));
  }

  std::optional<Account> read(std::uint32_t account) {
    Transaction done{++books_.clock};
    pb::RangeRequest request;
    request.set_key(key_of(account));
    const auto response = clients_[account / accounts]->call(client::rpc::range, request);
    if (!response) return std::nullopt;
    done.reads.push_back({account, Account::in(*response).stamp});
    record(std::move(done), End::committed);
    return Account::in(*response);
  }

  static End end_of(const client::Status& error) {
    return error.may_have_happened && !error.message.ends_with("nothing was written") ? End::unknown
                                                                                      : End::aborted;
  }

  void transfer() {
    const auto from = static_cast<std::uint32_t>(rng_.below(all()));
    const auto to = static_cast<std::uint32_t>((from + 1 + rng_.below(all() - 1)) % all());
    auto amount = static_cast<std::int64_t>(rng_.between(1, 99));
    Transaction done;
    std::vector<client::KeyspacePart> parts{part_of(from)};
    for (const std::uint32_t account : {from, to}) {
      const auto was = read(account);
      if (!was) return;
      if (account / accounts != from / accounts) parts.push_back(part_of(account));
      pb::Compare& compare = *parts.back().txn.add_compare();
      compare.set_key(key_of(account));
      compare.set_target(pb::Compare::MOD);
      compare.set_mod_revision(was->mod);
      done.writes.push_back({account, static_cast<std::uint64_t>(++books_.clock), was->stamp});
      pb::PutRequest& put = *parts.back().txn.add_success()->mutable_request_put();
      put.set_key(key_of(account));
      amount = -amount;
      put.set_value(fmt::format("{} {}", done.writes.back().value, was->balance + amount));
    }
    done.called = ++books_.clock;
    End end = End::aborted;
    if (parts.size() == 1) {
      const auto answer = parts[0].cluster->call(client::rpc::txn, parts[0].txn);
      end = !answer ? end_of(answer.error()) : answer->succeeded() ? End::committed : End::aborted;
    } else {
      const auto answer = client::transact(parts);
      end = !answer ? end_of(answer.error()) : answer->succeeded ? End::committed : End::aborted;
    }
    if (end == End::committed) ++(parts.size() == 1 ? books_.within : books_.across);
    record(std::move(done), end);
  }

  Books& books_;
  Rng rng_;
  std::vector<std::unique_ptr<client::Client>> clients_;
};

std::expected<client::Options, std::string> options_of(const std::string& text) {
  const std::size_t at = text.find('@');
  const auto endpoints = client::parse_endpoints(text.substr(at + 1));
  if (!endpoints) return std::unexpected(endpoints.error());
  client::Options options;
  options.endpoints = *endpoints;
  options.command_timeout = std::chrono::seconds(10);
  if (at == std::string::npos) return options;
  const std::size_t colon = text.find(':');
  const auto known = client::log_in(options, text.substr(0, colon), text.substr(colon + 1, at - colon - 1));
  if (!known) return std::unexpected(known.error().message);
  return options;
}

void tell(const Books& books) {
  std::cout << fmt::format("{} within, {} across, {} audits, {} without an answer", books.within.load(),
                           books.across.load(), books.audits.load(), books.unknown.load())
            << std::endl;
}

int run_bank(Books& books, std::uint64_t seed) {
  {
    std::vector<std::jthread> threads;
    for (std::uint64_t i = 0; i < tellers; ++i) {
      threads.emplace_back([&books, seed, i](const std::stop_token& stop) {
        for (Teller teller(books, seed * tellers + i); !stop.stop_requested();) teller.work();
      });
    }
    for (std::string line; std::getline(std::cin, line);) tell(books);
  }
  Teller last(books, seed);
  for (const auto deadline = client::Clock::now() + 2min; !last.audit(); std::this_thread::sleep_for(100ms)) {
    if (client::Clock::now() < deadline) continue;
    books.wrong = "the last audit gets no answer";
    break;
  }
  tell(books);
  const auto anomaly = check::strict_serializability_violation(books.history);
  if (!books.wrong.empty()) std::cout << "FAILED " << books.wrong << '\n';
  if (anomaly) std::cout << "FAILED " << *anomaly << '\n';
  return books.wrong.empty() && !anomaly ? 0 : 1;
}

}  // namespace
}  // namespace quorate::faults

int main(int count, char** words) {
  quorate::faults::Books books;
  for (int i = 2; i < count; ++i) {
    const std::string word = words[i];
    const auto options = quorate::faults::options_of(word.substr(word.find('=') + 1));
    if (options) books.keyspaces.emplace_back(word.substr(0, word.find('=')), *options);
    if (!options) std::cerr << options.error() << '\n';
  }
  if (count > 2 && std::ssize(books.keyspaces) == count - 2)
    return quorate::faults::run_bank(books, std::stoull(words[1]));
  std::cerr << "usage: bank_tool SEED KEYSPACE=[USER:PASSWORD@]ENDPOINTS...\n";
  return 2;
}
