#include "sim/trace/trace.h"

namespace quorate::sim {

Trace::Line::Line(Trace& trace, Moment at, std::string_view event) : trace_(&trace) {
  trace.out_ += trace.out_.size() == 1 ? "\n{\"t\":" : ",\n{\"t\":";
  trace.out_ += std::to_string(at.count());
  field("event", event);
}

Trace::Line::~Line() { trace_->out_ += '}'; }

Trace::Line& Trace::Line::field(std::string_view name, std::uint64_t number) {
  return json(name, std::to_string(number));
}

Trace::Line& Trace::Line::field(std::string_view name, std::string_view text) {
  return json(name, codec::detail::quote(text));
}

Trace::Line& Trace::Line::json(std::string_view name, std::string_view value) {
  trace_->out_ += ",\"";
  trace_->out_ += name;
  trace_->out_ += "\":";
  trace_->out_ += value;
  return *this;
}

void Trace::state(Moment at, std::uint64_t node, std::string state) {
  std::string& told = states_[node];
  if (told == state) return;
  told = std::move(state);
  Line(*this, at, "state").field("node", node).field("state", told);
}

void Trace::links(Moment at, std::vector<std::pair<std::uint32_t, std::uint32_t>> cut) {
  if (cut == cut_) return;
  cut_ = std::move(cut);
  std::string list;
  for (const auto& [from, to] : cut_) {
    list += list.empty() ? "[" : ",[";
    list += std::to_string(from + 1) + "," + std::to_string(to + 1) + "]";
  }
  Line(*this, at, "links").json("cut", "[" + list + "]");
}

std::string Trace::finish() { return out_ + "\n]\n"; }

}  // namespace quorate::sim
