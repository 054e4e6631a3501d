// Both ends of a connection prove that they know a password, before anything else is said:
//
//   name, nonce  ->      <-  nonce       proof  ->      <-  proof
//
// A proof is an HMAC-SHA-256 of the name, both nonces and who dialled, so the password is never sent. The
// dialler proves first: whoever merely reaches the port gets nothing to try passwords against.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "net/frame.h"

namespace quorate::net {

struct Secrets {
  std::map<std::string, std::string> passwords{};  // of those who may log in here, by name
  bool required = false;                           // nobody gets in without a login
  std::string name{};  // under which this node logs in where it dials; empty: it does not
  std::string password{};
};

class Login {
 public:
  Login(std::shared_ptr<const Secrets> secrets, bool dialled);  // null: no secrets

  [[nodiscard]] std::optional<LoginStep> first_step();  // of the dialler
  // What is to be sent in return, if anything; or why the other side is turned away.
  [[nodiscard]] std::expected<std::optional<LoginStep>, std::string> take(const LoginStep& step);
  // Whether the other side may say anything else now. If so, it can not log in any more.
  [[nodiscard]] bool lets_pass();
  [[nodiscard]] bool done() const { return awaits_ == Awaits::nothing; }
  [[nodiscard]] bool dialled() const { return dialled_; }

 private:
  enum class Awaits : std::uint8_t { name, nonce, proof, nothing };

  [[nodiscard]] std::string proof(const std::string& password, bool of_dialler) const;
  [[nodiscard]] std::expected<std::optional<LoginStep>, std::string> check(const std::string& shown);

  std::shared_ptr<const Secrets> secrets_;
  bool dialled_;
  Awaits awaits_ = Awaits::name;
  std::string name_;
  std::string diallers_nonce_;
  std::string acceptors_nonce_;
};

}  // namespace quorate::net
