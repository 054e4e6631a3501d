// Consul's ?filter= expressions, over the JSON of one element of an answer.
//
//   Service.Meta.env == prod and (blue in Service.Tags or not Node.Node matches "^db")
#pragma once

#include <memory>
#include <string_view>

namespace quorate::api::consul {

class Filter {
 public:
  static constexpr std::size_t longest = 8192;  // bytes

  Filter() = default;  // everything passes
  // `sample` is the JSON of an element that has every field, with "*" as the key of each map.
  // An expression that is malformed, or does not fit the sample, fails with Consul's status.
  Filter(std::string_view expression, std::string_view sample);

  [[nodiscard]] bool passes(std::string_view element) const;
  [[nodiscard]] bool empty() const { return root_ == nullptr; }

  struct Term;

 private:
  std::shared_ptr<const Term> root_;
};

}  // namespace quorate::api::consul
