quorate_library(consul_files SOURCES fields.cc hcl.cc service_files.cc DEPENDS boost_json Boost::boost fmt::fmt)
quorate_seldom_runs(quorate_consul_files)
quorate_test(consul_files SOURCES service_files_test.cc DEPENDS quorate_consul_files)
