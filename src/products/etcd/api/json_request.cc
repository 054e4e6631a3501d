#include "etcd/api/json_request.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include <boost/json/basic_parser_impl.hpp>
#include <google/protobuf/descriptor.h>

namespace quorate::api::etcd {

namespace filling {

using boost::json::error_code;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

namespace {

constexpr std::size_t deepest = 100;  // as many levels as protobuf reads

// "1", "1.0" and "1e3" are integers.
template <class Integer>
std::optional<Integer> integer(std::string_view text) {
  const char* end = text.data() + text.size();
  Integer exact = 0;
  if (const auto read = std::from_chars(text.data(), end, exact); read.ec == std::errc() && read.ptr == end)
    return exact;
  double number = 0;
  if (const auto read = std::from_chars(text.data(), end, number); read.ec != std::errc() || read.ptr != end)
    return std::nullopt;
  constexpr double most = std::min(0x1p53, static_cast<double>(std::numeric_limits<Integer>::max()));
  constexpr double least = std::is_signed_v<Integer> ? -most : 0;
  if (number != std::trunc(number) || number < least || number > most) return std::nullopt;
  return static_cast<Integer>(number);
}

std::string in_quotes(std::string_view text) {
  constexpr std::size_t most = 40;
  return '"' + std::string(text.substr(0, most)) + (text.size() > most ? "...\"" : "\"");
}

// Takes what the parser finds and puts it into the message, without a tree of values between.
class Filler {
 public:
  static constexpr std::size_t max_object_size = static_cast<std::size_t>(-1);
  static constexpr std::size_t max_array_size = max_object_size;
  static constexpr std::size_t max_key_size = max_object_size;
  static constexpr std::size_t max_string_size = max_object_size;

  explicit Filler(Message& root) : root_(root) {}
  [[nodiscard]] std::string& problem() { return problem_; }

  bool on_document_begin(error_code&) { return true; }
  bool on_document_end(error_code&) { return true; }

  bool on_object_begin(error_code& error) {
    if (unknown_) return ++skipping_ != 0;
    if (levels_.empty()) {
      levels_.push_back({&root_});
      return true;
    }
    if (!expected(error)) return false;
    const auto& [message, field, in_list, seen] = levels_.back();
    if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) return mistyped(error, "an object");
    const auto& access = *message->GetReflection();
    Message* inner = in_list ? access.AddMessage(message, field) : access.MutableMessage(message, field);
    levels_.push_back({inner});
    return true;
  }
  bool on_object_end(std::size_t, error_code&) {
    if (!skipped_container()) levels_.pop_back();
    return true;
  }
  bool on_array_begin(error_code& error) {
    if (unknown_) return ++skipping_ != 0;
    if (levels_.empty()) return fail(error, "a request is an object, not a list");
    auto& level = levels_.back();
    if (!level.field->is_repeated() || level.in_list) return mistyped(error, "a list");
    return level.in_list = true;
  }
  bool on_array_end(std::size_t, error_code&) {
    if (!skipped_container()) levels_.back().in_list = false;
    return true;
  }

  bool on_key_part(std::string_view part, std::size_t, error_code&) {
    text_.append(part);
    return true;
  }
  bool on_key(std::string_view rest, std::size_t, error_code& error) {
    const std::string name = std::exchange(text_, {}).append(rest);
    if (unknown_) return true;
    auto& level = levels_.back();
    const auto& type = *level.message->GetDescriptor();
    level.field = type.FindFieldByName(name);
    for (int i = 0; level.field == nullptr && i < type.field_count(); ++i) {
      if (type.field(i)->json_name() == name) level.field = type.field(i);
    }
    unknown_ = level.field == nullptr;
    if (unknown_) return true;
    if (std::ranges::find(level.seen, level.field) != level.seen.end()) return fail(error, "is there twice");
    level.seen.push_back(level.field);
    return true;
  }

