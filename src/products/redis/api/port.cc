#include "redis/api/port.h"

#include <random>
#include <utility>

#include "redis/api/conversation.h"
#include "storage/seal.h"

namespace quorate::api::redis {

Port::Port(Backend& its_backend, Settings its_settings)
    : backend(its_backend),
      settings(std::move(its_settings)),
      rng_(std::uint64_t{std::random_device()()} << 32U | std::random_device()()) {
  backend.listen(audience);
}

http::Speaker Port::speaker() {
  return [this](http::Connection& connection) { return std::make_unique<Conversation>(*this, connection); };
}

// Hashes are compared, so that the time which it takes tells nothing of the password.
bool Port::is_password(std::string_view given) const {
  const auto hash_of = [](std::string_view text) {
    storage::Sha256 hash;
    hash.add(text);
    return hash.sum();
  };
  return hash_of(given) == hash_of(settings.password);
}

models::redis::Batch Port::new_batch() {
  ++counts.batches;
  return {{}, unix_microseconds() / 1000, rng_.next(), settings.quota, settings.max_request_bytes};
}

std::int64_t unix_microseconds() {
  return std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds(1);
}

// Clients repeat a command after CLUSTERDOWN and TRYAGAIN by themselves, and not after other codes.
std::string_view error_for(replica::Failure failure) {
  switch (failure) {
    case replica::Failure::no_leader:
      return "CLUSTERDOWN This node reaches no quorum. The command was not executed";
    case replica::Failure::overloaded:
      return "TRYAGAIN This node is overloaded. The command was not executed";
    case replica::Failure::invalid: return "ERR the command is too large for the keyspace's protocol";
    default:
      return "UNCERTAIN No quorum answered in time. The command may have been executed, or may still be";
  }
}

}  // namespace quorate::api::redis
