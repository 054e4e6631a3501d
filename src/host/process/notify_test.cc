#include "process/notify.h"

#include <cstdlib>
#include <filesystem>
#include <string>

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

namespace quorate::server {
namespace {

std::string told_to(const std::string& name) {
  const int socket = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  name.copy(address.sun_path, sizeof address.sun_path - 1);
  if (name.front() == '@') address.sun_path[0] = '\0';
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + name.size());
  EXPECT_EQ(::bind(socket, reinterpret_cast<const sockaddr*>(&address), size), 0);
  ::setenv("NOTIFY_SOCKET", name.c_str(), 1);
  notify_service_manager("READY=1");
  ::unsetenv("NOTIFY_SOCKET");
  char text[100] = {};
  const auto got = ::recv(socket, text, sizeof text, 0);
  ::close(socket);
  return got < 0 ? "nothing" : std::string(text, static_cast<std::size_t>(got));
}

TEST(Notify, ASocketThatIsAFile) {
  const auto file = std::filesystem::temp_directory_path() / ("quorate-notify-" + std::to_string(::getpid()));
  EXPECT_EQ(told_to(file.string()), "READY=1");
  std::filesystem::remove(file);
}

TEST(Notify, ASocketThatIsNone) {
  EXPECT_EQ(told_to("@quorate-notify-" + std::to_string(::getpid())), "READY=1");
}

TEST(Notify, NobodyToTell) {
  notify_service_manager("READY=1");
  ::setenv("NOTIFY_SOCKET", ("/" + std::string(200, 'x')).c_str(), 1);
  notify_service_manager("READY=1");
  ::unsetenv("NOTIFY_SOCKET");
}

}  // namespace
}  // namespace quorate::server
