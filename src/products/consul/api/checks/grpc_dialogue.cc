#include "consul/api/checks/grpc_dialogue.h"

#include <algorithm>
#include <array>
#include <cstring>

#include <fmt/format.h>
#include <nghttp2/nghttp2.h>

#include "api/proto/health.pb.h"
#include "client/frame.h"

namespace quorate::api::checks {
namespace {

namespace health = ::grpc::health::v1;

class GrpcDialogue final : public Dialogue {
 public:
  GrpcDialogue(const std::string& authority, const std::string& service, bool tls) {
    health::HealthCheckRequest request;
    request.set_service(service);
    request_ = client::frame(request.SerializeAsString());

    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, &on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, &on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, &on_close);
    nghttp2_session_client_new(&session_, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
    nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &no_push, 1);
    const std::array head = {field(":method", "POST"),
                             field(":scheme", tls ? "https" : "http"),
                             field(":path", "/grpc.health.v1.Health/Check"),
                             field(":authority", authority),
                             field("content-type", "application/grpc"),
                             field("te", "trailers"),
                             field("user-agent", "Consul Health Check")};
    const nghttp2_data_provider body{{}, &read_request};
    nghttp2_submit_request(session_, nullptr, head.data(), head.size(), &body, nullptr);
  }
  ~GrpcDialogue() override { nghttp2_session_del(session_); }

  Over hear(std::string_view heard, std::string& reply) override {
    const auto used =
        nghttp2_session_mem_recv(session_, reinterpret_cast<const std::uint8_t*>(heard.data()), heard.size());
    const std::uint8_t* bytes = nullptr;
    for (ssize_t size = 0; used >= 0 && (size = nghttp2_session_mem_send(session_, &bytes)) > 0;)
      reply.append(reinterpret_cast<const char*>(bytes), static_cast<std::size_t>(size));
    if (closed_) return verdict();
    if (used < 0 || nghttp2_session_want_read(session_) == 0) return std::unexpected(kNotGrpc);
    return false;
  }

 private:
  static constexpr const char* kNotGrpc = "the server does not answer in gRPC";
  static constexpr std::size_t kLongestResponse = 4096;

  [[nodiscard]] Over verdict() const {
    if (code_.empty()) return std::unexpected(kNotGrpc);
    if (code_ != "0") return std::unexpected(fmt::format("rpc error: code = {} desc = {}", code_, message_));
    health::HealthCheckResponse response;
    if (response_.size() < client::kFrameHeader || response_[0] != 0 ||
        !response.ParseFromString(response_.substr(client::kFrameHeader)))
      return std::unexpected("the answer is no HealthCheckResponse");
    if (response.status() == health::HealthCheckResponse::SERVING) return true;
    return std::unexpected("serving status: " +
                           health::HealthCheckResponse::ServingStatus_Name(response.status()));
  }

  static nghttp2_nv field(std::string_view name, std::string_view value) {  // nghttp2 copies both
    const auto bytes = [](std::string_view text) {
      return reinterpret_cast<std::uint8_t*>(const_cast<char*>(text.data()));
    };
    return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
  }
  static GrpcDialogue& of(void* self) { return *static_cast<GrpcDialogue*>(self); }
  static ssize_t read_request(nghttp2_session*, std::int32_t, std::uint8_t* to, std::size_t room,
                              std::uint32_t* flags, nghttp2_data_source*, void* self) {
    std::string& request = of(self).request_;
    const std::size_t size = std::min(room, request.size());
    std::memcpy(to, request.data(), size);
    if (request.erase(0, size).empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return static_cast<ssize_t>(size);
  }
  static int on_header(nghttp2_session*, const nghttp2_frame*, const std::uint8_t* name,
                       std::size_t name_size, const std::uint8_t* value, std::size_t value_size, std::uint8_t,
                       void* self) {
    const std::string_view which(reinterpret_cast<const char*>(name), name_size);
    if (which == "grpc-status") of(self).code_.assign(value, value + value_size);
    if (which == "grpc-message") of(self).message_.assign(value, value + value_size);
    return 0;
  }
  static int on_data(nghttp2_session*, std::uint8_t, std::int32_t, const std::uint8_t* data, std::size_t size,
                     void* self) {
    of(self).response_.append(reinterpret_cast<const char*>(data), size);
    return of(self).response_.size() > kLongestResponse ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
  }
  static int on_close(nghttp2_session*, std::int32_t, std::uint32_t, void* self) {
    of(self).closed_ = true;
    return 0;
  }

  nghttp2_session* session_ = nullptr;
  std::string request_;
  std::string response_;
  std::string code_;
  std::string message_;
  bool closed_ = false;
};

}  // namespace

std::shared_ptr<Dialogue> grpc_dialogue(const std::string& authority, const std::string& service, bool tls) {
  return std::make_shared<GrpcDialogue>(authority, service, tls);
}

}  // namespace quorate::api::checks
