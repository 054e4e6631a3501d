// Screens a member's message before it is decoded. The codec accepts padding, and it turns one byte into a
// whole empty struct. A liar could use either to make a replica hold far more memory than the content needs.
#pragma once

#include <string_view>
#include <utility>

#include "core/byzantine_log.h"
#include "core/codec.h"

namespace quorate::byzantine {

// Walks an encoding without allocating.
class Screen {
 public:
  // False if `encoded` is padded, has an oversized digest or signature, or swells when it is decoded as a T.
  template <class T>
  [[nodiscard]] static bool passes(const Bytes& encoded) {
    if (encoded.size() <= slack) return true;
    Screen screen(encoded);
    screen.walk<T>();
    return screen.in_.ok() && screen.unused_ <= slack;
  }

 private:
  static constexpr std::size_t slack = 4096;  // room for fields that a later version adds
  static constexpr std::size_t longest_signature = 128;
  static constexpr std::size_t least_room = 4U << 20U;

  explicit Screen(const Bytes& encoded) : in_(encoded), room_(least_room + 2 * encoded.size()) {}

  template <class T>
  void walk(std::string_view name = {}) {
    namespace c = codec::detail;
    if constexpr (c::is_text<T>) {
      const bool is_short = std::is_same_v<T, std::string> || name == "signature" || name == "vote";
      if (in_.view(in_.varint()).size() > longest_signature && is_short) in_.fail(codec::Error::bad_value);
    } else if constexpr (c::IsVector<T>::value) {
      walk_list<typename T::value_type>();
    } else if constexpr (c::IsMap<T>::value) {
      walk_list<typename T::key_type, typename T::mapped_type>();
    } else if constexpr (c::IsOptional<T>::value) {
      if (in_.varint() != 0) walk<typename T::value_type>();
    } else if constexpr (c::IsVariant<T>::value) {
      const std::uint64_t tag = in_.varint();
      if (tag >= std::variant_size_v<T>) return in_.fail(codec::Error::bad_tag);
      boost::mp11::mp_with_index<std::variant_size_v<T>>(
          tag, [this](auto index) { this->walk<std::variant_alternative_t<index, T>>(); });
    } else if constexpr (c::Described<T>) {
      walk_struct<T>();
    } else {
      static_assert(!std::is_floating_point_v<T>);
      in_.varint();
    }
  }

  template <class... Parts>
  void walk_list() {
    constexpr std::size_t size = (sizeof(Parts) + ...);
    const std::uint64_t count = in_.varint();
    if (count > room_ / size) return in_.fail(codec::Error::overflow);
    room_ -= count * size;
    for (std::uint64_t i = 0; i < count && in_.ok(); ++i) (walk<Parts>(), ...);
  }

  template <class T>
  void walk_struct() {
    const char* const outer = in_.enter(in_.varint());
    codec::detail::for_each_field<T>([this](auto field) {
      using Field = std::remove_cvref_t<decltype(std::declval<T>().*field.pointer)>;
      if (in_.ok() && in_.left() != 0) walk<Field>(field.name);
    });
    unused_ += in_.left();
    in_.leave(outer);
  }

  codec::detail::Reader in_;
  std::size_t room_;  // bytes that decoded lists may still take
  std::size_t unused_ = 0;
};

template <class T>
[[nodiscard]] std::expected<T, codec::Error> decode_screened(const Bytes& encoded) {
  if (!Screen::passes<T>(encoded)) return std::unexpected(codec::Error::bad_value);
  return codec::decode<T>(encoded);
}

// The erased form of protocol P. It drops the messages that fail the screen.
template <class P>
class Screened final : public byzantine_log::Protocol {
 public:
  template <class... Args>
  Screened(std::in_place_t tag, const byzantine_log::Settings& settings, Args&&... args)
      : inner_(tag, settings, std::forward<Args>(args)...) {
    if (settings.foresight == nullptr) return;
    *settings.foresight = [this](NodeId from, const Bytes& encoded) {
      const auto message = decode_screened<typename P::Message>(encoded);
      return message ? inner_.protocol().foresee(from, *message) : std::vector<byzantine_log::Claim>();
    };
  }

  void start(Env& env) override {
    inner_.start(env);
    inner_.take_into(effects_);
  }
  void step(Env& env, In&& input) override {
    const auto* received = std::get_if<Receive<Bytes>>(&input);
    if (received != nullptr && !Screen::passes<typename P::Message>(received->message)) return;
    inner_.step(env, std::move(input));
    inner_.take_into(effects_);
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const override {
    return inner_.check_invariants();
  }
  [[nodiscard]] std::string describe() const override { return inner_.describe(); }
  [[nodiscard]] std::string explain(const Bytes& message) const override { return inner_.explain(message); }

 private:
  Erased<P> inner_;
};

}  // namespace quorate::byzantine
