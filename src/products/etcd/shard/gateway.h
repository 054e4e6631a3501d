// A sharded keyspace as its clients see it: one etcd. A gateway stands at each replica of the keyspace's
// first group. It has no I/O and no state that matters: docs/design/shards.md tells how its parts fit.
#pragma once

#include <string>
#include <vector>

#include "etcd/shard/export.h"
#include "etcd/shard/keeper.h"
#include "etcd/shard/transactions.h"
#include "etcd/shard/watches.h"

namespace quorate::shard {

class Gateway {
 public:
  Gateway(Host& host, Settings settings) : reach_(host, std::move(settings)) {}

  // For the host. None of these may be called from within a replica.
  void changed();  // the sequencer
  void tend();     // a few times a second
  void close() {   // when the host has dropped its promises
    clerk_.close();
    transactions_.line().close();
  }

  [[nodiscard]] etcd::WatchHub& watches();  // the model's or the shards', with all watchers

  // Once the keyspace is sharded. What is open when the keys go home is carried out there.
  Future<Result> execute(Bytes command);  // any of etcd's model
  [[nodiscard]] Reads& reads() { return reads_; }
  Future<Or<std::shared_ptr<Export>>> begin_export() { return Export::begin(reach_); }
  // The keys of a lease, or of all, if the caller may read them.
  Future<Or<std::vector<std::string>>> lease_keys(Who who, LeaseId lease);
  [[nodiscard]] bool restricts(const Who& who) const { return rights_.restricts(who); }
  Future<Or<Transactions::Holding>> hold(Who who, etcdserverpb::TxnRequest request, std::string secret,
                                         std::optional<Foreign> leader);
  [[nodiscard]] Transactions& transactions() { return transactions_; }
  [[nodiscard]] const Keeper& keeper() const { return keeper_; }

  // For operators. Each gives the reason why it was not done, or nothing.
  Future<std::string> split(std::vector<std::string> keys);  // none: an unsharded keyspace gets one shard
  Future<std::string> merge(std::string key);  // the shard that begins with it, and the one before
  Future<std::string> bring_home();            // the keys of all shards, to the first group
  struct Listed {
    Shard shard{};
    Standing standing{};
    std::uint64_t load = 0;
  };
  Future<std::vector<Listed>> list();

 private:
  Future<Result> write(Writing write);
  Future<Clerk::Written> try_write(Writing write, const etcdserverpb::TxnRequest& txn, std::vector<Tie> ties);
  Future<Result> vouch(Writing& write, const std::vector<Tie>& ties);
  Future<Result> propose(Bytes command);
  Future<Result> await_sweeps(Result compacted, Revision revision);
  Future<std::string> await_rest(bool until_purged = false);

  Reach reach_;
  Reads reads_{reach_};
  Rights rights_{reach_, reads_};
  Clerk clerk_{reach_, rights_};
  Transactions transactions_{reach_, rights_};
  Watches watches_{reach_};
  Reshaper reshaper_{reach_};
  Keeper keeper_{reach_, reshaper_};
  bool has_watchers_ = false;   // those of the model
  bool gave_watchers_ = false;  // back, and they were not woken yet
};

}  // namespace quorate::shard
