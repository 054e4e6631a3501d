// One request of HTTP/1.1 and its response, as a client has them.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

#include "consul/api/checks/definition.h"
#include "consul/api/checks/visit.h"

namespace quorate::api::checks {

struct HttpRequest {
  std::string method = "GET";
  Url url;
  Headers headers = {};
  std::string body = {};
};

struct HttpResponse {
  unsigned status = 0;
  std::string reason;
  Headers headers;
  std::string body;  // its end, if it is longer than what is kept

  [[nodiscard]] std::string_view header(std::string_view name) const;  // empty if absent
};

[[nodiscard]] bool same_name(std::string_view a, std::string_view b);  // in any case
// Whether the method and the fields can stand in a request's head. The error names the one that can not.
[[nodiscard]] std::expected<void, std::string> well_formed(const HttpRequest& request);

class HttpDialogue final : public Dialogue {
 public:
  HttpDialogue(const HttpRequest& request, std::size_t kept_bytes);
  ~HttpDialogue() override;

  Over hear(std::string_view heard, std::string& reply) override;
  bool ends_by_hang_up() override;
  [[nodiscard]] bool asked() const { return request_.empty(); }
  [[nodiscard]] std::size_t body_bytes() const;  // that are kept so far
  [[nodiscard]] HttpResponse response();         // once it is over

 private:
  struct Parser;
  void expect_response();
  void keep_end(std::size_t slack);

  std::string request_;
  bool head_only_;
  std::size_t kept_bytes_;
  std::string unparsed_;
  std::unique_ptr<Parser> parser_;
};

}  // namespace quorate::api::checks
