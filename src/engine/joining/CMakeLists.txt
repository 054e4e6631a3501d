quorate_library(joining SOURCES applicant.cc enforcer.cc marks.cc porter.cc DEPENDS quorate_cluster quorate_runtime)
quorate_seldom_runs(quorate_joining)
