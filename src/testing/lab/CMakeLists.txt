# Published results, each a run that is directed step by step.
quorate_library(papers
  SOURCES
    papers/accrual.cc
    papers/agreement.cc
    papers/byzantine.cc
    papers/commit.cc
    papers/detection.cc
    papers/elections.cc
    papers/epidemics.cc
    papers/finality.cc
    papers/mining.cc
    papers/papers.cc
    papers/quorums.cc
  DEPENDS quorate_sim quorate_costs quorate_variants)
quorate_test(papers
  SOURCES
    papers/papers_test.cc
  DEPENDS quorate_papers)
# What decisions cost under the same terms, and by that which protocol suits a need.
quorate_library(compare
  SOURCES
    protocols.cc
    compare/chains.cc
    compare/choice.cc
    compare/compare.cc
    compare/gossip.cc
    compare/logs.cc
    compare/once.cc
    compare/table.cc
  DEPENDS quorate_sim)
quorate_test(compare
  SOURCES
    compare/compare_test.cc
  DEPENDS quorate_compare)
include(viewer/embed.cmake)
include(embed_scenarios.cmake)
quorate_library(lab
  SOURCES
    command.cc
    film.cc
    film_facts.cc
    page.cc
    scenarios.cc
    stage.cc
    verbs/choose.cc
    verbs/compare.cc
    verbs/list.cc
    verbs/papers.cc
    verbs/run.cc
    verbs/show.cc
    ${QUORATE_PAGE}
    ${QUORATE_SCENARIO_LIST}
  DEPENDS quorate_papers quorate_compare quorate_sim boost_json fmt::fmt CLI11::CLI11)
quorate_test(lab
  SOURCES
    command_test.cc
    runs_test.cc
  DEPENDS quorate_lab)
