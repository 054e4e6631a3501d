// Reads the JSON of a request as Consul does: names in any case and with or without '_', null as nothing.
// What is wrong fails with 400.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/json/value.hpp>

#include "consul/api/request.h"

namespace quorate::api::consul {

[[nodiscard]] boost::json::value parse_body(std::string_view body);

class Fields {
 public:
  // `object` must outlive it. Null is an object without fields.
  Fields(const boost::json::value& object, std::string name);

  [[nodiscard]] bool has(std::string_view name) { return find(name) != nullptr; }
  [[nodiscard]] bool blank() const;  // every value is null, false, 0 or empty
  [[nodiscard]] const boost::json::value* find(std::string_view name);

  [[nodiscard]] std::string text(std::string_view name);
  [[nodiscard]] bool flag(std::string_view name);
  [[nodiscard]] std::uint64_t number(std::string_view name, std::uint64_t most = UINT64_MAX);
  [[nodiscard]] Duration duration(std::string_view name);  // a text, or nanoseconds
  [[nodiscard]] model::Names texts(std::string_view name);
  [[nodiscard]] model::Meta meta(std::string_view name);
  [[nodiscard]] Fields object(std::string_view name);
  [[nodiscard]] std::vector<Fields> objects(std::string_view name);
  [[nodiscard]] std::vector<std::pair<std::string, const boost::json::value*>> members(std::string_view name);
  [[nodiscard]] model::Names texts_in(const boost::json::value& list, std::string_view name) const;

  // Fields of answers that clients send back, and that mean nothing in a request.
  void pass_over(std::initializer_list<std::string_view> names);
  // Fails if one of these has a value that is not blank.
  void refuse(std::initializer_list<std::string_view> names, std::string_view why);
  void refuse_tenants();  // namespaces and partitions other than "default"
  // Fails on a field that nobody has asked for. A blank one passes: newer clients send those.
  void finish() const;

 private:
  [[noreturn]] void wrong(std::string_view name, std::string_view expected) const;

  const boost::json::object* object_ = nullptr;
  std::string name_;
  std::vector<const boost::json::value*> asked_;
};

}  // namespace quorate::api::consul
