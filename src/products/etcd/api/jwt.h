// JSON Web Tokens (RFC 7519) as etcd gives them: they name the user and the revision of users and roles, and
// are signed with a key that all members have, so that none of them needs to be told of a login.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace quorate::api::etcd {

class Jwt {
 public:
  struct Options {
    std::string method;       // RS256, PS256, ES256, HS256, each also with 384 and 512; EdDSA
    std::string public_key;   // files, PEM; with the public key alone tokens of others are taken, none given
    std::string private_key;  // for HS256 and its like the secret itself
    std::chrono::seconds ttl = std::chrono::minutes(5);
  };
  struct Claims {
    std::string user;
    std::uint64_t revision = 0;
    std::int64_t expires = 0;  // seconds since 1970
    std::int64_t begins = 0;   // likewise: the later of "nbf" and "iat". Only other issuers set those
  };

  static std::expected<std::shared_ptr<const Jwt>, std::string> open(const Options& options);
  virtual ~Jwt() = default;
  Jwt(const Jwt&) = delete;
  Jwt& operator=(const Jwt&) = delete;

  // Both on any thread. Nothing: without the private key; a token that this key has not signed.
  [[nodiscard]] std::optional<std::string> sign(const Claims& claims) const;
  [[nodiscard]] std::optional<Claims> verify(std::string_view token) const;
  [[nodiscard]] std::chrono::seconds ttl() const { return ttl_; }

 protected:
  Jwt(std::string method, std::chrono::seconds ttl) : method_(std::move(method)), ttl_(ttl) {}
  [[nodiscard]] virtual std::optional<std::string> seal(std::string_view text) const = 0;
  [[nodiscard]] virtual bool sealed(std::string_view text, std::string_view seal) const = 0;

 private:
  std::string method_;
  std::chrono::seconds ttl_;
};

}  // namespace quorate::api::etcd
