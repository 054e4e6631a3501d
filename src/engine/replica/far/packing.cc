#include "replica/far/packing.h"

#include <string>
#include <utility>

#include <boost/mp11/algorithm.hpp>
#include <zstd.h>

#include "core/codec.h"
#include "replica/messages.h"

namespace quorate::replica {

namespace {

constexpr std::size_t smallest_packed = 256;
constexpr std::size_t largest_packed = 4U << 20U;  // more would hold the reactor up

bool is_packed(const Bytes& frame) {
  return !frame.empty() && *frame.data() == static_cast<char>(boost::mp11::mp_find<Frame, Packed>::value);
}

}  // namespace

Bytes packed(Bytes frame) {
  if (frame.size() < smallest_packed || frame.size() > largest_packed) return frame;
  std::string smaller(frame.size() - frame.size() / 8, '\0');
  const std::size_t size = ZSTD_compress(smaller.data(), smaller.size(), frame.data(), frame.size(), 1);
  if (ZSTD_isError(size) != 0) return frame;
  smaller.resize(size);
  return codec::encode(Frame(Packed{Bytes::adopt(std::move(smaller))}));
}

std::optional<Bytes> unpacked(const Bytes& frame) {
  if (!is_packed(frame)) return frame;
  const auto decoded = codec::decode<Frame>(frame);
  if (!decoded) return std::nullopt;
  const Bytes& zstd = std::get<Packed>(*decoded).zstd;
  const auto size = ZSTD_getFrameContentSize(zstd.data(), zstd.size());  // errors are the largest numbers
  if (size > largest_packed) return std::nullopt;
  std::string plain(size, '\0');
  if (ZSTD_decompress(plain.data(), plain.size(), zstd.data(), zstd.size()) != size) return std::nullopt;
  Bytes inner = Bytes::adopt(std::move(plain));
  if (is_packed(inner)) return std::nullopt;
  return inner;
}

}  // namespace quorate::replica
