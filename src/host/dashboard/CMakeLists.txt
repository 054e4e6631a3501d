quorate_library(dashboard
  SOURCES diagnosis.cc film.cc heat.cc history.cc json.cc overview.cc pager.cc
  DEPENDS quorate_core quorate_proof fmt::fmt)
quorate_seldom_runs(quorate_dashboard)
quorate_test(dashboard SOURCES diagnosis_test.cc parts_test.cc DEPENDS quorate_dashboard)

set(assets ${CMAKE_CURRENT_BINARY_DIR}/assets.cc)
add_custom_command(OUTPUT ${assets}
  COMMAND ${CMAKE_COMMAND} -DOUT=${assets} -P ${CMAKE_CURRENT_SOURCE_DIR}/page/embed.cmake
  DEPENDS page/embed.cmake page/assets.cc.in page/index.html page/icon.svg page/style.css page/built/app.js
          page/built/player.js ${SOURCES}/testing/lab/viewer/palette.css ${SOURCES}/testing/lab/viewer/style.css ${SOURCES}/testing/lab/viewer/page.html)
add_library(quorate_dashboard_page STATIC ${assets})
target_link_libraries(quorate_dashboard_page PUBLIC quorate_options)
