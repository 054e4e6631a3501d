#include "redis/api/request_reader.h"

#include <gtest/gtest.h>

namespace quorate::api::redis {
namespace {

// What is read where the bytes come `piece` at a time.
std::string heard_of(std::string_view all, std::size_t piece) {
  using Read = RequestReader::Read;
  RequestReader reader;
  std::string heard;
  for (std::size_t at = 0; at < all.size(); at += piece) {
    for (std::string_view input = all.substr(at, piece); !input.empty();) {
      const Read read = reader.read(input, 100);
      if (read == Read::broken) return heard + reader.error();
      for (const std::string_view word : reader.words()) heard += "<" + std::string(word) + ">";
      if (read != Read::more) heard += read == Read::command ? ";" : "large;";
    }
  }
  return heard;
}

TEST(RedisRequests, AreTheSameHoweverTheyAreCut) {
  const std::pair<std::string, std::string> cases[] = {
      {"*2\r\n$3\r\nget\r\n$0\r\n\r\n*0\r\n*-1\r\n*1\r\n$4\r\na\r\nb\r\n", "<get><>;<a\r\nb>;"},
      {"\r\n \t\n set  a\"b c\" '\\'\\n' \"\\x41\\n\\xZ\\\"\" \"\"\r\n", "<set><ab c><'\\n><A\nxZ\"><>;"},
      {"*2\r\n$200\r\n" + std::string(200, '\n') + "\r\n$1\r\na\r\nping\n", "large;<ping>;"},
      {"*2147483647\r\n$1\r\na\r\n", ""},
      {"ping\nget \"a\n", "<ping>;unbalanced quotes in request"},
      {"get 'a'b\n", "unbalanced quotes in request"},
      {"*1x\r\n", "invalid multibulk length"},
      {"*1\r\n$-1\r\n", "invalid bulk length"},
      {"*1\r\n$536870913\r\n", "invalid bulk length"},
      {"*1\r\n:1\r\n", "expected '$', got ':'"},
      {std::string(70'000, 'a'), "too big inline request"}};
  for (const auto& [input, heard] : cases) {
    for (const std::size_t piece : {1U, 2U, 7U, 100'000U}) EXPECT_EQ(heard_of(input, piece), heard) << piece;
  }
}

}  // namespace
}  // namespace quorate::api::redis
