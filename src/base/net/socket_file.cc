#include "net/socket_file.h"

#include <cerrno>
#include <system_error>

#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

namespace quorate::net {
namespace {

using boost::asio::ip::tcp;

// A socket after bind() or connect(), or the error's number.
std::expected<int, int> socket_at(const std::string& path, int (*attach)(int, const sockaddr*, socklen_t)) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.size() >= sizeof address.sun_path) return std::unexpected(ENAMETOOLONG);
  path.copy(address.sun_path, path.size());
  const int socket = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (socket < 0) return std::unexpected(errno);
  if (attach(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return socket;
  const int error = errno;
  ::close(socket);
  return std::unexpected(error);
}

bool abandoned(const std::string& path) {
  struct stat file{};
  if (::lstat(path.c_str(), &file) != 0 || !S_ISSOCK(file.st_mode)) return false;
  const auto socket = socket_at(path, ::connect);
  if (socket) ::close(*socket);
  return !socket && socket.error() == ECONNREFUSED;
}

}  // namespace

std::expected<tcp::acceptor, std::string> listen_on_file(boost::asio::io_context& context,
                                                         const std::string& path) {
  const auto failed = [&](const std::string& why) {
    return std::unexpected("cannot listen on the socket " + path + ": " + why);
  };
  if (abandoned(path)) ::unlink(path.c_str());
  const auto socket = socket_at(path, ::bind);
  if (!socket) return failed(std::generic_category().message(socket.error()));
  tcp::acceptor acceptor(context, tcp::v4(), *socket);
  boost::system::error_code error;
  acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (error) return failed(error.message());
  return acceptor;
}

std::expected<tcp::socket, std::string> connect_to_file(boost::asio::io_context& context,
                                                        const std::string& path) {
  const auto socket = socket_at(path, ::connect);
  if (!socket) return std::unexpected(std::generic_category().message(socket.error()));
  return tcp::socket(context, tcp::v4(), *socket);
}

}  // namespace quorate::net
