// Brings this node's transactions into the log. It keeps one bundle in flight, so bundles grow with the load.
// It also proposes the node's genesis, and where members may lie it tells the node's clock once a second.
#pragma once

#include <deque>
#include <map>
#include <set>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "api/ethereum/backend.h"
#include "api/ethereum/text.h"
#include "models/ethereum/pool.h"

namespace quorate::api::ethereum {

class Sequencer {
 public:
  // `news`: the head has moved, or the pool has taken a transaction.
  Sequencer(boost::asio::io_context& io, Backend& backend, std::string name, std::function<void()> news);
  ~Sequencer();
  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  void start(const std::optional<model::Genesis>& genesis);  // nothing: it takes that of the others
  void stop();
  // Why this node serves no ledger. Empty: it does.
  [[nodiscard]] std::string obstacle() const;

  // Replies with the hash once the transaction is final, or at once if it has to wait for an earlier nonce.
  void submit(const Bytes& raw, Reply reply);
  [[nodiscard]] const model::Pool& pool() const { return pool_; }
  [[nodiscard]] std::uint64_t next_timestamp() const;  // that a block would get now

  // The last transactions that the pool has taken, numbered from the start of the process.
  [[nodiscard]] std::uint64_t arrivals() const { return arrivals_; }
  [[nodiscard]] std::vector<Hash> arrived_since(std::uint64_t number) const;

 private:
  [[nodiscard]] std::expected<Hash, std::string> admit(const Bytes& raw);
  void tick();
  void look_soon();
  void follow_head();
  void propose();
  void hear(const std::vector<Hash>& offered, const replica::Outcome<Bytes>& outcome);
  void tell(const Hash& hash, model::Refusal why);

  Backend& backend_;
  model::EthereumModel& model_;
  std::string name_;
  std::function<void()> news_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> running_ = std::make_shared<bool>(true);

  Bytes genesis_;  // its command, until the ledger has one
  std::optional<Hash> genesis_hash_;
  std::uint64_t vote_again_at_ = 0;

  model::Pool pool_;
  std::map<Hash, std::vector<Reply>> waiters_;
  std::set<Address> moving_;  // senders in blocks that are not committed yet
  std::set<Address> moved_;   // and in those that are
  std::deque<Hash> arrived_;
  std::uint64_t arrivals_ = 0;
  bool looks_soon_ = false;
  bool in_flight_ = false;
  bool resting_ = false;  // after a failure, until the next tick
  std::uint64_t told_clock_ = 0;
  std::uint64_t tries_left_ =
      3;  // to move an old agreed time by its clock alone; then transactions go anyway
};

}  // namespace quorate::api::ethereum
