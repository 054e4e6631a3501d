// A HyperLogLog is a string: a mark, and then 16,384 registers. While few are set, it lists only those, each
// as two bytes of index and one of value. The format and the hash are not Redis's, so its strings are
// refused.
#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <utility>

#include "redis/model/handlers.h"

namespace quorate::models::redis::handle {
namespace {

constexpr unsigned index_bits = 14;
constexpr std::size_t register_count = std::size_t{1} << index_bits;
constexpr unsigned highest_register = 64 - index_bits + 1;
constexpr std::size_t most_listed_registers = 2048;
constexpr std::string_view listed_mark = "QHLs";
constexpr std::string_view dense_mark = "QHLd";

class Registers {
 public:
  // False: the error is written.
  bool merge(Call& call, std::size_t at) {
    const auto key = call.key(at, Type::string);
    if (!key || !key->exists) return key.has_value();
    call.store.spend(16);
    return merge(key->record.body.view()) ||
           call.fail("WRONGTYPE Key is not a valid HyperLogLog string value.");
  }

  bool add(std::string_view element) {
    const std::uint64_t hash = XXH3_64bits(element.data(), element.size());
    const auto zeroes = static_cast<unsigned>(std::countr_zero(hash >> index_bits));
    return raise(hash % register_count, std::min(zeroes + 1, highest_register));
  }

  // The improved raw estimator of Ertl, "New cardinality estimation algorithms for HyperLogLog sketches"
  // (2017), without its correction for counts near 2^64. It takes no logarithm, whose last bit may differ
  // between replicas.
  [[nodiscard]] std::uint64_t estimate() const {
    std::array<double, highest_register + 1> with_value{};
    for (const std::uint8_t value : values_) ++with_value[value];
    constexpr auto all = static_cast<double>(register_count);
    if (with_value[0] == all) return 0;
    double sum = 0;
    for (unsigned value = highest_register; value != 0; --value) sum = (sum + with_value[value]) / 2;
    double power = with_value[0] / all;
    double sigma = power;
    for (int k = 0; k < 32; ++k) sigma += std::ldexp(power *= power, k);
    constexpr double alpha = 0.7213475204444817;  // 1 / (2 ln 2)
    return static_cast<std::uint64_t>(std::min(std::round(alpha * all * all / (sum + all * sigma)), 0x1p62));
  }

  void save(Call& call, Key& key) const {
    std::string text(listed_mark);
    for (std::size_t i = 0; i < register_count; ++i) {
      if (values_[i] != 0)
        text.append({static_cast<char>(i >> 8U), static_cast<char>(i), static_cast<char>(values_[i])});
    }
    if (text.size() > 3 * most_listed_registers)
      text.assign(dense_mark).append(values_.begin(), values_.end());
    key.record.body = Bytes::adopt(std::move(text));
    call.store.spend(16);
    call.store.save(key);
  }

 private:
  bool raise(std::size_t index, unsigned value) {
    const bool raises = value > values_[index];
    if (raises) values_[index] = static_cast<std::uint8_t>(value);
    return raises;
  }

  bool merge(std::string_view text) {
    const bool dense = text.starts_with(dense_mark);
    if (!dense && !text.starts_with(listed_mark)) return false;
    text.remove_prefix(dense_mark.size());
    if (dense ? text.size() != register_count : text.size() % 3 != 0) return false;
    for (std::size_t at = 0; at < text.size(); at += dense ? 1 : 3) {
      const std::size_t index = dense ? at : number_in(text.substr(at, 2));
      const auto value = static_cast<unsigned char>(text[dense ? at : at + 2]);
      if (index >= register_count || value > highest_register) return false;
      raise(index, value);
    }
    return true;
  }

  std::vector<std::uint8_t> values_ = std::vector<std::uint8_t>(register_count);
};

}  // namespace

Stepwise<bool> pfadd(Call& call) {
  Registers registers;
  if (!registers.merge(call, 1)) co_return false;
  Key key = call.key(1);
  bool changed = !key.exists;
  for (std::size_t i = 2; i < call.words.size(); ++i) changed = registers.add(call.words[i]) || changed;
  if (changed) registers.save(call, key);
  call.reply.count(changed ? 1 : 0);
  co_return true;
}

// PFCOUNT and PFMERGE.
Stepwise<bool> pfmerge(Call& call) {
  Registers registers;
  for (std::size_t i = 1; i < call.words.size(); ++i) {
    if (!registers.merge(call, i)) co_return false;
    co_await Pause(call.store.pace);
  }
  if (call.name == "pfcount") {
    call.reply.count(registers.estimate());
    co_return true;
  }
  Key key = call.key(1);
  registers.save(call, key);
  call.reply.ok();
  co_return true;
}

}  // namespace quorate::models::redis::handle
