#include "replica/far/hollow.h"

#include <string_view>
#include <utility>

#include "storage/memory_engine.h"

namespace quorate::replica {

namespace {

// Not among the replica's own rows: those are counted, and are the same at all members.
constexpr storage::Table mark_table{storage::table_count - 1};
constexpr std::string_view mark_key = "\xff\xff witness";

class HollowModel final : public models::Model {
 public:
  explicit HollowModel(std::vector<std::string> abilities) : abilities_(std::move(abilities)) {}

  void open(storage::Engine& state) override { marked_ = is_hollow(state); }
  Bytes apply(const Bytes& /*command*/, storage::Transaction& /*txn*/) override { return {}; }
  void settle(storage::Transaction& txn) override {
    if (!std::exchange(marked_, true)) txn.put(mark_table, mark_key, std::string("1"));
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return std::nullopt; }
  Bytes query(const Bytes& /*request*/) override { return {}; }
  [[nodiscard]] Bytes digest() const override { return {}; }
  [[nodiscard]] std::uint32_t digest_format() const override { return hollow_format; }
  [[nodiscard]] std::vector<std::string> abilities() const override { return abilities_; }
  // An earlier release would leave the lead with a witness, and send it whole states.
  [[nodiscard]] std::vector<std::string> relies_on() const override { return {witnesses_ability}; }

 private:
  std::vector<std::string> abilities_;
  bool marked_ = false;
};

}  // namespace

std::unique_ptr<models::Model> make_hollow_model(std::vector<std::string> abilities) {
  return std::make_unique<HollowModel>(std::move(abilities));
}

std::shared_ptr<const storage::Reader> hollowed(const storage::Reader& state) {
  auto copy = storage::make_memory_engine();
  const auto cursor = state.cursor(storage::Table::system);
  for (cursor->seek(""); cursor->valid(); cursor->next())
    copy->put(storage::Table::system, cursor->key(), Bytes::copy(cursor->value()));
  copy->put(mark_table, mark_key, Bytes::copy("1"));
  return copy;
}

bool is_hollow(const storage::Reader& state) {
  std::string value;
  return state.get(mark_table, mark_key, value);
}

}  // namespace quorate::replica
