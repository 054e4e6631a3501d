// The messages of DNS (RFC 1035 §4, RFC 6891): as much as a server needs that only answers.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

namespace quorate::api::dns {

enum class Type : std::uint16_t {
  a = 1,
  ns = 2,
  cname = 5,
  soa = 6,
  ptr = 12,
  txt = 16,
  aaaa = 28,
  srv = 33,
  opt = 41,
  ixfr = 251,
  axfr = 252,
  any = 255,
};
enum class Rcode : std::uint8_t {
  no_error = 0,
  format_error = 1,
  server_failure = 2,
  name_error = 3,
  not_implemented = 4,
  refused = 5,
  bad_version = 16,
};

// As on the wire, without compression: each label behind its length, and a zero at the end.
using Name = std::string;
using Labels = std::vector<std::string_view>;

// "a.b" or "a.b."; nothing if a label is empty or longer than 63 bytes, or the whole longer than 255.
[[nodiscard]] std::optional<Name> name_of(std::string_view text);
[[nodiscard]] Labels labels_of(std::string_view name);

struct Request {
  std::uint16_t id = 0;
  std::uint16_t flags = 0;
  std::string_view name;  // empty: the question could not be read
  Type type = Type::a;
  std::uint16_t record_class = 0;
  std::optional<std::uint16_t> edns_size;
  bool dnssec_ok = false;
  Rcode problem = Rcode::no_error;  // what to answer, whatever was asked
};

// Nothing: it gets no answer, since it is shorter than a header, or is an answer itself.
[[nodiscard]] std::optional<Request> parse_request(std::string_view packet);

void append16(std::string& out, std::size_t value);
void append32(std::string& out, std::uint32_t value);
[[nodiscard]] std::string txt_data(std::string_view text);

enum class Section : std::uint8_t { answer, authority, additional };

class Response {
 public:
  static constexpr std::size_t record_head = 10;  // type, class, TTL and length
  static constexpr std::size_t pointer = 2;
  static constexpr std::size_t farthest = 0x3fff;  // that a pointer reaches

  // Written into `out`, which never grows beyond `limit`. That is at least 512.
  Response(const Request& request, std::size_t limit, std::string& out);

  // Sections in their order. False: there is no room, and nothing was written. A name that the question or
  // the data of an earlier record has is compressed as an owner; data never is (RFC 2782, RFC 3597 §4).
  bool add(Section section, std::string_view owner, Type type, std::uint32_t ttl, std::string_view data);
  [[nodiscard]] std::size_t size() const { return out_.size(); }
  [[nodiscard]] std::size_t room() const { return limit_ - out_.size(); }
  [[nodiscard]] std::size_t count(Section section) const {
    return counts_[static_cast<std::size_t>(section)];
  }
  void finish(Rcode code, bool authoritative, bool truncated);

 private:
  const Request& request_;
  std::size_t limit_;
  std::string& out_;
  std::array<std::size_t, 3> counts_{};
  std::unordered_map<std::string, std::size_t> places_;
};

}  // namespace quorate::api::dns
