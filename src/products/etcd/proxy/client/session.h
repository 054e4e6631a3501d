// Numbers a client's commands and signs them in batches. One batch is under way at a time; commands that
// arrive meanwhile form the next one.
#pragma once

#include <deque>

#include "etcd/model/signed_batch.h"
#include "etcd/proxy/client/votes.h"
#include "http/strikes.h"

namespace quorate::proxy {

inline constexpr std::string_view identify_path = "/quoratepb.Signed/Identify";

[[nodiscard]] std::uint64_t random_number();  // that no node can guess

class Session {
 public:
  Session(Nodes& nodes, const crypto::Key& key);

  // The command happens at most once. After Code::unavailable it may have happened; after any other error
  // it has not. `token` may be empty.
  void order(Bytes command, std::string token, Decided done);

 private:
  struct Pending {
    Bytes command;
    std::string token;
    Decided done;
    client::Time deadline;
    int stale_tries = 0;
    bool alone = false;  // nodes refused a batch that held it
  };
  struct Identity {
    std::string user;
    std::uint64_t auth_revision = 0;
  };
  using Receipted = std::function<void(std::expected<models::etcd::Receipt, Status>)>;

  void wake();
  void gather();
  void identify();
  void greet(int tries);
  void send();
  void withdraw(const Status& refusal);
  void submit(Receipted then);
  void hand_out(const models::etcd::Receipt& receipt);
  void refused(const Status& refusal);
  void fail(const Status& status);
  void end_batch(std::vector<Pending> again);
  void number_batch();
  [[nodiscard]] const std::string& token() const { return sent_.front().token; }

  Nodes& nodes_;
  const crypto::Key& key_;
  std::size_t relay_;
  std::map<std::string, Identity> identities_;  // by token
  std::deque<Pending> queue_;
  std::size_t queued_bytes_ = 0;
  http::Strikes strikes_;
  bool busy_ = false;
  std::vector<Pending> sent_;  // all with one token
  models::etcd::Batch batch_;
  std::uint64_t count_ = 0;  // of the last receipt
  std::uint64_t cluster_ = 0;
  client::Time fresh_until_;  // later the keyspace may have dropped the session
};

[[nodiscard]] inline Metadata with_token(const std::string& token) {
  return token.empty() ? Metadata() : Metadata{{"token", token}};
}

}  // namespace quorate::proxy
