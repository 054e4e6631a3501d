#include "etcd/api/gateway.h"

#include <algorithm>
#include <array>
#include <expected>
#include <memory>
#include <optional>
#include <utility>

#include <boost/beast/http/status.hpp>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/util/json_util.h>

#include "etcd/api/errors.h"
#include "etcd/api/json_portions.h"
#include "etcd/api/json_request.h"
#include "http/grpc.h"

namespace quorate::api::etcd {

namespace {

using google::protobuf::util::JsonPrintOptions;
using http::Code;
using http::Field;
using http::Piece;
using http::Status;

struct Route {
  std::string_view http;
  std::string_view method;
};
constexpr Route routes[] = {
    {"/v3/kv/range", "/etcdserverpb.KV/Range"},
    {"/v3/kv/put", "/etcdserverpb.KV/Put"},
    {"/v3/kv/deleterange", "/etcdserverpb.KV/DeleteRange"},
    {"/v3/kv/txn", "/etcdserverpb.KV/Txn"},
    {"/v3/kv/compaction", "/etcdserverpb.KV/Compact"},
    {"/v3/watch", "/etcdserverpb.Watch/Watch"},
    {"/v3/lease/grant", "/etcdserverpb.Lease/LeaseGrant"},
    {"/v3/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke"},
    {"/v3/kv/lease/revoke", "/etcdserverpb.Lease/LeaseRevoke"},
    {"/v3/lease/keepalive", "/etcdserverpb.Lease/LeaseKeepAlive"},
    {"/v3/lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive"},
    {"/v3/kv/lease/timetolive", "/etcdserverpb.Lease/LeaseTimeToLive"},
    {"/v3/lease/leases", "/etcdserverpb.Lease/LeaseLeases"},
    {"/v3/kv/lease/leases", "/etcdserverpb.Lease/LeaseLeases"},
    {"/v3/cluster/member/add", "/etcdserverpb.Cluster/MemberAdd"},
    {"/v3/cluster/member/remove", "/etcdserverpb.Cluster/MemberRemove"},
    {"/v3/cluster/member/update", "/etcdserverpb.Cluster/MemberUpdate"},
    {"/v3/cluster/member/list", "/etcdserverpb.Cluster/MemberList"},
    {"/v3/cluster/member/promote", "/etcdserverpb.Cluster/MemberPromote"},
    {"/v3/maintenance/alarm", "/etcdserverpb.Maintenance/Alarm"},
    {"/v3/maintenance/status", "/etcdserverpb.Maintenance/Status"},
    {"/v3/maintenance/defragment", "/etcdserverpb.Maintenance/Defragment"},
    {"/v3/maintenance/hash", "/etcdserverpb.Maintenance/Hash"},
    {"/v3/maintenance/hashkv", "/etcdserverpb.Maintenance/HashKV"},
    {"/v3/maintenance/snapshot", "/etcdserverpb.Maintenance/Snapshot"},
    {"/v3/maintenance/transfer-leadership", "/etcdserverpb.Maintenance/MoveLeader"},
    {"/v3/maintenance/downgrade", "/etcdserverpb.Maintenance/Downgrade"},
    {"/v3/auth/enable", "/etcdserverpb.Auth/AuthEnable"},
    {"/v3/auth/disable", "/etcdserverpb.Auth/AuthDisable"},
    {"/v3/auth/status", "/etcdserverpb.Auth/AuthStatus"},
    {"/v3/auth/authenticate", "/etcdserverpb.Auth/Authenticate"},
    {"/v3/auth/user/add", "/etcdserverpb.Auth/UserAdd"},
    {"/v3/auth/user/get", "/etcdserverpb.Auth/UserGet"},
    {"/v3/auth/user/list", "/etcdserverpb.Auth/UserList"},
    {"/v3/auth/user/delete", "/etcdserverpb.Auth/UserDelete"},
    {"/v3/auth/user/changepw", "/etcdserverpb.Auth/UserChangePassword"},
    {"/v3/auth/user/grant", "/etcdserverpb.Auth/UserGrantRole"},
    {"/v3/auth/user/revoke", "/etcdserverpb.Auth/UserRevokeRole"},
    {"/v3/auth/role/add", "/etcdserverpb.Auth/RoleAdd"},
    {"/v3/auth/role/get", "/etcdserverpb.Auth/RoleGet"},
    {"/v3/auth/role/list", "/etcdserverpb.Auth/RoleList"},
    {"/v3/auth/role/delete", "/etcdserverpb.Auth/RoleDelete"},
    {"/v3/auth/role/grant", "/etcdserverpb.Auth/RoleGrantPermission"},
    {"/v3/auth/role/revoke", "/etcdserverpb.Auth/RoleRevokePermission"},
    {"/v3/lock/lock", "/v3lockpb.Lock/Lock"},
    {"/v3/lock/unlock", "/v3lockpb.Lock/Unlock"},
    {"/v3/election/campaign", "/v3electionpb.Election/Campaign"},
    {"/v3/election/proclaim", "/v3electionpb.Election/Proclaim"},
    {"/v3/election/leader", "/v3electionpb.Election/Leader"},
    {"/v3/election/observe", "/v3electionpb.Election/Observe"},
    {"/v3/election/resign", "/v3electionpb.Election/Resign"},
};

std::string quote(std::string_view text) {
  static constexpr char hex[] = "0123456789abcdef";
  std::string out = "\"";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (byte < 0x20) {
      out += "\\u00";
      out += hex[byte >> 4U];
      out += hex[byte & 15U];
    } else {
      out += c;
    }
  }
  return out + '"';
}

std::string error_body(const Status& status) {
  const std::string text = quote(status.message);
  return "{\"error\":" + text + ",\"code\":" + std::to_string(static_cast<int>(status.code)) +
         ",\"message\":" + text + "}";
}

// How etcd's gateway tells the end of a stream: `grpc_code` and `http_code` until 3.5, `code` later.
std::string stream_error(const Status& status) {
  const int http = http_status(status.code);
  const std::string code = std::to_string(static_cast<int>(status.code));
  const std::string name(boost::beast::http::obsolete_reason(static_cast<boost::beast::http::status>(http)));
  return "{\"error\":{\"grpc_code\":" + code + ",\"http_code\":" + std::to_string(http) +
         ",\"message\":" + quote(status.message) + ",\"http_status\":" + quote(name) + ",\"code\":" + code +
         "}}";
}

// Appends to what is parsed already: two encodings one after the other are one message.
bool merge(google::protobuf::Message& message, std::string_view encoded) {
  google::protobuf::io::CodedInputStream in(reinterpret_cast<const std::uint8_t*>(encoded.data()),
                                            static_cast<int>(encoded.size()));
  return message.MergePartialFromCodedStream(&in);
}

// Request and answer in the two forms. None of it touches anything else: it may run on any thread.
std::expected<http::Message, Status> encode_request(const Endpoint& endpoint, std::string_view json) {
  const std::unique_ptr<google::protobuf::Message> request(endpoint.request->New());
  if (const auto read = read_json(json, *request); !read)
    return std::unexpected(Status{Code::invalid_argument, "malformed JSON: " + read.error()});
  return http::Message::copy(request->SerializeAsString());
}

std::expected<std::string, Status> write_json(const Endpoint& endpoint, std::string_view front,
                                              const Bytes& body) {
  const std::unique_ptr<google::protobuf::Message> response(endpoint.response->New());
  std::string json;
  JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  const bool parsed = response->ParsePartialFromArray(front.data(), static_cast<int>(front.size())) &&
                      merge(*response, body.view());
  if (parsed && google::protobuf::util::MessageToJsonString(*response, &json, options).ok()) return json;
  return std::unexpected(Status{Code::internal, "the response can not be written as JSON"});
}

// Of a backlog, as long as it lives: an answer that waits to be written as JSON.
class Waiting {
 public:
  Waiting(http::Backlog& backlog, std::size_t bytes) : backlog_(backlog.shared_from_this()), bytes_(bytes) {
    backlog_->bytes += bytes_;
  }
  Waiting(Waiting&& other) noexcept
      : backlog_(std::move(other.backlog_)), bytes_(std::exchange(other.bytes_, 0)) {}
  Waiting& operator=(Waiting&&) = delete;
  ~Waiting() {
    if (backlog_) backlog_->bytes -= bytes_;
  }
  Waiting(const Waiting&) = delete;
  Waiting& operator=(const Waiting&) = delete;