  bool on_string_part(std::string_view part, std::size_t, error_code&) {
    text_.append(part);
    return true;
  }
  bool on_string(std::string_view rest, std::size_t, error_code& error) {
    const std::string text = std::exchange(text_, {}).append(rest);
    return skipped_scalar() || (expected(error) && set_text(text, error));
  }
  bool on_number_part(std::string_view part, error_code&) {
    text_.append(part);
    return true;
  }
  bool on_int64(std::int64_t, std::string_view rest, error_code& error) { return number(rest, error); }
  bool on_uint64(std::uint64_t, std::string_view rest, error_code& error) { return number(rest, error); }
  bool on_double(double, std::string_view rest, error_code& error) { return number(rest, error); }
  bool on_bool(bool value, error_code& error) {
    if (skipped_scalar()) return true;
    if (!expected(error)) return false;
    if (levels_.back().field->cpp_type() != FieldDescriptor::CPPTYPE_BOOL)
      return mistyped(error, value ? "true" : "false");
    return put(value);
  }
  bool on_null(error_code& error) {
    if (levels_.empty() || skipped_scalar()) return true;
    return levels_.back().in_list ? mistyped(error, "null") : true;
  }
  bool on_comment_part(std::string_view, error_code&) { return true; }
  bool on_comment(std::string_view, error_code&) { return true; }

 private:
  struct Level {
    Message* message;
    const FieldDescriptor* field = nullptr;  // whose value comes
    bool in_list = false;
    std::vector<const FieldDescriptor*> seen{};
  };

  // Of what belongs to an unknown field nothing is looked at.
  bool skipped_container() {
    if (!unknown_) return false;
    unknown_ = --skipping_ != 0;
    return true;
  }
  bool skipped_scalar() { return unknown_ && ((unknown_ = skipping_ != 0), true); }

  // A value that may stand here; of a choice of fields only one can.
  bool expected(error_code& error) {
    if (levels_.empty()) return fail(error, "a request is an object");
    const auto& [message, field, in_list, seen] = levels_.back();
    if (field->is_repeated() && !in_list) return fail(error, "must be a list");
    const auto* choice = field->real_containing_oneof();
    const bool taken = choice != nullptr && std::ranges::any_of(seen, [&](const FieldDescriptor* each) {
                         return each != field && each->real_containing_oneof() == choice;
                       });
    return !taken || fail(error, "conflicts with another field of the same oneof");
  }

  bool number(std::string_view rest, error_code& error) {
    const std::string text = std::exchange(text_, {}).append(rest);
    if (skipped_scalar()) return true;
    if (!expected(error)) return false;
    switch (levels_.back().field->cpp_type()) {
      case FieldDescriptor::CPPTYPE_STRING:
      case FieldDescriptor::CPPTYPE_BOOL: return mistyped(error, text);
      default: return set_text(text, error);
    }
  }

  // Numbers may come as strings: JavaScript's hold no 64 bits.
  bool set_text(const std::string& text, error_code& error) {
    const auto& field = *levels_.back().field;
    const auto whole = [&](auto value) { return value ? put(*value) : mistyped(error, in_quotes(text)); };
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32: return whole(integer<std::int32_t>(text));
      case FieldDescriptor::CPPTYPE_INT64: return whole(integer<std::int64_t>(text));
      case FieldDescriptor::CPPTYPE_UINT32: return whole(integer<std::uint32_t>(text));
      case FieldDescriptor::CPPTYPE_UINT64: return whole(integer<std::uint64_t>(text));
      case FieldDescriptor::CPPTYPE_ENUM: return set_enum(text, error);
      case FieldDescriptor::CPPTYPE_STRING: break;
      default: return mistyped(error, in_quotes(text));
    }
    if (field.type() == FieldDescriptor::TYPE_STRING) return put(text);
    std::string bytes;
    return decode_base64(text, bytes) ? put(std::move(bytes))
                                      : fail(error, in_quotes(text) + " is not base64");
  }

  bool set_enum(const std::string& text, error_code& error) {
    const auto& type = *levels_.back().field->enum_type();
    if (const auto* value = type.FindValueByName(text)) return put_enum(value->number());
    if (const auto value = integer<std::int32_t>(text); value && type.FindValueByNumber(*value) != nullptr)
      return put_enum(*value);
    std::string names;
    for (int i = 0; i < type.value_count(); ++i) names += (i == 0 ? "" : ", ") + type.value(i)->name();
    return fail(error, in_quotes(text) + " is none of " + names);
  }

