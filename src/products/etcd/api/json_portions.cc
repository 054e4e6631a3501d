#include "etcd/api/json_portions.h"

#include <algorithm>
#include <utility>

#include <google/protobuf/descriptor.h>
#include <openssl/evp.h>

#include "etcd/model/wire.h"

namespace quorate::api::etcd {

using google::protobuf::FieldDescriptor;

namespace {

void append_base64(std::string& out, std::string_view bytes) {
  const std::size_t at = out.size();
  out.resize(at + (bytes.size() + 2) / 3 * 4 + 1);  // OpenSSL ends it with a zero
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(out.data() + at),
                  reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  out.pop_back();
}

}  // namespace

JsonPortions::JsonPortions(const google::protobuf::Descriptor& type, std::size_t bytes)
    : open_{{&type, bytes}}, out_("{") {}

std::string JsonPortions::convert(std::string_view portion) {
  out_.reserve(portion.size() / 2 * 3);
  while (!portion.empty()) {
    if (left_ != 0) {
      take_bytes(portion);
    } else {
      head_ += portion.front();
      portion.remove_prefix(1);
      ++at_;
      if ((static_cast<unsigned char>(head_.back()) & 0x80U) != 0 || ++varints_ < 2) continue;
      std::string_view head = head_;
      const std::uint64_t tag = models::etcd::wire::take_varint(head);
      begin_field(tag, models::etcd::wire::take_varint(head));
      head_.clear();
      varints_ = 0;
    }
    for (; !open_.empty() && open_.back().end == at_; open_.pop_back())
      out_ += open_.back().in_array ? "]}" : "}";
  }
  return std::exchange(out_, {});
}

// `number` is the value of the field, or its length.
void JsonPortions::begin_field(std::uint64_t tag, std::uint64_t number) {
  Object& object = open_.back();
  const FieldDescriptor& field = *object.type->FindFieldByNumber(static_cast<int>(tag >> 3U));
  if (object.field == field.number()) {
    out_ += ',';
  } else {
    if (object.field != 0) out_ += object.in_array ? "]," : ",";
    object.field = field.number();
    object.in_array = field.is_repeated();
    out_.append("\"").append(field.name()).append(object.in_array ? "\":[" : "\":");
  }
  switch (field.type()) {
    case FieldDescriptor::TYPE_MESSAGE:
      out_ += '{';
      open_.push_back({field.message_type(), at_ + number});
      break;
    case FieldDescriptor::TYPE_BYTES:
      left_ = number;
      out_ += number == 0 ? "\"\"" : "\"";
      break;
    case FieldDescriptor::TYPE_BOOL: out_ += number != 0 ? "true" : "false"; break;
    case FieldDescriptor::TYPE_UINT64: out_.append("\"").append(std::to_string(number)).append("\""); break;
    default: out_.append("\"").append(std::to_string(static_cast<std::int64_t>(number))).append("\"");
  }
}

void JsonPortions::take_bytes(std::string_view& portion) {
  std::string_view bytes = portion.substr(0, odd_.empty() ? left_ : std::min(left_, 3 - odd_.size()));
  portion.remove_prefix(bytes.size());
  at_ += bytes.size();
  left_ -= bytes.size();
  const std::size_t whole = bytes.size() / 3 * 3;
  append_base64(out_, bytes.substr(0, whole));
  odd_ += bytes.substr(whole);
  if (odd_.size() == 3 || left_ == 0) append_base64(out_, std::exchange(odd_, {}));
  if (left_ == 0) out_ += '"';
}

}  // namespace quorate::api::etcd
