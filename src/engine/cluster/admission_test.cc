#include "cluster/admission.h"

#include <gtest/gtest.h>

#include "cluster/test_pool.h"
#include "core/codec.h"
#include "net/frame.h"

namespace quorate::cluster {
namespace {

TEST(Admission, OnlyTheTokenProvesAnApplication) {
  const Application application{TestPool::machine(4, 'a'), "nonce"};
  const std::string sealed = seal(application, "secret");
  EXPECT_EQ(sealed.find("secret"), std::string::npos);
  EXPECT_TRUE(unseal_application(sealed, "secret").value().proven);
  EXPECT_FALSE(unseal_application(sealed, "other").value().proven);
  EXPECT_FALSE(unseal_application(sealed, "").value().proven);
  EXPECT_FALSE(unseal_application(seal(application, ""), "").value().proven);
  for (std::size_t at = 0; at < sealed.size(); ++at) {
    std::string changed = sealed;
    changed[at] = static_cast<char>(changed[at] ^ 1);
    const auto read = unseal_application(changed, "secret");
    EXPECT_FALSE(read && read->proven) << at;
  }
}

TEST(Admission, AVerdictIsGoodForOneApplication) {
  const std::string sealed = seal({Verdict::Kind::admitted}, "nonce", "secret");
  EXPECT_TRUE(unseal_verdict(sealed, "nonce", "secret").value().proven);
  EXPECT_FALSE(unseal_verdict(sealed, "later", "secret").value().proven);
  EXPECT_FALSE(unseal_verdict(seal(Application(), "secret"), "", "secret"));
}

TEST(Admission, ASeedIsSmallAndHasNoToken) {
  TestPool pool("aaa");
  pool.must(SetToken{"secret"});
  NodeId last;
  for (int n = 0; n < 200; ++n) last = pool.join('a');
  const Delta seed = seed_for(pool.atlas, last);
  EXPECT_EQ(seed.nodes.front().id, last);
  EXPECT_EQ(seed.head.token, "");
  EXPECT_LT(codec::encode(seed).size(), net::max_control_bytes / 8);
  Atlas copy;
  copy.take(seed);
  EXPECT_TRUE(copy.follows(pool.atlas.since(copy.version())));
}

}  // namespace
}  // namespace quorate::cluster
