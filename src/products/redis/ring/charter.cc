#include "redis/ring/charter.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"

namespace quorate::eventual {
namespace {

constexpr std::size_t former_kept = 64;  // by then the log has removed a member too
constexpr storage::Table charter_table{1};

struct Amend {
  Charter& charter;

  void operator()(const Found& /*found*/) const {}

  void operator()(const Join& join) const {
    const NodeId id = join.host.id;
    if (charter.had(id) || (charter.has(id) && charter.next.find(id) == nullptr)) return;
    if (!charter.has(id)) charter.members.push_back(id);
    auto& hosts = charter.next.hosts;
    std::erase_if(hosts, [id](const Host& host) { return host.id == id; });
    hosts.insert(std::ranges::lower_bound(hosts, id, {}, &Host::id), join.host);
  }

  // The last one stays. One that has not joined yet never will.
  void operator()(const Leave& leave) const {
    if (!charter.has(leave.id)) return (*this)(Drop{leave.id});
    if (charter.next.hosts.size() > 1)
      std::erase_if(charter.next.hosts, [&](const Host& host) { return host.id == leave.id; });
  }

  void operator()(const Drop& drop) const {
    if (charter.has(drop.id)) (*this)(Leave{drop.id});
    if (charter.had(drop.id) || charter.next.find(drop.id) != nullptr) return;
    std::erase(charter.members, drop.id);
    charter.former.push_back(drop.id);
    if (charter.former.size() > former_kept) charter.former.erase(charter.former.begin());
  }

  void operator()(const SetCopies& set) const {
    charter.next.copies = std::clamp(set.copies, 1U, most_copies);
  }

  void operator()(const Arrive& arrive) const {
    if (arrive.version == charter.version) charter.current = charter.next;
  }
};

class CharterModel final : public models::Model {
 public:
  void open(storage::Engine& state) override {
    std::string row;
    row_ = state.get(charter_table, "charter", row) ? Bytes::adopt(std::move(row)) : codec::encode(Charter());
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override {
    const auto amendment = codec::decode<Amendment>(command);
    if (!amendment) return row_;
    row_ = codec::encode(amended(codec::decode<Charter>(row_).value_or(Charter()), *amendment));
    txn.put(charter_table, "charter", row_);
    return row_;
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return std::nullopt; }
  Bytes query(const Bytes& /*request*/) override { return row_; }
  [[nodiscard]] Bytes digest() const override { return row_; }

 private:
  Bytes row_;
};

}  // namespace

const Host* Layout::find(NodeId id) const {
  const auto found = std::ranges::find(hosts, id, &Host::id);
  return found == hosts.end() ? nullptr : &*found;
}

bool Charter::has(NodeId id) const { return std::ranges::count(members, id) != 0; }
bool Charter::had(NodeId id) const { return std::ranges::count(former, id) != 0; }

Charter amended(Charter charter, const Amendment& amendment) {
  if (charter.version == 0) {
    const auto* found = std::get_if<Found>(&amendment);
    if (found == nullptr || found->first.members.empty()) return charter;
    charter = found->first;
    charter.version = 1;
    return charter;
  }
  const Charter before = charter;
  std::visit(Amend{charter}, amendment);
  if (charter != before) ++charter.version;
  return charter;
}

std::unique_ptr<models::Model> make_charter_model() { return std::make_unique<CharterModel>(); }

}  // namespace quorate::eventual
