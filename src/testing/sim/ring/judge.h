// Judges what clients of a keyspace by gossip see. Each write adds a *token* that no other has: a member, a
// field, a bit of a counter, or a string. So a read tells which writes it has seen.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/kernel/clock.h"
#include "sim/kernel/verdict.h"

namespace quorate::sim::ring {

using Token = std::uint32_t;  // from 0, in each key
using Tokens = std::set<Token>;

class Judge {
 public:
  struct Sight {     // what one connection knows of one key
    Tokens written;  // by itself
    Tokens present;
    Tokens gone;
  };

  explicit Judge(Verdict& verdict) : verdict_(&verdict) {}

  [[nodiscard]] Token adding(const std::string& key, Moment now);
  void added(const std::string& key, Token token, Sight& sight);
  // Of one token, or of all: `every`. Gives its number.
  static constexpr Token every = UINT32_MAX;
  [[nodiscard]] std::size_t removing(const std::string& key, Token token);
  void removed(const std::string& key, std::size_t number, Moment now, Sight& sight);
  void read(const std::string& key, const Tokens& found, Sight& sight);
  void read_at_rest(const std::string& key, const Tokens& found);

  [[nodiscard]] std::size_t tokens(const std::string& key) { return keys_[key].adds.size(); }
  [[nodiscard]] std::vector<std::string> keys() const;

 private:
  struct Add {
    Moment begun;
    bool acknowledged = false;
    bool removed = false;  // by one who had seen it
  };
  struct Remove {
    Token token;
    Moment ended = Moment::max();
  };
  struct Key {
    std::vector<Add> adds;
    std::vector<Remove> removes;
    [[nodiscard]] bool may_lack(Token token) const;
  };
  void fail(const char* property, const std::string& key, Token token, const char* what);

  Verdict* verdict_;
  std::map<std::string, Key> keys_;
};

}  // namespace quorate::sim::ring
