#include "consul/service/consul_uplink.h"

#include <utility>

#include <boost/asio/write.hpp>

namespace quorate::server {
namespace {

constexpr Duration between_looks = 250ms;
constexpr Duration silence_of_a_server = 1500ms;  // while a query waits; then the next one is asked
constexpr Duration life_of_a_query = 4s;          // resolvers usually wait five
constexpr std::size_t most_queries = 4096;        // beyond them, new datagrams are dropped

}  // namespace

Uplink::Uplink(boost::asio::io_context& io, Dial dial, std::string node,
               std::function<void(const consul_link::Share&)> heard)
    : dial_(std::move(dial)), node_(std::move(node)), heard_(std::move(heard)), timer_(io) {
  look();
}

Uplink::~Uplink() {
  boost::system::error_code ignored;
  if (wire_) wire_->socket.close(ignored);
}

void Uplink::look() {
  timer_.expires_after(between_looks);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (!cancelled && !alive.expired()) look();
  });
  const auto now = Clock::now();
  const auto asked = [this] { return queries_.begin()->second.asked; };
  while (!queries_.empty() && now - asked() > life_of_a_query)
    queries_.extract(queries_.begin()).mapped().answered({});
  const bool silent =
      wire_ && !queries_.empty() && now - std::max(asked(), wire_->heard) > silence_of_a_server;
  if (silent || refused_) give_up();
  if (!wire_) dial();
}

// Queries are asked again. A command may have been carried out, so its proposer decides.
void Uplink::dial() {
  auto socket = dial_();
  if (!socket.is_open()) return;
  wire_ = std::make_shared<Wire>(Wire{std::move(socket)});
  std::string first;
  consul_link::append(first, consul_link::FromAgent(consul_link::Hello{node_}));
  for (const auto& [number, query] : queries_) consul_link::append(first, consul_link::FromAgent(query.call));
  unsent_.insert(0, first);
  write();
  read();
}

void Uplink::give_up() {
  boost::system::error_code ignored;
  if (wire_) std::exchange(wire_, nullptr)->socket.close(ignored);
  unsent_.clear();
  refused_ = false;
  for (auto& [number, done] : std::exchange(commands_, {}))
    done(std::unexpected(replica::Failure::timed_out));
}

void Uplink::propose(Bytes command, replica::Done done) {
  commands_[++calls_] = std::move(done);
  send(consul_link::Call{calls_, consul_link::Call::What::command, std::move(command)});
}

void Uplink::ask_dns(std::string_view packet, api::dns::Over over, api::dns::Answered answered) {
  using What = consul_link::Call::What;
  const bool datagram = over == api::dns::Over::udp;
  if (datagram && queries_.size() >= most_queries) return;
  const consul_link::Call call{++calls_, datagram ? What::dns_by_udp : What::dns_by_tcp, Bytes::copy(packet)};
  queries_[calls_] = {call, std::move(answered), Clock::now()};
  if (wire_) send(call);
}

void Uplink::send(const consul_link::FromAgent& message) {
  consul_link::append(unsent_, message);
  write();
}

// A failure shows in reading.
void Uplink::write() {
  if (!wire_ || !wire_->sending.empty() || unsent_.empty()) return;
  wire_->sending = std::exchange(unsent_, {});
  boost::asio::async_write(wire_->socket, boost::asio::buffer(wire_->sending),
                           [this, wire = wire_](boost::system::error_code error, std::size_t) {
                             if (error || !wire->socket.is_open()) return;
                             wire->sending.clear();
                             write();
                           });
}

void Uplink::read() {
  wire_->socket.async_read_some(boost::asio::buffer(wire_->buffer),
                                [this, wire = wire_](boost::system::error_code error, std::size_t size) {
                                  if (!wire->socket.is_open()) return;  // this may be gone too
                                  wire->input.append(wire->buffer.data(), size);
                                  wire->heard = Clock::now();
                                  const bool understood = consul_link::take<consul_link::FromServer>(
                                      wire->input, [this](const auto& message) { hear(message); });
                                  error || !understood ? give_up() : read();
                                });
}

void Uplink::hear(const consul_link::Answer& answer) {
  if (auto query = queries_.extract(answer.number)) return query.mapped().answered(answer.bytes.view());
  auto command = commands_.extract(answer.number);
  if (!command) return;
  if (!answer.bytes.empty()) return command.mapped()(answer.bytes);
  refused_ = true;
  command.mapped()(std::unexpected(replica::Failure::timed_out));
}

void Uplink::hear(const consul_link::Share& share) {
  if (share.whole || !share.node) host_.reset();
  if (share.node) {
    models::consul::Host& host = host_ ? *host_ : host_.emplace();
    host.node = *share.node;
    const std::string server(models::consul::server_service);
    share.server ? void(host.services[server]) : void(host.services.erase(server));
    for (const std::string& id : share.filed_services) host.services[id].service.from_file = true;
    for (const auto& [id, check] : share.checks)
      check ? void(host.checks[id] = *check) : void(host.checks.erase(id));
  }
  heard_(share);
}

}  // namespace quorate::server