 private:
  std::shared_ptr<http::Backlog> backlog_;
  std::size_t bytes_;
};

class JsonCall final : public http::Call {
 public:
  JsonCall(http::CallHost& host, const Endpoint& endpoint, http::Exchange& exchange, Aside& aside)
      : Call(host, endpoint.method, exchange), endpoint_(endpoint), aside_(aside) {}

  void open_call() {
    if (const auto text = header("grpc-timeout"); !text.empty()) {
      const auto timeout = http::grpc::parse_timeout(text);
      if (!timeout) return finish({Code::invalid_argument, "malformed Grpc-Timeout: write it as 5S or 500m"});
      if (timeout->count() != 0) deadline_ = began_ + *timeout;
    }
    set_deadline(std::min(deadline_, began_ + host_->request_timeout));
  }
  ~JsonCall() override {
    if (counted_ != 0) host_->partial -= counted_;  // a call that has its request may outlive the host
  }

  // A stream is heard in small pieces, so that a pause takes effect soon.
  std::size_t hear(std::string_view data) override {
    if (method().client_streams) data = data.substr(0, 512);
    take_chunk(data);
    return data.size();
  }

  void take_chunk(std::string_view chunk) {
    if (begun_ && !method().client_streams) return;
    const std::size_t most = 2 * host_->max_message;  // base64 and names need the room
    if (arrived_.size() + chunk.size() > most) {
      struck(limit::request);
      return finish(
          {Code::resource_exhausted, "the request is larger than " + std::to_string(most) + " bytes"});
    }
    if (host_->partial + chunk.size() > host_->max_partial) return refuse_arriving();
    arrived_.append(chunk);
    if (method().client_streams) take_messages();
    // What comes over a WebSocket has no end: its first object is the request.
    if (!method().client_streams && exchange_ != nullptr &&
        exchange_->version() == http::Version::websocket) {
      if (const auto object = arrived_.next()) {
        std::string text(*object);
        (void)arrived_.rest();  // a unary call has one request
        return take_text(std::move(text));
      }
      if (arrived_.nonsense()) return finish({Code::invalid_argument, "malformed JSON"});
    }
    count();
  }

