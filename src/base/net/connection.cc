#include "net/connection.h"

#include <utility>

#include "core/codec.h"

namespace quorate::net {
namespace {

constexpr std::size_t copy_below = 2048;       // bytes: cheaper to copy than to hand to writev by itself
constexpr std::size_t piece_limit = 64 << 10;  // bytes copied into one buffer before the next is begun
constexpr std::size_t small_frame = 256;

}  // namespace

Connection::Connection(std::unique_ptr<Stream> stream, ConnectionOwner& owner,
                       std::shared_ptr<Traffic> traffic, std::size_t max_queued)
    : stream_(std::move(stream)),
      owner_(&owner),
      traffic_(std::move(traffic)),
      max_queued_(max_queued),
      remote_(stream_->remote()),
      reader_(0) {}

void Connection::start() {
  queued_.push_back({std::string(magic), {}});
  queued_bytes_ += magic.size();
  read();
}

void Connection::start(Login login) {
  start();
  if (const auto step = login.first_step()) put_control(*step);
  if (!login.done()) login_ = std::move(login);
}

bool Connection::send(KeyspaceId keyspace, Bytes payload) {
  if (!open() || closing_) return false;
  const std::size_t size = header_bytes + payload.size();
  // A queue that is nearly empty takes any frame, so that none is too large to ever pass. A full one has some
  // room left for heartbeats and their answers.
  const std::size_t spare = max_queued_ / 64;
  const std::size_t room = max_queued_ + (size <= small_frame ? 2 * spare : 0);
  if (queued_bytes_ > spare && queued_bytes_ + size > room) {
    ++traffic_->dropped_frames;
    return false;
  }
  if (queued_.empty() || !queued_.back().shared.empty() || queued_.back().copied.size() > piece_limit) {
    queued_.emplace_back();
  }
  Piece& piece = queued_.back();
  put_header(piece.copied, keyspace, payload.view());
  if (payload.size() < copy_below) {
    piece.copied += payload.view();
  } else {
    piece.shared = std::move(payload);
  }
  queued_bytes_ += size;
  ++traffic_->sent_frames;
  return true;
}

void Connection::send_control(const Control& message) {
  if (login_) return after_login_.push_back(message);
  put_control(message);
}

void Connection::put_control(const Control& message) {
  send(KeyspaceId(), codec::encode(message));
  flush();
}

void Connection::take_control(Control message) {
  if (!login_) return owner_->control(*this, std::move(message));
  if (const auto* step = std::get_if<LoginStep>(&message)) {
    const auto reply = login_->take(*step);
    if (!reply) return turn_away(reply.error());
    if (*reply) put_control(**reply);
    if (!login_->done()) return;
    login_.reset();
    for (const Control& held : std::exchange(after_login_, {})) put_control(held);
    return;
  }
  if (login_->lets_pass()) {
    login_.reset();
  } else if (!login_->dialled()) {
    return turn_away("the dialled server demands a login (quorum.auth.learnerRequireSasl sends one)");
  } else if (!std::holds_alternative<Refuse>(message)) {
    return turn_away("the dialled server skipped the login");
  }
  owner_->control(*this, std::move(message));
}

void Connection::turn_away(const std::string& why) {
  put_control(Refuse{Refusal::login, why});
  close_after_writing();
  owner_->closed(*this, why);
}

void Connection::flush() {
  if (!open() || queued_.empty() || !writing_.empty()) return;
  writing_ = std::exchange(queued_, {});
  writing_bytes_ = queued_bytes_;
  std::vector<boost::asio::const_buffer> buffers;
  buffers.reserve(writing_.size() * 2);
  for (const auto& piece : writing_) {
    buffers.emplace_back(piece.copied.data(), piece.copied.size());
    if (!piece.shared.empty()) buffers.emplace_back(piece.shared.data(), piece.shared.size());
  }
  stream_->write(buffers, [self = shared_from_this()](boost::system::error_code error, std::size_t bytes) {
    self->on_written(error, bytes);
  });
}

void Connection::on_written(boost::system::error_code error, std::size_t bytes) {
  if (!open()) return;
  traffic_->sent_bytes += bytes;
  queued_bytes_ -= writing_bytes_;
  writing_.clear();
  if (error) return fail(stream_->reason(error));
  if (closing_ && queued_.empty()) return close();
  flush();
}

void Connection::read() {
  const auto space = reader_.prepare();
  stream_->read_some(space.data, space.size,
                     [self = shared_from_this()](boost::system::error_code error, std::size_t bytes) {
                       self->on_read(error, bytes);
                     });
}

void Connection::on_read(boost::system::error_code error, std::size_t bytes) {
  if (!open() || closing_) return;  // when closing, the owner may be gone
  if (error) return fail(stream_->reason(error));
  last_received_ = Clock::now();
  doubt_ = {};
  traffic_->received_bytes += bytes;
  reader_.commit(bytes);
  while (open() && !closing_) {
    auto incoming = reader_.next();
    if (!incoming) return fail(incoming.error());
    if (!*incoming) break;
    if ((*incoming)->keyspace.none()) {
      auto message = codec::decode<Control>((*incoming)->payload);
      if (!message)
        return fail(std::string("malformed control message: ") + codec::to_string(message.error()));
      take_control(std::move(*message));
    } else if (!login_) {
      ++traffic_->received_frames;
      owner_->frame(*this, (*incoming)->keyspace, std::move((*incoming)->payload));
    }
  }
  if (open() && !closing_) read();
}

void Connection::fail(const std::string& reason) {
  if (!open()) return;
  close();
  if (!closing_) owner_->closed(*this, reason);
}

void Connection::close() {
  if (!open()) return;
  open_ = false;
  stream_->close();
}

void Connection::close_after_writing() {
  closing_ = true;
  flush();
  if (open() && writing_.empty()) close();
}

}  // namespace quorate::net
