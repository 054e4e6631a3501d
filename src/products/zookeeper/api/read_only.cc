// The part of a conversation that serves a client while this server has no quorum. Such a session is not in
// the log. It owns nothing, and only this server knows it.
#include <algorithm>

#include "zookeeper/api/conversation.h"
#include "zookeeper/api/port.h"

namespace quorate::api::zookeeper {

void Conversation::open_read_only(const znode::ConnectRequest& request, bool wanted) {
  if (!wanted) return refuse("this server has no quorum, and the client does not take a read-only server");
  if (!port_.settings().read_only_sessions)
    return refuse("this server has no quorum, and read-only sessions need localSessionsEnabled=true");
  if (request.last_zxid_seen > port_.model().zxid())
    return refuse("this server has no quorum, and the client has seen more than it has");
  std::int64_t id = request.session;
  if (id == 0 || id == -1) {
    constexpr std::uint64_t random_bits = (std::uint64_t{1} << 40U) - 1;  // below the ids of the log
    id = static_cast<std::int64_t>(std::uint64_t{port_.settings().server} << 56U |
                                   (port_.draw_attachment() & random_bits) | 1U);
  } else if (request.password == znode::password_of(id)) {
    return refuse("this server has no quorum, and the client's session needs one");
  } else if (request.password != port_.read_only_password(id)) {
    return tell_expired();
  }
  read_only_session_ = id;
  last_heard_ = Clock::now();
  facts_.last_operation = "SESS";
  const std::string password = port_.read_only_password(id);
  greet_back(
      jute::encode(znode::ConnectResponse{.timeout = facts_.timeout, .session = id, .password = password}));
  stage_ = Stage::open;
  znode::Request asking;
  asking.identities = first_identities();
  attached_ = port_.model().connect_local(id, asking.identities, *this);
  request_ = std::move(asking);
}

void Conversation::ask_read_only(const znode::RequestHeader& header, std::string_view body) {
  using znode::OpCode;
  if (!znode::is_command(header.type) && !znode::is_administration(header.type) &&
      header.type != OpCode::sync)
    return ask(header, body);
  const auto error = header.type == OpCode::close_session ? znode::Error::ok : znode::Error::not_read_only;
  answer({.xid = header.xid,
          .type = header.type,
          .body = znode::make_answer(port_.model().zxid(), error),
          .at = Clock::now()});
}

}  // namespace quorate::api::zookeeper
