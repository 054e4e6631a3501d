#include "tls/files.h"

#include <cstdio>
#include <fstream>
#include <sstream>

#include <gmock/gmock.h>
#include <openssl/pem.h>

#include "tls/testing/authority.h"

namespace quorate::tls {
namespace {

using ::testing::AllOf;
using testing::Authority;
using ::testing::HasSubstr;

struct TlsFiles : ::testing::Test {
  static std::string read(const std::string& file) {
    std::ostringstream text;
    text << std::ifstream(file).rdbuf();
    return text.str();
  }
  std::string write(const std::string& name, const std::string& text) const {
    std::ofstream(authority.path(name), std::ios::binary) << text;
    return authority.path(name);
  }
  static std::string with_line_ends_of_windows(std::string text) {
    for (std::size_t at = 0; (at = text.find('\n', at)) != std::string::npos; at += 2)
      text.insert(at, 1, '\r');
    return text;
  }
  static std::string indented(std::string text) {
    for (std::size_t at = 0; at < text.size(); at = text.find('\n', at) + 1) text.insert(at, "    ");
    return text;
  }
  // The key of `own` in another form.
  template <class Write>
  std::string rewritten(const std::string& name, Write&& write_key) const {
    const std::unique_ptr<std::FILE, Release<&std::fclose>> in(std::fopen(own.key.c_str(), "r"));
    const Key key(PEM_read_PrivateKey(in.get(), nullptr, nullptr, nullptr));
    const std::unique_ptr<BIO, Release<&BIO_free>> out(BIO_new_file(authority.path(name).c_str(), "w"));
    EXPECT_EQ(write_key(out.get(), key.get()), 1);
    return authority.path(name);
  }
  static std::string error(const std::string& certificates, const std::string& keys) {
    const auto found = read_own_certificate(certificates, keys);
    return found ? "none" : found.error().words;
  }

  Authority authority{"test authority"};
  Authority::Files own = authority.issue("own");
  Authority::Files other = authority.issue("other");
};

TEST_F(TlsFiles, AreReadAsEditorsLeaveThem) {
  const std::string certificate = read(own.certificate);
  const std::string key = read(own.key);
  const std::string story = "subject=CN = own\nissuer=CN = test authority\n\n";
  EXPECT_EQ(error(write("crlf", with_line_ends_of_windows(story + certificate)),
                  write("crlf-key", with_line_ends_of_windows(key))),
            "none");
  EXPECT_EQ(error(write("marked", "\xef\xbb\xbf" + certificate), write("marked-key", "\xef\xbb\xbf" + key)),
            "none");
  EXPECT_EQ(error(write("indented", indented(certificate)), write("indented-key", indented(key))), "none");
  EXPECT_EQ(error(write("no-end", certificate.substr(0, certificate.size() - 1)), own.key), "none");
  EXPECT_THAT(error(write("wide", std::string("\xff\xfe-\0", 4)), own.key), HasSubstr("UTF-8"));
}

TEST_F(TlsFiles, TheCertificateAndTheKeyThatBelongTogetherAreFoundAmongSeveral) {
  const std::string all = read(other.key) + read(own.key) + read(authority.ca()) + read(own.certificate);
  const std::string file = write("all", all);
  const auto found = read_own_certificate(file, file);
  ASSERT_TRUE(found) << found.error().words;
  ASSERT_EQ(found->chain.size(), 1U);
  EXPECT_EQ(X509_check_issued(found->chain[0].get(), found->certificate.get()), X509_V_OK);
}

TEST_F(TlsFiles, TheChainIsPutInOrder) {
  const Authority middle("middle", &authority);
  Authority below("below", &middle);
  const auto leaf = below.issue("leaf");
  const std::string reversed = read(authority.ca()) + read(middle.ca()) + read(below.ca()) +
                               read(leaf.certificate) + read(other.certificate);
  const auto found = read_own_certificate(write("reversed", reversed), leaf.key);
  ASSERT_TRUE(found) << found.error().words;
  ASSERT_EQ(found->chain.size(), 4U);
  X509* signed_one = found->certificate.get();
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(X509_check_issued(found->chain[i].get(), signed_one), X509_V_OK) << i;
    signed_one = found->chain[i].get();
  }
}

TEST_F(TlsFiles, KeysComeInSeveralForms) {
  const auto older = rewritten("older", [](BIO* out, EVP_PKEY* key) {
    return PEM_write_bio_PrivateKey_traditional(out, key, nullptr, nullptr, 0, nullptr, nullptr);
  });
  EXPECT_THAT(read(older), HasSubstr("BEGIN EC PRIVATE KEY"));
  EXPECT_EQ(error(own.certificate, older), "none");
  const std::string parameters =
      "-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n";
  EXPECT_EQ(error(own.certificate, write("with-parameters", parameters + read(older))), "none");
  const auto der = rewritten("der", [](BIO* out, EVP_PKEY* key) { return i2d_PrivateKey_bio(out, key); });
  EXPECT_EQ(error(own.certificate, der), "none");
}

TEST_F(TlsFiles, APasswordIsNamed) {
  unsigned char password[] = "secret";
  const auto locked = rewritten("locked", [&](BIO* out, EVP_PKEY* key) {
    return PEM_write_bio_PrivateKey(out, key, EVP_aes_256_cbc(), password, 6, nullptr, nullptr);
  });
  const auto older = rewritten("locked-older", [&](BIO* out, EVP_PKEY* key) {
    return PEM_write_bio_PrivateKey_traditional(out, key, EVP_aes_256_cbc(), password, 6, nullptr, nullptr);
  });
  for (const auto& file : {locked, older})
    EXPECT_THAT(error(own.certificate, file), AllOf(HasSubstr("has a password"), HasSubstr("openssl pkey")));
}

TEST_F(TlsFiles, WhatIsNoneIsNamed) {
  EXPECT_THAT(error(own.key, own.key), HasSubstr("is not a certificate in PEM form (it holds: PRIVATE KEY)"));
  EXPECT_THAT(error(own.certificate, own.certificate), HasSubstr("is not a private key in PEM form"));
  EXPECT_THAT(error(own.certificate, other.key), HasSubstr("does not belong to " + own.certificate));
  EXPECT_THAT(error(write("empty", ""), own.key), HasSubstr("empty"));
  EXPECT_THAT(error(write("text", "hello\n"), own.key), HasSubstr("is not a certificate"));
  std::string damaged = read(own.certificate);
  damaged.erase(damaged.size() / 2, 4);
  EXPECT_THAT(error(write("damaged", damaged), own.key), HasSubstr("is not a certificate"));
}

}  // namespace
}  // namespace quorate::tls
