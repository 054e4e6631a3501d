#include "etcd/api/jwt.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <openssl/evp.h>
#include <openssl/pem.h>

#include "etcd/api/password.h"

namespace quorate::api::etcd::testing {
namespace {

using ::testing::HasSubstr;

class JwtTest : public ::testing::Test {
 protected:
  JwtTest() { std::filesystem::create_directories(folder); }
  ~JwtTest() override { std::filesystem::remove_all(folder); }

  // Writes a key pair; the files are the name with .key and .pub.
  template <class... Kind>
  void make_keys(const std::string& name, Kind... kind) {
    EVP_PKEY* key = EVP_PKEY_Q_keygen(nullptr, nullptr, kind...);
    ASSERT_NE(key, nullptr);
    for (const bool secret : {true, false}) {
      std::FILE* file = std::fopen(path(name + (secret ? ".key" : ".pub")).c_str(), "w");
      secret ? PEM_write_PrivateKey(file, key, nullptr, nullptr, 0, nullptr, nullptr)
             : PEM_write_PUBKEY(file, key);
      std::fclose(file);
    }
    EVP_PKEY_free(key);
  }
  [[nodiscard]] std::string path(const std::string& name) const { return folder + "/" + name; }
  [[nodiscard]] auto open(const std::string& method, const std::string& pub, const std::string& priv) const {
    return Jwt::open({method, pub.empty() ? "" : path(pub), priv.empty() ? "" : path(priv)});
  }

  const std::string folder = ::testing::TempDir() + "jwt_test." + std::to_string(::getpid());
};

TEST_F(JwtTest, WhatOneSignsTheOtherTakes) {
  make_keys("rsa", "RSA", std::size_t{2048});
  make_keys("p256", "EC", "P-256");
  make_keys("p384", "EC", "P-384");
  make_keys("p521", "EC", "P-521");
  make_keys("ed", "ED25519");
  std::ofstream(path("secret.key")) << "secret";
  for (const auto& [method, key] : {std::pair("RS256", "rsa"),
                                    {"RS512", "rsa"},
                                    {"PS256", "rsa"},
                                    {"PS384", "rsa"},
                                    {"ES256", "p256"},
                                    {"ES384", "p384"},
                                    {"ES512", "p521"},
                                    {"EdDSA", "ed"},
                                    {"HS256", "secret"},
                                    {"HS512", "secret"}}) {
    SCOPED_TRACE(method);
    const std::string name(key);
    const bool shared = name == "secret";
    const auto signs = open(method, "", name + ".key");
    const auto checks = shared ? signs : open(method, name + ".pub", "");
    ASSERT_TRUE(signs && checks) << (signs ? checks.error() : signs.error());
    for (int i = 0; i < 20; ++i) {  // numbers of a signature may begin with zeroes
      const auto token = (*signs)->sign({"ann \"\\ é", 12, 1'900'000'000 + i});
      ASSERT_TRUE(token);
      const auto claims = (*checks)->verify(*token);
      ASSERT_TRUE(claims);
      EXPECT_EQ(claims->user, "ann \"\\ é");
      EXPECT_EQ(claims->revision, 12U);
      EXPECT_EQ(claims->expires, 1'900'000'000 + i);
      std::string forged = *token;
      forged[forged.find('.') + 3] ^= 1;
      EXPECT_FALSE((*checks)->verify(forged));
    }
    if (!shared) {
      EXPECT_FALSE((*checks)->sign({"ann", 1, 1})) << "without the private key";
    }
  }
}

// Who knows the public key could sign with it as a secret, were the token believed about its method.
TEST_F(JwtTest, TheMethodIsNotTheTokensChoice) {
  make_keys("rsa", "RSA", std::size_t{2048});
  const auto checks = open("RS256", "rsa.pub", "").value();
  const auto forger = open("HS256", "", "rsa.pub").value();
  EXPECT_FALSE(checks->verify(*forger->sign({"root", 100, 1'900'000'000})));
  for (const char* text : {"", ".", "..", "a.b", "a.b.c.d", "e30.e30.", "eyJhbGciOiJub25lIn0.e30."})
    EXPECT_FALSE(checks->verify(text)) << text;
}

TEST_F(JwtTest, KeysThatDoNotFitAreToldAtTheStart) {
  make_keys("rsa", "RSA", std::size_t{2048});
  make_keys("other", "RSA", std::size_t{2048});
  make_keys("p256", "EC", "P-256");
  EXPECT_THAT(open("none", "", "rsa.key").error(), HasSubstr("sign-method must be"));
  EXPECT_THAT(open("RS256", "", "").error(), HasSubstr("needs priv-key or pub-key"));
  EXPECT_THAT(open("RS256", "", "nothing").error(), HasSubstr("nothing"));
  EXPECT_THAT(open("RS256", "rsa.key", "").error(), HasSubstr("no public key"));
  EXPECT_THAT(open("RS256", "rsa.pub", "other.key").error(), HasSubstr("is not the public key of"));
  EXPECT_THAT(open("ES384", "", "p256.key").error(), HasSubstr("is no key for ES384"));
  EXPECT_THAT(open("HS256", "rsa.pub", "").error(), HasSubstr("needs priv-key"));
}

TEST(Passwords, AreHashedAsEtcdHashesThem) {
  const auto hash = hash_password("password", least_password_cost).value();
  EXPECT_THAT(hash, ::testing::StartsWith("$2b$04$"));
  EXPECT_NE(hash, hash_password("password", least_password_cost).value()) << "each with its own salt";
  EXPECT_TRUE(is_password("password", hash));
  EXPECT_FALSE(is_password("Password", hash));
  EXPECT_FALSE(is_password("", hash));
  // Of the test vectors of OpenBSD's and Go's bcrypt.
  EXPECT_TRUE(is_password("allmine", "$2a$10$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga"));
  EXPECT_FALSE(is_password("allmine", "$2a$31$XajjQvNhvvRt5GSeFk1xFeyqRrsxkhBkUiQeg0dt.wU1qD4aFDcga"))
      << "which would take days";
  EXPECT_FALSE(is_password("", ""));
  EXPECT_FALSE(is_password("x", "x"));
  EXPECT_FALSE(is_password(std::string("password\0", 9), hash));
  EXPECT_FALSE(hash_password(std::string(73, 'x'), least_password_cost));
  EXPECT_FALSE(hash_password(std::string("a\0b", 3), least_password_cost));
}

}  // namespace
}  // namespace quorate::api::etcd::testing
