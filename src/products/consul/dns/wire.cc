#include "consul/dns/wire.h"

namespace quorate::api::dns {
namespace {

constexpr std::size_t kHeader = 12;
constexpr std::size_t kOptRecord = 11;
constexpr std::size_t kLongestLabel = 63;
constexpr std::size_t kLongestName = 255;
constexpr std::uint16_t kLargestRequest = 1232;  // that EDNS tells clients to send
constexpr unsigned kInternet = 1, kAnyClass = 255;
constexpr unsigned kResponse = 0x8000, kOpcode = 0x7800, kAuthoritative = 0x400, kTruncated = 0x200,
                   kRecursionDesired = 0x100, kCheckingDisabled = 0x10;

class Reader {
 public:
  explicit Reader(std::string_view packet) : rest_(packet) {}
  [[nodiscard]] bool failed() const { return failed_; }

  std::string_view take(std::size_t size) {
    failed_ = failed_ || size > rest_.size();
    if (failed_) return {};
    const auto taken = rest_.substr(0, size);
    rest_.remove_prefix(size);
    return taken;
  }
  std::uint16_t number(std::size_t size = 2) {
    unsigned value = 0;
    for (const char byte : take(size)) value = value << 8U | static_cast<unsigned char>(byte);
    return static_cast<std::uint16_t>(value);
  }
  // Empty if it ends in a pointer. Pointers are never followed: a question has nothing before it to point to.
  std::string_view name() {
    const std::string_view begin = rest_;
    for (std::size_t size = number(1); size != 0; size = number(1)) {
      if (size >= 0xc0) return take(1).substr(0, 0);
      failed_ = failed_ || size > kLongestLabel;
      take(size);
    }
    const auto whole = begin.substr(0, begin.size() - rest_.size());
    failed_ = failed_ || whole.size() > kLongestName;
    return whole;
  }

 private:
  std::string_view rest_;
  bool failed_ = false;
};

Rcode read_records(Reader& in, std::size_t count, Request& request) {
  Rcode problem = Rcode::no_error;
  for (; count > 0; --count) {
    const auto owner = in.name();
    const auto type = static_cast<Type>(in.number());
    const auto size = in.number();
    const unsigned version = in.number() & 0xffU;
    const unsigned flags = in.number();
    in.take(in.number());
    if (in.failed()) return Rcode::format_error;
    if (type != Type::opt) continue;
    if (request.edns_size || owner.size() != 1) return Rcode::format_error;  // RFC 6891 §6.1.1
    request.edns_size = size;
    request.dnssec_ok = (flags & 0x8000U) != 0;
    if (version != 0) problem = Rcode::bad_version;
  }
  return problem;
}

}  // namespace

std::optional<Name> name_of(std::string_view text) {
  Name name;
  do {
    const auto label = text.substr(0, text.find('.'));
    if (label.empty() || label.size() > kLongestLabel) return std::nullopt;
    name.append(1, static_cast<char>(label.size())).append(label);
    text.remove_prefix(std::min(text.size(), label.size() + 1));
  } while (!text.empty());
  name += '\0';
  return name.size() <= kLongestName ? std::optional(std::move(name)) : std::nullopt;
}

Labels labels_of(std::string_view name) {
  Labels labels;
  labels.reserve(8);
  for (; name.size() > 1; name.remove_prefix(labels.back().size() + 1))
    labels.push_back(name.substr(1, static_cast<unsigned char>(name[0])));
  return labels;
}

std::optional<Request> parse_request(std::string_view packet) {
  Reader in(packet);
  Request request;
  request.id = in.number();
  request.flags = in.number();
  const std::size_t questions = in.number();
  std::size_t records = 0;
  for (int section = 0; section < 3; ++section) records += in.number();
  if (in.failed() || (request.flags & kResponse) != 0) return std::nullopt;

  const auto name = in.name();
  request.type = static_cast<Type>(in.number());
  request.record_class = in.number();
  if (questions == 1 && !in.failed()) request.name = name;
  request.problem = request.name.empty() ? Rcode::format_error : read_records(in, records, request);
  if ((request.flags & kOpcode) != 0) request.problem = Rcode::not_implemented;
  if (request.problem != Rcode::no_error) return request;
  if (request.type == Type::axfr || request.type == Type::ixfr) request.problem = Rcode::not_implemented;
  if (request.record_class != kInternet && request.record_class != kAnyClass)
    request.problem = Rcode::refused;
  return request;
}

void append16(std::string& out, std::size_t value) {
  out += static_cast<char>(value >> 8U);
  out += static_cast<char>(value);
}

void append32(std::string& out, std::uint32_t value) {
  append16(out, value >> 16U);
  append16(out, value);
}

std::string txt_data(std::string_view text) {
  std::string data;
  do {
    const auto piece = text.substr(0, 255);
    data.append(1, static_cast<char>(piece.size())).append(piece);
    text.remove_prefix(piece.size());
  } while (!text.empty());
  return data;
}

Response::Response(const Request& request, std::size_t limit, std::string& out)
    : request_(request), limit_(limit - (request.edns_size ? kOptRecord : 0)), out_(out) {
  out_.assign(kHeader, '\0');
  if (request.name.empty()) return;
  out_ += request.name;
  append16(out_, static_cast<std::size_t>(request.type));
  append16(out_, request.record_class);
}

bool Response::add(Section section, std::string_view owner, Type type, std::uint32_t ttl,
                   std::string_view data) {
  std::size_t place = owner == request_.name ? kHeader : 0;
  if (place == 0) {
    if (const auto known = places_.find(std::string(owner)); known != places_.end()) place = known->second;
  }
  if ((place != 0 ? pointer : owner.size()) + record_head + data.size() > room()) return false;
  if (place != 0) {
    append16(out_, 0xc000U | place);
  } else {
    out_ += owner;
  }
  append16(out_, static_cast<std::size_t>(type));
  append16(out_, kInternet);
  append32(out_, ttl);
  append16(out_, data.size());
  if (type == Type::srv || type == Type::cname || type == Type::ns) {
    const std::size_t before = type == Type::srv ? 6 : 0;
    if (size() + before <= farthest) places_.emplace(data.substr(before), size() + before);
  }
  out_ += data;
  ++counts_[static_cast<std::size_t>(section)];
  return true;
}

void Response::finish(Rcode code, bool authoritative, bool truncated) {
  const auto number = static_cast<unsigned>(code);
  if (request_.edns_size) {
    out_ += '\0';
    append16(out_, static_cast<std::size_t>(Type::opt));
    append16(out_, kLargestRequest);
    append32(out_, (number >> 4U) << 24U | (request_.dnssec_ok ? 0x8000U : 0U));
    append16(out_, 0);
    ++counts_.back();
  }
  std::string header;
  append16(header, request_.id);
  append16(header, kResponse | (request_.flags & (kOpcode | kRecursionDesired | kCheckingDisabled)) |
                       (authoritative ? kAuthoritative : 0U) | (truncated ? kTruncated : 0U) |
                       (number & 15U));
  append16(header, request_.name.empty() ? 0 : 1);
  for (const std::size_t each : counts_) append16(header, each);
  out_.replace(0, kHeader, header);
}

}  // namespace quorate::api::dns
