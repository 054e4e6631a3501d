// `quorate lab show`.
#include <fstream>
#include <memory>

#include <fmt/format.h>

#include "lab/film.h"
#include "lab/page.h"
#include "lab/stage.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct ShowAsked {
  std::string run;
  std::string out;
};

int write_page(const ShowAsked& asked) {
  Wanted wanted = find_wanted(asked.run, Room::page);
  std::string unmet;
  if (!wanted.is_trace) {
    sim::Trace trace;
    unmet = play(wanted, &trace).unmet;
    wanted.text = trace.finish();
  }
  const auto film = film_of(wanted.text);
  if (!film)
    throw Refusal{asked.run +
                  " is not a trace of the simulator: quorate sim --replay SEED --trace FILE writes one"};
  const std::string out = asked.out.empty() ? wanted.name + ".html" : asked.out;
  std::ofstream file(out, std::ios::binary);
  file << page_of(*film);
  file.close();
  if (!file) throw Refusal{"cannot write " + out};
  fmt::print("{}: open it in a browser\n", out);
  if (unmet.empty()) return 0;
  fmt::print("The page ends at {}\n", unmet);
  return 1;
}

}  // namespace

Action define_show(CLI::App& app) {
  const auto asked = std::make_shared<ShowAsked>();
  app.add_option("RUN", asked->run,
                 "a scenario, a protocol, or the FILE of quorate sim --replay SEED --trace FILE")
      ->required();
  app.add_option("-o,--out", asked->out, "the HTML file to write; default: RUN.html in this folder");
  return [asked] { return write_page(*asked); };
}

}  // namespace quorate::lab
