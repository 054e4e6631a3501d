#include "replog/hotstuff/hotstuff.h"

#include <algorithm>
#include <charconv>

#include "core/alternatives.h"
#include "replog/byzantine/screen.h"

namespace quorate::hotstuff {

Options options_of(const byzantine_log::Settings& settings) {
  Options options;
  const auto read = [&](const char* name, auto& into) {
    const auto given = settings.options.find(name);
    if (given == settings.options.end()) return;
    const std::string& text = given->second;
    std::from_chars(text.data(), text.data() + text.size(), into);
  };
  read("turn", options.turn);
  read("state_interval", options.states.interval);
  read("values", options.most_values);
  constexpr std::uint64_t shortest = 4;  // three certificates for one block, and a block that brings the last
  constexpr std::uint64_t longest = 1'000'000'000;  // views must not overflow
  options.turn = std::clamp(options.turn, shortest, longest);
  options.states.interval = std::max<std::uint64_t>(options.states.interval, 1);
  options.most_values = std::clamp<std::size_t>(options.most_values, 1, Block::most_requests);
  return options;
}

HotStuff::HotStuff(const byzantine_log::Settings& settings, Options options, Recovered recovered)
    : Speaker(settings, options.states), options_(options) {
  if (auto wrong = recover(recovered)) fault_ = std::move(*wrong);
}

void HotStuff::receive(Context& c, NodeId from, Message&& message) {
  if (from != settings_.self && notary_->knows(from)) source_ = from;
  with_alternative(message, [&](auto& m) {
    if constexpr (byzantine::is_common<std::remove_cvref_t<decltype(m)>>) {
      hear(c.env, from, m);
    } else {
      on(c, from, m);
    }
  });
}

bool HotStuff::only_asks(const Message& message) const {
  return std::holds_alternative<Status>(message) || std::holds_alternative<AskState>(message);
}

std::unique_ptr<byzantine_log::Protocol> make_hotstuff(const byzantine_log::Settings& settings,
                                                       Recovered recovered) {
  return std::make_unique<byzantine::Screened<HotStuff>>(std::in_place, settings, options_of(settings),
                                                         std::move(recovered));
}

}  // namespace quorate::hotstuff
