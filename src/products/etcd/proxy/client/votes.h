// Comparing the answers of nodes by their content.
#pragma once

#include <optional>

#include "etcd/proxy/client/nodes.h"

namespace quorate::proxy {

// An answer without the fields that differ between honest nodes: the member's id and the term.
struct Vote {
  std::size_t node = 0;
  Status status{};
  std::uint64_t cluster = 0;  // 0: the response has no header
  std::int64_t revision = 0;
  std::string body{};  // the response behind its header

  [[nodiscard]] static Vote of(Nodes& nodes, std::size_t node, std::string_view path, Answer answer);
  // A node that is down or has no leader tells nothing about the request.
  [[nodiscard]] bool abstains() const { return status.code == Code::unavailable; }
};

enum class Compare : std::uint8_t {
  outcome,   // success, or the same error
  content,   // the same body too
  revision,  // and f + 1 of these name the same revision, since clients begin watches there
};

struct Rule {
  std::size_t alike = 0;
  Compare compare = Compare::content;
  Nodes::Span patience{};
  // How long the other nodes are waited for once n - f have answered and do not agree.
  std::optional<Nodes::Span> grace{};
};

// At most one vote of each node.
class Votes {
 public:
  void cast(Vote vote);
  [[nodiscard]] const std::vector<Vote>& all() const { return votes_; }
  [[nodiscard]] std::optional<Vote> agreed(const Nodes& nodes, std::size_t alike, Compare compare) const;
  // Names what each node said.
  [[nodiscard]] Status disagreement(const Nodes& nodes) const;

 private:
  std::vector<Vote> votes_;
};

using Verdict = std::expected<Vote, Status>;  // a successful answer that can be believed
using Decided = std::function<void(Verdict)>;
[[nodiscard]] Verdict verdict_of(Vote agreed);

using Polled = std::function<void(std::optional<Vote> agreed, const Votes& votes)>;
// Asks every node once.
void poll(Nodes& nodes, const Request& request, const Rule& rule, Polled done);
// Polls until the nodes agree or the rule's patience is over. The request must be safe to repeat.
void insist(Nodes& nodes, Request request, Rule rule, std::function<void(Verdict, const Votes&)> done);

}  // namespace quorate::proxy
