#include "net/login.h"

#include <array>
#include <utility>
#include <vector>

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "core/codec.h"
#include "crypto/key.h"
#include "net/login_target.h"

namespace quorate::net {
namespace {

std::string target_in(const std::string& name) { return name.substr(name.rfind('@') + 1); }

}  // namespace

std::shared_ptr<const Secrets> for_target(const std::shared_ptr<const Secrets>& secrets, NodeId target) {
  if (!secrets) return nullptr;
  const std::string suffix = "@" + std::to_string(number_in(target));
  Secrets bound{.required = secrets->required, .password = secrets->password};
  if (!secrets->name.empty()) bound.name = secrets->name + suffix;
  for (const auto& [name, password] : secrets->passwords) bound.passwords[name + suffix] = password;
  return std::make_shared<const Secrets>(std::move(bound));
}

Login::Login(std::shared_ptr<const Secrets> secrets, bool dialled)
    : secrets_(secrets ? std::move(secrets) : std::make_shared<const Secrets>()), dialled_(dialled) {
  if (dialled_) awaits_ = secrets_->name.empty() ? Awaits::nothing : Awaits::nonce;
}

std::optional<LoginStep> Login::first_step() {
  if (awaits_ != Awaits::nonce) return std::nullopt;
  name_ = secrets_->name;
  diallers_nonce_ = crypto::random_seed();
  return LoginStep{.name = name_, .nonce = diallers_nonce_};
}

bool Login::lets_pass() {
  if (awaits_ == Awaits::name && !secrets_->required) awaits_ = Awaits::nothing;
  return done();
}

std::expected<std::optional<LoginStep>, std::string> Login::take(const LoginStep& step) {
  switch (awaits_) {
    case Awaits::name:
      if (secrets_->passwords.empty())
        return std::unexpected("the dialled server takes no logins (quorum.auth.enableSasl)");
      if (const auto own = target_in(secrets_->passwords.begin()->first); target_in(step.name) != own)
        return std::unexpected("the login is meant for another server than server." + own);
      name_ = step.name;
      diallers_nonce_ = step.nonce;
      acceptors_nonce_ = crypto::random_seed();
      awaits_ = Awaits::proof;
      return LoginStep{.nonce = acceptors_nonce_};
    case Awaits::nonce:
      acceptors_nonce_ = step.nonce;
      awaits_ = Awaits::proof;
      return LoginStep{.proof = proof(secrets_->password, true)};
    case Awaits::proof: return check(step.proof);
    case Awaits::nothing: break;
  }
  return std::unexpected("a login came out of turn");
}

std::expected<std::optional<LoginStep>, std::string> Login::check(const std::string& shown) {
  const auto user = secrets_->passwords.find(name_);
  const bool known = dialled_ || user != secrets_->passwords.end();
  const std::string password = dialled_ ? secrets_->password : known ? user->second : "";
  const std::string right = proof(password, !dialled_);
  const bool proven = !password.empty() && !right.empty() && shown.size() == right.size() &&
                      CRYPTO_memcmp(shown.data(), right.data(), right.size()) == 0;
  if (!proven) {
    return std::unexpected(dialled_ ? "the dialled server does not know the password"
                                    : "the login has a wrong name or password");
  }
  awaits_ = Awaits::nothing;
  if (dialled_) return std::nullopt;
  return LoginStep{.proof = proof(password, false)};
}

// Empty if OpenSSL fails.
std::string Login::proof(const std::string& password, bool of_dialler) const {
  const Bytes text =
      codec::encode(std::vector<std::string>{of_dialler ? "quorate login dials" : "quorate login accepts",
                                             name_, diallers_nonce_, acceptors_nonce_});
  std::array<unsigned char, EVP_MAX_MD_SIZE> mac{};
  unsigned size = 0;
  if (HMAC(EVP_sha256(), password.data(), static_cast<int>(password.size()),
           reinterpret_cast<const unsigned char*>(text.data()), text.size(), mac.data(), &size) == nullptr)
    return {};
  return {mac.begin(), mac.begin() + size};
}

}  // namespace quorate::net
