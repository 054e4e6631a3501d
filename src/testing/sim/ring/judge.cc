#include "sim/ring/judge.h"

#include <algorithm>

namespace quorate::sim::ring {

void Judge::fail(const char* property, const std::string& key, Token token, const char* what) {
  verdict_->fail(property, "write " + std::to_string(token) + " of " + key + " " + what);
}

// A remove that was over before a write began can not have seen it.
bool Judge::Key::may_lack(Token token) const {
  return std::ranges::any_of(removes, [&](const Remove& remove) {
    return (remove.token == token || remove.token == every) && remove.ended >= adds[token].begun;
  });
}

Token Judge::adding(const std::string& key, Moment now) {
  keys_[key].adds.push_back({now});
  return static_cast<Token>(tokens(key) - 1);
}

void Judge::added(const std::string& key, Token token, Sight& sight) {
  keys_[key].adds[token].acknowledged = true;
  sight.written.insert(token);
  sight.present.insert(token);
}

std::size_t Judge::removing(const std::string& key, Token token) {
  keys_[key].removes.push_back({token});
  return keys_[key].removes.size() - 1;
}

void Judge::removed(const std::string& key, std::size_t number, Moment now, Sight& sight) {
  Key& its = keys_[key];
  Remove& remove = its.removes[number];
  remove.ended = now;
  std::erase_if(sight.present, [&](Token token) {
    if (remove.token != token && remove.token != every) return false;
    its.adds[token].removed = true;
    sight.gone.insert(token);
    return true;
  });
}

void Judge::read(const std::string& key, const Tokens& found, Sight& sight) {
  const Key& its = keys_[key];
  for (const Token token : found) {
    if (token >= its.adds.size()) return fail("no write counts twice", key, token, "was never made");
    if (sight.gone.contains(token)) fail("monotonic reads", key, token, "is back for a connection");
  }
  for (const Token token : sight.present) {
    if (found.contains(token)) continue;
    if (!its.may_lack(token))
      fail(sight.written.contains(token) ? "read your writes" : "monotonic reads", key, token,
           "is missed by a connection");
    sight.gone.insert(token);
  }
  sight.present = found;
}

void Judge::read_at_rest(const std::string& key, const Tokens& found) {
  Sight fresh;
  read(key, found, fresh);
  const Key& its = keys_[key];
  for (Token token = 0; token < its.adds.size(); ++token) {
    const Add& add = its.adds[token];
    if (add.removed && found.contains(token)) fail("deleted data never returns", key, token, "is back");
    if (add.acknowledged && !found.contains(token) && !its.may_lack(token))
      fail("no lost write", key, token, "is lost");
  }
}

std::vector<std::string> Judge::keys() const {
  std::vector<std::string> names;
  names.reserve(keys_.size());
  for (const auto& [name, key] : keys_) names.push_back(name);
  return names;
}

}  // namespace quorate::sim::ring
