// Any bytes as a request of DNS: no answer, or one within its size that the C library can read.

#include "consul/dns/responder.h"
#include "consul/dns/testing/reading.h"
#include "consul/model/test_support.h"
#include "fuzz.h"

namespace {

quorate::api::dns::Responder& dns_responder() {
  namespace consul = quorate::models::consul;
  static consul::TestModel state;
  static quorate::api::dns::Responder responder(state.model, {}, 1);
  if (!state.model.catalog().hosts().empty()) return responder;
  const consul::Node node{.name = "n", .address = "10.0.0.1", .meta = {{"k", std::string(400, 'v')}}};
  const auto add = [&](const std::string& name, const std::string& address) {
    state.run(consul::Register{node, consul::Service{name + address, name, {"a.b"}, address, 80}});
  };
  for (int i = 0; i < 40; ++i) add("web", (i % 2 == 0 ? "10.0.1." : "fd00::") + std::to_string(i));
  add("consul", "");
  add("alias", "web.service.consul");
  add("loop", "loop.service.consul");
  state.run(consul::SetQuery{{.id = "11111111-1111-1111-1111-111111111111",
                              .name = "q",
                              .service = "${name.suffix}",
                              .is_template = true},
                             true});
  return responder;
}

}  // namespace

QUORATE_FUZZ(dns) {
  using quorate::fuzz::require;
  namespace dns = quorate::api::dns;
  for (const auto over : {dns::Over::udp, dns::Over::tcp}) {
    std::string response;
    if (!dns_responder().respond(input, over, response)) return;
    const std::size_t offered =
        over == dns::Over::tcp ? 65'535 : dns::parse_request(input)->edns_size.value_or(0);
    require(response.size() <= std::max<std::size_t>(offered, 512),
            "a response beyond the size that was offered");
    require(response.substr(0, 2) == input.substr(0, 2), "a response with another id");
    require(dns::testing::read_response(response).has_value(), "a malformed response");
    require(!dns::parse_request(response), "a response that would be answered");
  }
}
