// One run of a check. The verdicts are Consul's, and so is the form of the output.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "consul/api/checks/definition.h"
#include "consul/api/checks/visit.h"

namespace quorate::api::checks {

struct Prober {
  using Tls = std::expected<std::shared_ptr<tls::Context>, std::string>;

  Network& network;
  const Targets& targets;
  std::function<Tls(const Definition&)> tls;

  // What can be seen to be wrong without the network.
  [[nodiscard]] std::expected<void, std::string> accepts(const Definition& definition) const;
  // `done` is called once, within the time-out, and never from within. This and `definition` must live as
  // long as the handle.
  [[nodiscard]] Pending probe(const Definition& definition, std::function<void(Result)> done) const;
};

// Bytes that are no UTF-8 become U+FFFD: JSON can not carry them.
[[nodiscard]] std::string as_utf8(std::string_view bytes);

}  // namespace quorate::api::checks
