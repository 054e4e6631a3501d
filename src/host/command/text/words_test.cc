#include "command/text/words.h"

#include <gmock/gmock.h>

#include "command/text/text.h"

namespace quorate::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(Words, AreSplitAtBlanksOutsideQuotes) {
  EXPECT_THAT(split_words(R"(put  key "two words" 'and $more')").words,
              ElementsAre("put", "key", "two words", "and $more"));
  EXPECT_THAT(split_words("a\tb \r").words, ElementsAre("a", "b"));
  EXPECT_THAT(split_words(R"("" '')").words, ElementsAre("", ""));
  EXPECT_TRUE(split_words("").words.empty());
}

TEST(Words, KeepQuotesInTheirMidst) {
  EXPECT_THAT(split_words(R"({"a":"b"} a"b"c it's \d)").words,
              ElementsAre(R"({"a":"b"})", R"(a"b"c)", "it's", R"(\d)"));
}

TEST(Words, HaveTheEscapesOfGo) {
  EXPECT_THAT(split_words(R"("\"\\\n\x41\101\u00e9\U0001F600\0")").words,
              ElementsAre(std::string("\"\\\nAAé😀\0", 12)));
  EXPECT_THAT(split_words(quote("\a\b\f\n\r\t\v\\\"\x01'\xff é")).words,
              ElementsAre("\a\b\f\n\r\t\v\\\"\x01'\xff é"));
  for (const auto* line : {R"("\x4")", R"("\d")", R"("\400")", R"("\ud83d")", R"("\U00110000")", R"("\u12")"})
    EXPECT_THAT(split_words(line).error, HasSubstr("means nothing")) << line;
}

TEST(Words, SayWhatIsWrongWithQuotes) {
  EXPECT_THAT(split_words("\"open").error, HasSubstr("needs another \""));
  EXPECT_THAT(split_words("'open").error, HasSubstr("needs another '"));
  EXPECT_THAT(split_words("\"open\\").error, HasSubstr("means nothing"));
  EXPECT_THAT(split_words("'it's'").error, HasSubstr("before s'"));
}

}  // namespace
}  // namespace quorate::cli