  void hear_end() override {
    if (!method().client_streams) return take_text(arrived_.rest());
    take_messages();
    if (!open()) return;
    if (arrived_.size() != 0) return finish({Code::invalid_argument, "malformed JSON"});
    if (stream_) stream_->half_closed();
  }

  void send(std::string_view front, Bytes body) override {
    if (!open()) return;
    ++method().messages.sent;
    if (!method().server_streams && body.size() > large)
      return send_aside(std::string(front), std::move(body));
    auto json = write_json(endpoint_, front, body);
    if (!json) return finish(json.error());
    if (!method().server_streams) {
      answer_ = std::move(*json);
      return;
    }
    head(200);
    exchange_->write(Piece(Bytes::adopt("{\"result\":" + *json + "}\n")));
  }

  void send_portion(Bytes portion) override {
    if (!open()) return;
    Piece piece(Bytes::adopt(portions_->convert(portion.view())));
    piece.unfinished = !portions_->done();
    exchange_->write(std::move(piece));
  }

 private:
  static constexpr std::size_t large = 32U << 10U;  // takes longer than to hand it over

  void send_front(std::string_view front, std::size_t bytes) override {
    portions_.emplace(*endpoint_.response->GetDescriptor(), front.size() + bytes);
    head(200);
    send_portion(Bytes::copy(front));
  }

  void take(std::expected<http::Message, Status> message) {
    if (!message) return finish(message.error());
    if (!open()) return;
    ++method().messages.received;
    begin(std::move(*message));
  }

  void take_text(std::string text) {
    begun_ = true;
    set_deadline(deadline_);
    count();
    if (text.size() <= large) return take(encode_request(endpoint_, text));
    if (!hold(text.size())) return;
    aside_.run([&endpoint = endpoint_, text = std::move(text)] { return encode_request(endpoint, text); },
               [call = boost::intrusive_ptr(this)](auto message) { call->take(std::move(message)); },
               [call = boost::intrusive_ptr(this)] { return call->open(); });
  }

  // Those that are whole, of a stream of them.
  void take_messages() {
    const http::CallPtr keep(this);
    if (!begun_) {
      begun_ = true;
      set_deadline(deadline_);
      if (!begin_stream()) return;
    }
    while (const auto object = arrived_.next()) {
      auto message = encode_request(endpoint_, *object);
      if (!message) return finish(message.error());
      if (!stream_) return;
      ++method().messages.received;
      stream_->message(std::move(*message));
      if (!open()) return;
    }
    count();
    if (arrived_.nonsense()) finish({Code::invalid_argument, "malformed JSON"});
  }

