// What keytool writes is read in tests/e2e/zookeeper_tls_test.py.
#include "tls/key_store.h"

#include <fstream>

#include <gmock/gmock.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "tls/context.h"
#include "tls/old_ciphers.h"
#include "tls/testing/authority.h"

namespace quorate::tls {
namespace {

using testing::Authority;
using ::testing::HasSubstr;

template <class T>
std::string der_of(int (*write)(const T*, unsigned char**), const T* what) {
  unsigned char* bytes = nullptr;
  const int size = write(what, &bytes);
  std::string der(bytes, bytes + size);
  OPENSSL_free(bytes);
  return der;
}

std::string big_endian(std::size_t number) {
  return {'\0', '\0', static_cast<char>(number >> 8U), static_cast<char>(number)};
}

struct KeyStores : ::testing::Test {
  static OwnCertificate pair_of(const Authority::Files& files) {
    return read_own_certificate(files.certificate, files.key).value();
  }
  [[nodiscard]] std::string pkcs12(const std::string& password) const {
    const auto signers = read_certificates(authority.ca()).value();
    STACK_OF(X509)* chain = sk_X509_new_null();
    sk_X509_push(chain, signers.front().get());
    const std::unique_ptr<PKCS12, Release<&PKCS12_free>> store(
        PKCS12_create(password.c_str(), "own", own.key.get(), own.certificate.get(), chain, 0, 0, 1, 1, 0));
    sk_X509_free(chain);
    return der_of(&i2d_PKCS12, store.get());
  }
  // A key under another password than "secret", and a trusted certificate.
  [[nodiscard]] std::string jks() const {
    const auto sized = [](const std::string& text) { return big_endian(text.size()) + text; };
    const std::string head = std::string("\0\1a", 3) + std::string(8, '\0');
    const std::string certificate =
        std::string("\0\5X.509", 7) + sized(der_of(&i2d_X509, own.certificate.get()));
    const std::string key =
        std::string("\x30\x42\x30\x0e\x06\x0a\x2b\x06\x01\x04\x01\x2a\x02\x11\x01\x01\x05\0\x04\x30", 20) +
        std::string(0x30, 'k');
    const std::string all = "\xfe\xed\xfe\xed" + big_endian(2) + big_endian(2) + big_endian(1) + head +
                            sized(key) + big_endian(1) + certificate + big_endian(2) + head + certificate;
    return all + jks_hash("secret", "Mighty Aphrodite", all);
  }
  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(authority.path(name), std::ios::binary) << text;
    return authority.path(name);
  }
  static std::string error(const std::string& file, Password password) {
    password.name = "the.password";
    const auto found = read_own_certificates(file, file, password);
    return found ? "none" : found.error().words;
  }

  Authority authority{"test authority"};
  OwnCertificate own = pair_of(authority.issue("own"));
};

TEST_F(KeyStores, OpenWithTheirPasswordOnly) {
  const auto file = write("own.p12", pkcs12("s\xc3\xa9same"));
  EXPECT_EQ(error(file, {.text = "s\xc3\xa9same"}), "none");
  EXPECT_EQ(error(file, {.text = "sesame"}), "the password in the.password is wrong for " + file);
  EXPECT_EQ(error(file, {}), file + " has a password, and the.password is not set");
  EXPECT_EQ(error(write("open.p12", pkcs12("")), {}), "none");
  for (const char* text : {"s\xc3\xa9same", "s\xc3\xa9same\n", "\xef\xbb\xbfs\xc3\xa9same\r\n"})
    EXPECT_EQ(error(file, {.text = "overridden", .file = write("password", text)}), "none");
  EXPECT_THAT(error(file, {.file = authority.path("missing")}), HasSubstr("missing can not be read"));
  EXPECT_THAT(error(write("own.jks", jks()), {.text = "secret"}),
              HasSubstr("whose password is not that of the store"));
  EXPECT_THAT(error(write("own.jceks", "\xce\xce\xce\xce"), {}), HasSubstr("is a JCEKS store"));
}

TEST_F(KeyStores, DoNotTrustTheChainOfAKey) {
  const auto file = write("own.p12", pkcs12("secret"));
  const Password password{.text = "secret"};
  EXPECT_EQ(read_own_certificates(file, file, password).value().at(0).chain.size(), 1U);
  const auto trusted = read_trusted(file, password);
  ASSERT_FALSE(trusted);
  EXPECT_THAT(trusted.error(), HasSubstr("holds no trusted certificate"));
  EXPECT_EQ(read_trusted(write("both.jks", jks()), password).value().size(), 1U);
}

TEST_F(KeyStores, NeverOpenWhenCutShortOrChanged) {
  for (const std::string& whole : {pkcs12("secret"), jks()}) {
    ASSERT_TRUE(open_key_store(whole, "secret"));
    std::size_t unnoticed = 0;
    for (std::size_t at = 0; at < whole.size(); ++at) {
      EXPECT_FALSE(open_key_store(whole.substr(0, at), "secret")) << at;
      for (const int mask : {0x01, 0x80}) {
        std::string changed = whole;
        changed[at] = static_cast<char>(changed[at] ^ mask);
        unnoticed += open_key_store(changed, "secret") ? 1 : 0;
      }
    }
    // The version of PKCS12 and the parameters of its hash are not protected.
    EXPECT_LE(unnoticed, whole.starts_with("\xfe") ? 0U : 8U);
  }
}

TEST_F(KeyStores, OfSeveralKeysOneThatIsValidNowIsPreferred) {
  const auto late = authority.issue("late", {.cn = "late", .valid_from = -100, .valid_until = -50});
  const auto of_clients = authority.issue("client", {.cn = "client", .usage = "clientAuth"});
  const auto good = authority.issue("good");
  {
    std::ofstream all(authority.path("all.pem"));
    for (const auto& files : {late, of_clients, good})
      all << std::ifstream(files.key).rdbuf() << std::ifstream(files.certificate).rdbuf();
  }
  const auto chosen = read_own_certificate(authority.path("all.pem"), authority.path("all.pem")).value();
  EXPECT_EQ(X509_cmp(chosen.certificate.get(), pair_of(good).certificate.get()), 0);
}

TEST_F(KeyStores, AreReadAgainWhenTheirPasswordChanges) {
  Settings settings;
  settings.certificate = settings.key = write("own.p12", pkcs12("old"));
  settings.key_password.file = write("password", "old");
  settings.verify = false;
  const auto context = Context::open(Side::server, settings).value();
  const auto shows = [&](const OwnCertificate& which) {
    return X509_cmp(SSL_CTX_get0_certificate(context->current().native_handle()), which.certificate.get()) ==
           0;
  };
  own = pair_of(authority.issue("next"));
  write("own.p12", pkcs12("newer"));
  EXPECT_FALSE(shows(own));
  write("password", "newer");
  EXPECT_TRUE(shows(own));
}

}  // namespace
}  // namespace quorate::tls
