// From a request to its response, without I/O.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "consul/dns/roster.h"

namespace quorate::api::dns {

class Responder {
 public:
  Responder(const models::consul::ConsulModel& model, Settings settings, std::uint64_t seed);
  Responder(const Responder&) = delete;
  Responder& operator=(const Responder&) = delete;

  // Replaces `out`. False: the packet gets no answer.
  // `agent`: the node that was asked, if it is not this one.
  [[nodiscard]] bool respond(std::string_view packet, Over over, std::string& out,
                             std::string_view agent = {});
  [[nodiscard]] std::uint64_t queries() const { return queries_; }

 private:
  class Answer;

  const models::consul::ConsulModel& model_;
  const Settings settings_;
  const Zone zone_;
  Rosters rosters_;
  Rng rng_;
  std::uint64_t queries_ = 0;
};

}  // namespace quorate::api::dns
