// Consul's data model as a state machine (models/model.h). README.md has the overview.
//
//   for (const Instance* each : model.catalog().instances("web")) each->status(), each->address() ...
//   handle = model.watch({Topic::Kind::health, "web"}, [](const Topic&) { /* read again */ });
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "consul/model/authorizer.h"
#include "consul/model/catalog.h"
#include "consul/model/commands.h"
#include "consul/model/watches.h"
#include "models/model.h"

namespace quorate::models::consul {

class Store;

// The records beside the catalog that are kept in memory.
struct Directory {
  template <class T>
  using By = std::map<std::string, T, std::less<>>;
  using Pairs = std::set<std::pair<std::string, std::string>>;

  By<Session> sessions;          // by id
  Pairs sessions_of_nodes;       // node in lower case, id
  Pairs sessions_of_checks;      // node in lower case, '\0' and check; id
  By<Query> queries;             // by id
  By<std::string> query_names;   // in lower case -> id
  Pairs queries_of_sessions;     // session, id
  By<Policy> policies;           // by id
  By<std::string> policy_names;  // in lower case -> id
  By<Token> tokens;              // by accessor
  By<std::string> secrets;       // -> accessor
};

template <class T>
[[nodiscard]] const T* find(const Directory::By<T>& in, std::string_view key) {
  const auto found = in.find(key);
  return found == in.end() ? nullptr : &found->second;
}
[[nodiscard]] Names paired_with(const Directory::Pairs& pairs, const std::string& first);

// Where a walk over the entries below a prefix has come to. All its steps see the state of the first.
struct Walk {
  std::string prefix;
  std::uint64_t index = 0;  // of the prefix, once the walk is over
  std::string next{};
  std::shared_ptr<const storage::Reader> state{};  // from the second step on
};

class ConsulModel final : public Model {
 public:
  // The index of what was deleted is kept for so many names. It must be the same at all members.
  static constexpr std::size_t usual_graves = 8192;
  explicit ConsulModel(std::size_t most_graves = usual_graves);
  ~ConsulModel() override;

  [[nodiscard]] const Catalog& catalog() const;
  [[nodiscard]] const Directory& directory() const;
  // Of all records, keys and values. The first call after open() reads the whole state.
  [[nodiscard]] std::uint64_t bytes() const;
  [[nodiscard]] std::optional<Entry> entry(std::string_view key) const;
  // Visits the entries below a prefix in order, and returns the index of that topic.
  std::uint64_t entries(std::string_view prefix, const std::function<void(Entry&&)>& visit) const;
  // One step of the same, over about so many bytes. True: the walk is over.
  bool step(Walk& walk, std::size_t bytes, const std::function<void(Entry&&)>& visit) const;
  // Null: there is no such token. Without a caller everything is allowed.
  [[nodiscard]] std::shared_ptr<const Authorizer> authorizer(const std::optional<Caller>& caller) const;
  // The result of a command that its caller's rights rule out in the applied state, and else nothing.
  [[nodiscard]] std::optional<Result> foreseen_refusal(const Command& command) const;

  // The same at all members, at least 1, and never less than before. It rises when the topic changes.
  [[nodiscard]] std::uint64_t index(const Topic& topic = {}) const;
  [[nodiscard]] Watches::Handle watch(Topic topic, Watches::Call call) {
    return watches_.add(std::move(topic), std::move(call));
  }
  [[nodiscard]] std::size_t watches() const { return watches_.size(); }

  void open(storage::Engine& state) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                Pace& pace) override;
  void settle(storage::Transaction& txn) override;
  void committed(Index index) override;
  std::optional<Bytes> periodic(const ClockReading& now) override;
  [[nodiscard]] Duration may_rest() const override;
  // The request is a key. The answer is a Result with its entry, if there is one, and its index.
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override;

 private:
  std::unique_ptr<Store> store_;
  Watches watches_;
  std::optional<Duration> agreed_time_;
};

}  // namespace quorate::models::consul
