#include "http/share.h"

#include <string>

#include <boost/asio/post.hpp>
#include <gtest/gtest.h>

namespace quorate::http {
namespace {

TEST(Share, ACrowdWaitsInOrderWhileOthersGetTheReactor) {
  boost::asio::io_context io(1);
  Share crowded(io, std::chrono::nanoseconds(1));  // each piece of work uses it up
  std::string order;
  for (char client = 'a'; client <= 'z'; ++client) {
    crowded.take([&, client] {
      order += client;
      boost::asio::post(io, [&] { order += '.'; });
    });
  }
  io.run();
  // A stall of this thread looks like a turn that has ended, so a few of the first may come at once.
  EXPECT_TRUE(order.ends_with("w.x.y.z.")) << order;
  std::erase(order, '.');
  EXPECT_EQ(order, "abcdefghijklmnopqrstuvwxyz");
}

}  // namespace
}  // namespace quorate::http
