// How a method of JSON-RPC ends.
#pragma once

#include <expected>
#include <functional>
#include <string>

namespace quorate::api::ethereum {

struct Error {
  enum Code : int {  // JSON-RPC 2.0 and EIP-1474
    unreadable = -32700,
    invalid_request = -32600,
    no_such_method = -32601,
    invalid_params = -32602,
    refused = -32000,
    unavailable = -32002,
    over_limit = -32005,
    reverted = 3,
  };
  Code code = refused;
  std::string message;
  std::string data = {};  // what a reverted call returned
};

using Answer = std::expected<std::string, Error>;  // JSON
using Reply = std::function<void(Answer)>;

[[nodiscard]] inline Answer failure(Error::Code code, std::string message) {
  return std::unexpected(Error{code, std::move(message)});
}

}  // namespace quorate::api::ethereum