  void count() {
    host_->partial += arrived_.size() - counted_;
    counted_ = arrived_.size();
  }

  void send_aside(std::string front, Bytes body) {
    Waiting waits(exchange_->backlog(), body.size());
    writing_ = true;
    aside_.run([&endpoint = endpoint_, front = std::move(front),
                body = std::move(body)] { return write_json(endpoint, front, body); },
               [call = boost::intrusive_ptr(this),
                waits = std::move(waits)](std::expected<std::string, Status> json) {
                 if (!call->exchange_) return;
                 if (!json) return call->whole(http_status(json.error().code), error_body(json.error()));
                 call->whole(200, std::move(*json));
               },
               [call = boost::intrusive_ptr(this)] { return call->exchange_ != nullptr; });
  }

  void head(int status) {
    static constexpr Field json[] = {{"content-type", "application/json", true}};
    if (!exchange_->responded()) exchange_->respond(status, json);
  }

  void whole(int status, std::string text) {
    const std::string size = std::to_string(text.size());
    const Field fields[] = {{"content-type", "application/json", true}, {"content-length", size}};
    exchange_->respond(status, fields);
    exchange_->write(Piece(Bytes::adopt(std::move(text))));
    exchange_->finish();
  }

  void end(const Status& status) override {
    if (portions_) return status.ok() ? exchange_->finish() : exchange_->abort();
    if (status.ok() && writing_) return;  // the answer follows
    if (status.ok() && !method().server_streams) return whole(200, std::move(answer_));
    if (exchange_->responded() || status.ok()) {
      head(200);
      if (!status.ok()) exchange_->write(Piece(Bytes::adopt(stream_error(status) + "\n")));
      return exchange_->finish();
    }
    whole(http_status(status.code), method().server_streams ? stream_error(status) : error_body(status));
  }

  const Endpoint& endpoint_;
  Aside& aside_;
  http::Clock::time_point deadline_ = http::Clock::time_point::max();  // the client's
  Objects arrived_;
  std::size_t counted_ = 0;  // of it, in host_->partial
  bool begun_ = false;       // its request is there, or the stream of them
  std::string answer_;
  std::optional<JsonPortions> portions_;
  bool writing_ = false;  // aside
};

}  // namespace

std::optional<std::string_view> Objects::next() {
  text_.erase(0, std::exchange(done_, 0));
  if (depth_ == 0) {
    if (text_.starts_with("\xEF\xBB\xBF")) text_.erase(0, 3);  // a byte order mark
    text_.erase(0, std::min(text_.find_first_not_of(" \t\r\n,"), text_.size()));
    nonsense_ = !text_.empty() && text_.front() != '{';
    at_ = 0;
  }
  for (; at_ < text_.size() && !nonsense_; ++at_) {
    const char c = text_[at_];
    if (std::exchange(escaped_, false)) continue;
    if (quoted_) {
      escaped_ = c == '\\';
      quoted_ = c != '"';
    } else if (c == '"') {
      quoted_ = true;
    } else if (c == '{') {
      ++depth_;
    } else if (c == '}' && --depth_ == 0) {
      done_ = ++at_;
      return std::string_view(text_).substr(0, done_);
    }
  }
  return std::nullopt;
}

Gateway::Gateway(const Router& router, Aside& aside) : aside_(&aside) {
  for (const auto& route : routes) {
    if (const Endpoint* endpoint = router.find(route.method)) by_path_.emplace(route.http, endpoint);
  }
}

const Endpoint* Gateway::find(std::string_view path) const {
  constexpr std::string_view former = "/v3beta/";  // etcd 3.3's, which later ones take too
  if (path.starts_with(former)) return find("/v3/" + std::string(path.substr(former.size())));
  const auto at = by_path_.find(path);
  return at == by_path_.end() ? nullptr : at->second;
}

void Gateway::serve(http::Exchange& exchange, http::CallHost& host, const Endpoint& endpoint) {
  const boost::intrusive_ptr<JsonCall> call(new JsonCall(host, endpoint, exchange, *aside_));
  exchange.accept(call);
  call->open_call();
}

}  // namespace quorate::api::etcd
