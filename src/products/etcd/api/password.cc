#include "etcd/api/password.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <memory>

#include <crypt.h>
#include <openssl/crypto.h>
#include <openssl/rand.h>

#include "etcd/api/json_request.h"

namespace quorate::api::etcd {

namespace {

constexpr std::size_t longest_password = 72;  // bcrypt looks at no more

std::string crypted(const std::string& password, const std::string& setting) {
  const auto memory = std::make_unique<crypt_data>();
  const char* hash = ::crypt_r(password.c_str(), setting.c_str(), memory.get());
  std::string result(hash == nullptr || hash[0] == '*' ? "" : hash);
  OPENSSL_cleanse(memory.get(), sizeof(crypt_data));
  return result;
}

std::string new_setting(int cost) {
  std::array<unsigned char, 16> salt{};
  char setting[CRYPT_GENSALT_OUTPUT_SIZE];
  if (RAND_bytes(salt.data(), static_cast<int>(salt.size())) != 1) return {};
  const char* made =
      ::crypt_gensalt_rn("$2b$", static_cast<unsigned long>(cost), reinterpret_cast<const char*>(salt.data()),
                         static_cast<int>(salt.size()), setting, sizeof setting);
  return made == nullptr ? "" : made;
}

bool is_usable_hash(const std::string& hash) {
  int cost = 0;  // "$2b$10$..."
  return hash.starts_with("$2") && hash.size() == 60 && hash[3] == '$' && hash[6] == '$' &&
         std::from_chars(hash.data() + 4, hash.data() + 6, cost).ec == std::errc() &&
         cost >= least_password_cost && cost <= most_password_cost;
}

}  // namespace

std::expected<std::string, http::Status> hash_password(const std::string& password, int cost) {
  if (password.size() > longest_password)
    return std::unexpected(http::Status{http::Code::unknown, "bcrypt: password length exceeds 72 bytes"});
  if (password.find('\0') != password.npos)
    return std::unexpected(
        http::Status{http::Code::invalid_argument, "quorate: a password must not contain a zero byte"});
  const std::string setting = new_setting(std::clamp(cost, least_password_cost, most_password_cost));
  std::string hash = setting.empty() ? "" : crypted(password, setting);
  if (hash.empty())
    return std::unexpected(http::Status{http::Code::internal, "quorate: the password can not be hashed"});
  return hash;
}

std::expected<std::string, http::Status> hash_to_keep(PasswordFor purpose, const std::string& password,
                                                      const std::string& hashed, int cost) {
  if (!password.empty()) return hash_password(password, cost);
  if (hashed.empty()) return purpose == PasswordFor::new_user ? hash_password("", cost) : std::string();
  std::string hash;
  if (decode_base64(hashed, hash) && is_usable_hash(hash)) return hash;
  return std::unexpected(
      http::Status{http::Code::invalid_argument,
                   "quorate: hashedPassword must be the base64 of a bcrypt hash with a cost from " +
                       std::to_string(least_password_cost) + " to " + std::to_string(most_password_cost)});
}

bool is_password(const std::string& password, const std::string& hash) {
  if (!is_usable_hash(hash) || password.find('\0') != password.npos) return false;
  const std::string found = crypted(password, hash);
  return found.size() == hash.size() && CRYPTO_memcmp(found.data(), hash.data(), hash.size()) == 0;
}

void waste_time(int cost) { (void)hash_password("", cost); }

}  // namespace quorate::api::etcd
