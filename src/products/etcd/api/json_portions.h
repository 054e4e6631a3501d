// Writes a response as JSON while its protobuf form goes by, in portions that may end anywhere. It knows the
// kinds of fields that the KV service's responses have, in the order in which the model writes them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace google::protobuf {
class Descriptor;
}  // namespace google::protobuf

namespace quorate::api::etcd {

class JsonPortions {
 public:
  JsonPortions(const google::protobuf::Descriptor& type, std::size_t bytes);  // of the whole message

  [[nodiscard]] std::string convert(std::string_view portion);
  [[nodiscard]] bool done() const { return open_.empty(); }

 private:
  struct Object {
    const google::protobuf::Descriptor* type;
    std::size_t end;  // where its encoding ends
    int field = 0;    // the last one written
    bool in_array = false;
  };

  void begin_field(std::uint64_t tag, std::uint64_t number);
  void take_bytes(std::string_view& portion);

  std::vector<Object> open_;
  std::string out_;
  std::size_t at_ = 0;    // in the message
  std::string head_;      // of a field, while it is not whole: two varints
  int varints_ = 0;       // whole ones in it
  std::size_t left_ = 0;  // of a field of bytes
  std::string odd_;       // of those, fewer than base64 takes at once
};

}  // namespace quorate::api::etcd
