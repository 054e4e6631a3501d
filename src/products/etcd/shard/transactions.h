// Writes that touch several shards, or several keyspaces. A transaction has one revision at all its shards,
// and holds each from its turn until the decision. Turns are in one order, so no two wait for each other, and
// none is overtaken.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "etcd/shard/clerk.h"
#include "etcd/shard/line.h"
#include "etcd/shard/party.h"
#include "etcd/shard/plan.h"

namespace quorate::shard {

class Transactions {
 public:
  Transactions(Reach& reach, Rights& rights) : reach_(reach), rights_(rights) {}

  Future<Clerk::Written> run(Writing write, const etcdserverpb::TxnRequest& request);

  // A part of a transaction across keyspaces. The client holds the keyspaces in the order of their names. The
  // first one decides, and each other one follows it.
  struct Holding {
    Revision revision = 0;
    bool compares_hold = false;
    Error on_success = Error::none;  // that would keep this branch from running
    Error on_failure = Error::none;
  };
  // Before hold(). The first time, it finds out whether a keyspace without shards may take part.
  Future<Result> admit(Who who, etcdserverpb::TxnRequest request);
  // Nothing: try again. `leader` is none in the first keyspace.
  Future<std::optional<Or<Holding>>> hold(Writing write, etcdserverpb::TxnRequest request, std::string secret,
                                          std::optional<Foreign> leader);
  struct Conclusion {
    std::string secret{};
    bool commit = false;  // these three count in the first keyspace alone
    bool succeeded = false;
    std::vector<Foreign> followers{};
  };
  Future<Clerk::Written> conclude(Conclusion conclusion);  // nothing: it is aborted
  void tend();                                             // forgets parts whose client is gone
  [[nodiscard]] Line& line() { return line_; }

 private:
  struct Held {
    Held(etcdserverpb::TxnRequest txn, Reach& reach)
        : request(std::move(txn)),
          plan(request, reach.root),
          party(Party::coordinator(reach.settings.commit)) {}
    etcdserverpb::TxnRequest request;
    Plan plan;
    Party party;
    Open open;
    Plan::Facts facts;
    std::shared_ptr<const OwnKeys::Holder> own;  // where the keyspace has no shards
    bool follows = false;
    Instant since{};
  };

  struct Branch {
    Error error = Error::none;  // that keeps it from running
    Decision decision{};
  };

  // Error::none: all shards are held, and have voted. Nothing: try again.
  Future<Clerk::Written> prepare(Held& held, const Writing& write, std::string secret);
  Future<Clerk::Written> vote(Held& held, Instant deadline);
  Future<Clerk::Written> decide(Held& held, Decision decision, std::vector<Foreign> followers,
                                Instant deadline);
  Future<Clerk::Written> collect(Held& held, RootReply resolved, bool succeeded, Instant deadline);
  Future<Nothing> abort(Open open);
  [[nodiscard]] static Branch branch_of(const Held& held, bool succeeded);

  // The same, where the keyspace has no shards.
  Future<Result> judge(Writing write);
  Future<Clerk::Written> prepare_own(Held& held, const Writing& write, std::string secret);
  [[nodiscard]] Clerk::Written collect_own(const Held& held, const RootReply& resolved, bool succeeded);

  Reach& reach_;
  Rights& rights_;
  Line line_{reach_};
  std::map<std::string, std::unique_ptr<Held>> across_;  // by their secrets
};

}  // namespace quorate::shard
