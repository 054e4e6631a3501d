// Who wants to hear that a part of the state has changed. This is no part of the state.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>

#include <boost/describe.hpp>

namespace quorate::models::consul {

// A part of the state that has an index of its own.
struct Topic {
  enum class Kind : std::uint8_t {
    // Without a name.
    any,       // its watchers hear of every other topic
    nodes,     // the nodes themselves
    services,  // the names of services, and their tags
    catalog,   // all nodes and instances, without their checks
    checks,
    sessions,
    queries,
    acl,
    // With a name, in lower case.
    node,     // with its services and checks
    service,  // its instances and their nodes
    health,   // the same with their checks
    // With a name as it is.
    key,
    prefix,  // all keys that begin with the name
    check,   // a node in lower case, '\0' and a check's id; it has no index
  };
  Kind kind = Kind::any;
  std::string name{};
  friend auto operator<=>(const Topic&, const Topic&) = default;
};

class Watches {
  struct Registry;

 public:
  // Called once for each batch of commands that changes the topic. It gets Kind::any when everything may
  // have changed, as after a snapshot. It may read the model, and begin and end watches.
  using Call = std::function<void(const Topic& changed)>;
  // The watch ends with the last copy of this, which may outlive the model.
  using Handle = std::shared_ptr<const void>;

  Watches();
  [[nodiscard]] Handle add(Topic topic, Call call);
  [[nodiscard]] std::size_t size() const;

  void tell(std::span<const Topic> changed);  // sorted, each once
  void tell_all();

 private:
  std::shared_ptr<Registry> registry_;
};

}  // namespace quorate::models::consul
