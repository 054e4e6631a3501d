// Any bytes as what a checked server answers, and as the URL that it redirects to.

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "consul/api/checks/grpc_dialogue.h"
#include "consul/api/checks/http_dialogue.h"
#include "consul/api/checks/probe.h"
#include "fuzz.h"

QUORATE_FUZZ(check_answer) {
  using quorate::fuzz::require;
  namespace checks = quorate::api::checks;
  const auto from = checks::parse_url("http://web/a/b?c").value();
  if (const auto to = checks::follow(from, input)) {
    require(to->target.starts_with('/'), "a target that is no path");
    require(to->text().find_first_of(" \r\n") == std::string::npos, "a URL that would break a request");
  }
  checks::HttpDialogue http({.url = from}, 16);
  const auto grpc = checks::grpc_dialogue("web", "", false);
  for (checks::Dialogue* dialogue : {static_cast<checks::Dialogue*>(&http), grpc.get()}) {
    std::string said;
    auto over = dialogue->hear({}, said);
    for (std::size_t at = 0; over == false && at < input.size(); at += 7)
      over = dialogue->hear(input.substr(at, 7), said);
  }
  require(http.response().body.size() <= 16, "more output than is kept");
  boost::json::error_code error;
  (void)boost::json::parse(boost::json::serialize(boost::json::string(checks::as_utf8(input))), error);
  require(!error, "output that JSON can not carry");
}
