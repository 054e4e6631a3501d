// The few messages of Envoy's API (v3) that are needed, by their field numbers. Its own definitions import 75
// files, which would take minutes to compile.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::api::xds {

// In the order in which they are sent.
enum class Type : std::uint8_t { cluster, endpoints, listener, routes };
[[nodiscard]] std::string_view url_of(Type type);

using Names = std::vector<std::string>;

struct Request {
  std::optional<Type> type;  // nothing: one that is not served
  Names names;
  std::string nonce;
  std::optional<std::string> refusal;  // of a NACK
  // Of its node, which only the first request need have.
  std::string node;
  std::string token;
  std::map<std::string, std::string> listeners;  // address -> service
  bool listeners_malformed = false;
};
[[nodiscard]] std::optional<Request> parse_request(std::string_view message);

struct Endpoint {
  std::string address;  // of IP
  std::uint16_t port = 0;
  std::uint32_t weight = 1;
};

// A response is its head, and any number of resources behind it.
[[nodiscard]] std::string response_head(std::uint64_t version, std::uint64_t nonce);
[[nodiscard]] std::string response_type(Type type);

[[nodiscard]] std::string cluster(std::string_view name);
[[nodiscard]] std::string assignment(std::string_view name, const std::vector<Endpoint>& endpoints);
[[nodiscard]] std::string grpc_listener(std::string_view name);
[[nodiscard]] std::string tcp_listener(std::string_view name, const Endpoint& at, std::string_view cluster);
[[nodiscard]] std::string http_listener(std::string_view name,
                                        const Endpoint& at);  // it asks for `all_routes`

inline constexpr std::string_view all_routes = "services";
// By the Host field: "web" and "web.service.DOMAIN".
[[nodiscard]] std::string routes(const Names& services, std::string_view domain);

}  // namespace quorate::api::xds
