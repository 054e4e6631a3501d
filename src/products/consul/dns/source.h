// Where a port gets its responses: from this node's catalog at once, or from another node later.
#pragma once

#include <optional>

#include "consul/dns/responder.h"

namespace quorate::api::dns {

struct Source {
  std::optional<Responder> responder{};
  Forward forward{};  // where there is no responder

  // False: the packet gets no answer. Else `answered` gets one, which is SERVFAIL if no node answers.
  [[nodiscard]] bool ask(std::string_view packet, Over over, Answered answered) const {
    if (!parse_request(packet)) return false;
    forward(packet, over,
            [asked = std::string(packet), answered = std::move(answered)](std::string_view response) {
              if (!response.empty()) return answered(response);
              const Request request = *parse_request(asked);
              std::string failure;
              Response(request, 512, failure).finish(Rcode::server_failure, false, false);
              answered(failure);
            });
    return true;
  }
};

}  // namespace quorate::api::dns
