#include "config/tolerance.h"

#include <gmock/gmock.h>

namespace quorate::server {
namespace {

using testing::HasSubstr;

TEST(Tolerance, ThatIsLostIsToldOf) {
  EXPECT_THAT(tolerance_warning({false, 3}, {true, 3}), HasSubstr("bears no fault"));
  EXPECT_THAT(tolerance_warning({true, 4}, {true, 3}), HasSubstr("bears no fault"));
  EXPECT_THAT(tolerance_warning({false, 5}, {true, 5}), HasSubstr("from 2 to 1"));
  EXPECT_THAT(tolerance_warning({true, 4}, {false, 4}), HasSubstr("no member that lies"));
}

TEST(Tolerance, ThatStaysIsNot) {
  EXPECT_EQ(tolerance_warning({false, 4}, {true, 4}), "");
  EXPECT_EQ(tolerance_warning({true, 5}, {true, 5}), "");
  EXPECT_EQ(tolerance_warning({true, 3}, {false, 3}), "");
  EXPECT_EQ(tolerance_warning({false, 1}, {false, 1}), "");
  EXPECT_EQ(tolerance_warning({true, 0}, {true, 0}), "");
}

}  // namespace
}  // namespace quorate::server
