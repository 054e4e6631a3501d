// Brings this node's transactions into the log. It keeps one bundle in flight, so bundles grow with the load.
// It also proposes the node's genesis, and where members may lie it tells the node's clock once a second.
#pragma once

#include <map>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "ethereum/api/backend.h"
#include "ethereum/model/ethereum_model.h"

namespace quorate::api::ethereum {

class Sequencer {
 public:
  struct Log {
    const model::EthereumModel& model;
    std::function<bool()> members_may_lie;
    std::function<void(Bytes command, replica::Done done)> propose;
  };
  Sequencer(boost::asio::io_context& io, Log log, model::Intake& intake, std::string name);
  ~Sequencer();
  Sequencer(const Sequencer&) = delete;
  Sequencer& operator=(const Sequencer&) = delete;

  void start(const std::optional<model::Genesis>& genesis);  // nothing: it takes that of the others
  void stop();
  // Why this node serves no ledger. Empty: it does.
  [[nodiscard]] std::string obstacle() const;

  // Replies with the hash once the transaction is final, or at once if it has to wait for an earlier nonce.
  void submit(const Bytes& raw, Reply reply);
  [[nodiscard]] std::uint64_t next_timestamp() const;  // that a block would get now
  void propose();                                      // whenever the intake has news

 private:
  void tick();
  void hear(const std::vector<Hash>& offered, const replica::Outcome<Bytes>& outcome);
  void tell(const Hash& hash, model::Refusal why);

  Log log_;
  const model::EthereumModel& model_;
  model::Intake& intake_;
  std::string name_;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> running_ = std::make_shared<bool>(true);

  Bytes genesis_;  // its command, until the ledger has one
  std::optional<Hash> genesis_hash_;
  std::uint64_t vote_again_at_ = 0;

  std::map<Hash, std::vector<Reply>> waiters_;
  bool in_flight_ = false;
  bool resting_ = false;  // after a failure, until the next tick
  std::uint64_t told_clock_ = 0;
  std::uint64_t tries_left_ =
      3;  // to move an old agreed time by its clock alone; then transactions go anyway
};

}  // namespace quorate::api::ethereum
