// One of the two clusters of a mirror. Its calls outlast a change of leader.
#pragma once

#include <cstdint>
#include <set>
#include <stdexcept>
#include <string>
#include <utility>

#include "client/etcd.h"

namespace quorate::client::mirror {

namespace pb = ::etcdserverpb;

// The mirror can not go on. The text is for the operator.
struct Broken : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// As both `key` and `range_end`, it means every key.
inline const std::string every_key(1, '\0');

// Whether the same request may succeed a moment later.
[[nodiscard]] bool transient(const Status& status);
void back_off();

class Side {
 public:
  Side(std::string name, Options options);

  [[nodiscard]] const std::string& name() const { return name_; }
  [[nodiscard]] Client& client() { return client_; }

  // For requests that may be repeated. Gives the error if the cluster refuses, or is away for a minute.
  template <class Request, class Response>
  std::expected<Response, Status> ask(const Rpc<Request, Response>& rpc, const Request& request = {}) {
    const Time end = Clock::now() + std::chrono::minutes(1);
    for (;;) {
      auto answer = client_.call(rpc, request);
      if (answer || !transient(answer.error()) || Clock::now() > end) return answer;
      back_off();
    }
  }
  template <class Request, class Response>
  Response call(const Rpc<Request, Response>& rpc, const Request& request = {}) {
    auto answer = ask(rpc, request);
    if (!answer) fail(answer.error());
    return std::move(*answer);
  }
  [[noreturn]] void fail(const Status& status) const;

  [[nodiscard]] pb::ResponseHeader head();  // of a linearizable read
  [[nodiscard]] std::int64_t revision() { return head().revision(); }
  [[nodiscard]] bool keeps(std::int64_t revision);  // it is neither compacted nor in the future
  [[nodiscard]] std::int64_t count(const std::string& key = every_key, const std::string& end = every_key);
  [[nodiscard]] std::set<std::int64_t> leases();
  [[nodiscard]] pb::LeaseTimeToLiveResponse lease(std::int64_t id, bool with_keys);

  // A frozen cluster changes no key and ends no lease, even after a restart.
  void set_frozen(bool frozen);
  [[nodiscard]] bool frozen();

 private:
  std::string name_;
  Client client_;
};

// All records of a cluster at one revision, in key order, read in pages.
class Records {
 public:
  Records(Side& side, std::int64_t revision);
  [[nodiscard]] const mvccpb::KeyValue* get() const {
    return at_ < page_.kvs_size() ? &page_.kvs(at_) : nullptr;
  }
  void next();

 private:
  Side& side_;
  pb::RangeRequest request_;
  pb::RangeResponse page_;
  int at_ = 0;
};

}  // namespace quorate::client::mirror
