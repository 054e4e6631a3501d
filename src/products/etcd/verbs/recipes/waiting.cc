#include "etcd/verbs/recipes/waiting.h"

#include "client/etcd.h"
#include "command/command.h"

namespace quorate::cli {

bool wait_for(client::Client& client, const std::string& key, const std::string& range_end, Awaited awaited,
              std::int64_t revision, const std::function<bool()>& stop) {
  using client::rpc::pb::WatchCreateRequest;
  auto stream = expect(client.open(client::rpc::watch));
  client::rpc::pb::WatchRequest request;
  auto& create = *request.mutable_create_request();
  create.set_key(key);
  create.set_range_end(range_end);
  create.set_start_revision(revision + 1);
  create.add_filters(awaited == Awaited::put ? WatchCreateRequest::NODELETE : WatchCreateRequest::NOPUT);
  stream.send(request);
  for (;;) {
    client.loop().run_until([&] { return stream.ready() || stop(); });
    if (stop()) return false;
    const auto response = stream.read();
    if (!response || response->canceled()) {  // look again, elsewhere if need be
      if (!response) client.next_endpoint();
      return true;
    }
    if (response->events_size() > 0) return true;
  }
}

}  // namespace quorate::cli
