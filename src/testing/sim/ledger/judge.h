// Looks at each block that an honest node shows its clients.
#pragma once

#include <map>
#include <set>
#include <vector>

#include "sim/ledger/scene.h"

namespace quorate::sim::chains {

class Judge {
 public:
  explicit Judge(Scene& scene);
  void look_at(Resident& resident);

 private:
  void audit(const ledger::Executor& books, const model::Block& block);
  void count_coins(const ledger::Executor& books, std::uint64_t number);
  void fail(const char* property, const std::string& what) { scene_.kernel.verdict.fail(property, what); }

  Scene& scene_;
  model::Word supply_;
  std::vector<model::Hash> final_;  // by number
  std::map<model::Address, std::uint64_t> nonces_;
  std::map<std::uint64_t, chain::Report>
      reports_;  // as honest nodes made them, by the height that they are on
  std::uint64_t reported_ = 0;
  std::set<NodeId> producers_;
};

}  // namespace quorate::sim::chains
