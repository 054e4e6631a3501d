// The load of bench/vs-consul, which builds it. Requests come on standard input, each behind a line with its
// length. It parses no more of the answers than it must, which leaves the CPU to the servers.
//
//   load http PORT CONNECTIONS SECONDS   prints how many were answered; 0 seconds: each request once
//   load dns PORT IN_FLIGHT SECONDS      likewise
//   load watch PORT WATCHERS SECONDS     all send the first request; after SECONDS one sends the second.
//                                        Prints the milliseconds from then to each watcher's answer.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

namespace {

using Clock = std::chrono::steady_clock;
using Seconds = std::chrono::duration<double>;
using Requests = std::vector<std::string>;

void require(bool holds, const char* otherwise, std::string_view answer = {}) {
  if (holds) return;
  std::cerr << "load: " << otherwise << ' ' << answer.substr(0, 400) << '\n';
  std::exit(1);
}

int dial(int type, int port) {
  sockaddr_in address{AF_INET, htons(static_cast<std::uint16_t>(port)), {htonl(INADDR_LOOPBACK)}, {}};
  const int socket = ::socket(AF_INET, type, 0);
  require(::connect(socket, reinterpret_cast<sockaddr*>(&address), sizeof address) == 0, "no connection");
  const int on = 1;
  if (type == SOCK_STREAM) ::setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return socket;
}

void send_whole(int socket, const std::string& request) {
  require(::send(socket, request.data(), request.size(), MSG_NOSIGNAL) == std::ssize(request),
          "can not send");
}

bool whole(std::string_view answer) {
  const auto body = answer.find("\r\n\r\n");
  if (body == answer.npos) return false;
  const auto length = answer.substr(0, body).find("ength: ");  // of Content-Length, in either case
  if (length == answer.npos) return answer.ends_with("\r\n0\r\n\r\n");
  return answer.size() >= body + 4 + std::strtoull(&answer[length + 7], nullptr, 10);
}

class Connections {
 public:
  Connections(int port, std::size_t count) : answers_(count) {
    for (std::size_t i = 0; i < count; ++i) {
      epoll_event event{EPOLLIN, {.u64 = i}};
      ::epoll_ctl(poll_, EPOLL_CTL_ADD, sockets_.emplace_back(dial(SOCK_STREAM, port)), &event);
    }
  }
  void send(std::size_t i, const std::string& request) { send_whole(sockets_[i], request); }

  // Calls answered(connection) for each answer that is whole now. False: nothing came in time.
  template <class Answered>
  bool receive(int milliseconds, Answered answered) {
    epoll_event events[256];
    const int ready = ::epoll_wait(poll_, events, 256, milliseconds);
    for (int e = 0; e < ready; ++e) {
      const std::size_t i = events[e].data.u64;
      const auto size = ::read(sockets_[i], buffer_, sizeof buffer_);
      require(size > 0, "the server closed a connection");
      std::string_view answer(buffer_, static_cast<std::size_t>(size));
      if (!answers_[i].empty() || !whole(answer)) answer = answers_[i].append(answer);
      if (!whole(answer)) continue;
      require(
          answer.starts_with("HTTP/1.1 200") && !answer.ends_with("\r\n[]") && !answer.ends_with("\r\n[]\n"),
          "a bad answer:", answer);
      answers_[i].clear();
      answered(i);
    }
    return ready > 0;
  }

 private:
  int poll_ = ::epoll_create1(0);
  std::vector<int> sockets_;
  std::vector<std::string> answers_;
  char buffer_[1U << 16U] = {};
};

void http(const Requests& requests, int port, std::size_t count, Seconds time) {
  Connections connections(port, count);
  const auto end = Clock::now() + time;
  std::size_t sent = 0;
  std::size_t answered = 0;
  const auto ask = [&](std::size_t i) {
    if (time.count() == 0 ? sent < requests.size() : Clock::now() < end)
      connections.send(i, requests[sent++ % requests.size()]);
  };
  for (std::size_t i = 0; i < count; ++i) ask(i);
  while (answered < sent) {
    const auto again = [&](std::size_t i) {
      ++answered;
      ask(i);
    };
    require(connections.receive(60'000, again), "no answer for a minute");
  }
  std::printf("%zu\n", answered);
}

void dns(const Requests& requests, int port, std::size_t in_flight, Seconds time) {
  pollfd socket{dial(SOCK_DGRAM, port), POLLIN, 0};
  std::size_t sent = 0;
  std::size_t answered = 0;
  std::size_t open = 0;
  for (const auto end = Clock::now() + time; Clock::now() < end;) {
    for (; open < in_flight; ++open) send_whole(socket.fd, requests[sent++ % requests.size()]);
    unsigned char answer[512];
    if (::recv(socket.fd, answer, sizeof answer, MSG_DONTWAIT) < 12) {
      if (::poll(&socket, 1, 200) == 0) open = 0;  // they were lost
      continue;
    }
    require((answer[3] & 15U) == 0 && answer[7] == 3, "an answer of DNS without three records");
    ++answered;
    --open;
  }
  std::printf("%zu\n", answered);
}

void watch(const Requests& requests, int port, std::size_t count, Seconds settling) {
  Connections connections(port, count + 1);
  for (std::size_t i = 0; i < count; ++i) connections.send(i, requests.at(0));
  std::this_thread::sleep_for(settling);
  require(!connections.receive(0, [](std::size_t) {}), "a watcher was answered before the change");
  std::vector<Seconds> waits;
  const auto begun = Clock::now();
  connections.send(count, requests.at(1));
  while (waits.size() < count) {
    const auto note = [&](std::size_t i) {
      if (i != count) waits.emplace_back(Clock::now() - begun);
    };
    require(connections.receive(60'000, note), "a watcher was not answered within a minute");
  }
  for (const Seconds wait : waits) std::printf("%.3f\n", wait.count() * 1000);
}

}  // namespace

int main(int count, char** words) {
  require(count == 5, "usage: load http|dns|watch PORT NUMBER SECONDS");
  Requests requests;
  for (std::string line; std::getline(std::cin, line);) {
    auto& request = requests.emplace_back(std::stoul(line), '\0');
    std::cin.read(request.data(), std::ssize(request));
  }
  const std::string_view kind = words[1];
  (kind == "http" ? http
   : kind == "dns"
       ? dns
       : watch)(requests, std::stoi(words[2]), std::stoul(words[3]), Seconds(std::stod(words[4])));
}