  bool put_enum(int value) {
    const auto& [message, field, in_list, seen] = levels_.back();
    const auto& access = *message->GetReflection();
    in_list ? access.AddEnumValue(message, field, value) : access.SetEnumValue(message, field, value);
    return true;
  }
  template <class Value>
  bool put(Value value) {
    const auto& [message, field, in_list, seen] = levels_.back();
    const auto& access = *message->GetReflection();
    const auto store = [&](auto set, auto add) {
      in_list ? (access.*add)(message, field, std::move(value))
              : (access.*set)(message, field, std::move(value));
      return true;
    };
    using Access = google::protobuf::Reflection;
    if constexpr (std::is_same_v<Value, bool>)
      return store(&Access::SetBool, &Access::AddBool);
    else if constexpr (std::is_same_v<Value, std::int32_t>)
      return store(&Access::SetInt32, &Access::AddInt32);
    else if constexpr (std::is_same_v<Value, std::int64_t>)
      return store(&Access::SetInt64, &Access::AddInt64);
    else if constexpr (std::is_same_v<Value, std::uint32_t>)
      return store(&Access::SetUInt32, &Access::AddUInt32);
    else if constexpr (std::is_same_v<Value, std::uint64_t>)
      return store(&Access::SetUInt64, &Access::AddUInt64);
    else
      return store(&Access::SetString, &Access::AddString);
  }

  bool mistyped(error_code& error, const std::string& what) {
    const auto& field = *levels_.back().field;
    const char* wanted = field.type() == FieldDescriptor::TYPE_BYTES            ? "a string in base64"
                         : field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE ? "an object"
                                                                                : field.type_name();
    return fail(error, what + " stands where " + wanted + " is expected");
  }
  // "compare.result: ..."
  bool fail(error_code& error, const std::string& what) {
    for (const auto& level : levels_) {
      if (level.field != nullptr) problem_ += (problem_.empty() ? "" : ".") + level.field->name();
    }
    problem_ += (problem_.empty() ? "" : ": ") + what;
    error = boost::json::make_error_code(boost::json::error::syntax);
    return false;
  }

  Message& root_;
  std::vector<Level> levels_;
  bool unknown_ = false;      // the value that comes is of no field
  std::size_t skipping_ = 0;  // levels of it that are open
  std::string text_;          // of a key or value that comes in parts
  std::string problem_;
};

constexpr std::array<std::int8_t, 256> base64_values = [] {
  std::array<std::int8_t, 256> values{};
  values.fill(-1);
  constexpr std::string_view digits = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
  for (std::size_t i = 0; i < digits.size(); ++i)
    values[static_cast<unsigned char>(digits[i])] = static_cast<std::int8_t>(i);
  values['-'] = values['+'];
  values['_'] = values['/'];
  return values;
}();

}  // namespace
}  // namespace filling

bool decode_base64(std::string_view text, std::string& out) {
  out.clear();
  out.reserve(text.size() / 4 * 3 + 2);
  std::uint32_t bits = 0;
  std::size_t digits = 0, padding = 0;
  for (const char c : text) {
    if (c == '\n' || c == '\r' || c == ' ' || c == '\t') continue;
    if (c == '=') {
      ++padding;
      continue;
    }
    const int value = filling::base64_values[static_cast<unsigned char>(c)];
    if (value < 0 || padding != 0) return false;
    bits = bits << 6U | static_cast<std::uint32_t>(value);
    if (++digits % 4 == 0)
      out.append({static_cast<char>(bits >> 16U), static_cast<char>(bits >> 8U), static_cast<char>(bits)});
  }
  // No encoder leaves one digit over, or sets bits that are not used: that is how most plain text is told.
  const std::size_t over = digits % 4;
  if (over == 1 || (padding != 0 && (over + padding) % 4 != 0) || padding > 2) return false;
  if (over == 2) out += static_cast<char>(bits >> 4U);
  if (over == 3) out.append({static_cast<char>(bits >> 10U), static_cast<char>(bits >> 2U)});
  return over == 0 || (bits & (over == 2 ? 15U : 3U)) == 0;
}

std::expected<void, std::string> read_json(std::string_view json, google::protobuf::Message& into) {
  if (json.starts_with("\xFF\xFE") || json.starts_with("\xFE\xFF") ||
      (json.size() > 1 && (json[0] == 0 || json[1] == 0)))
    return std::unexpected("it is in UTF-16, not UTF-8");
  if (json.starts_with("\xEF\xBB\xBF")) json.remove_prefix(3);
  if (json.find_first_not_of(" \t\r\n") == json.npos) return {};
  boost::json::parse_options options;
  options.max_depth = filling::deepest;
  boost::json::basic_parser<filling::Filler> parser(options, into);
  boost::json::error_code error;
  const std::size_t read = parser.write_some(false, json.data(), json.size(), error);
  if (!error && read == json.size()) return {};
  if (std::string& problem = parser.handler().problem(); !problem.empty())
    return std::unexpected(std::move(problem));
  return std::unexpected((error ? error.message() : "more text behind the request") + ", at byte " +
                         std::to_string(read));
}

}  // namespace quorate::api::etcd
