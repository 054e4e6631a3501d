# Gives QUORATE_PAGE, a source that holds the whole page: nothing is read when a run is shown.
set(viewer ${CMAKE_CURRENT_LIST_DIR})
file(READ ${viewer}/palette.css PALETTE)
file(READ ${viewer}/style.css STYLE)
string(PREPEND STYLE "${PALETTE}")
file(READ ${viewer}/built.js SCRIPT)
set(FILM "@FILM@")  # stays, for each run
configure_file(${viewer}/page.html ${CMAKE_CURRENT_BINARY_DIR}/page.html @ONLY)
file(READ ${CMAKE_CURRENT_BINARY_DIR}/page.html PAGE)
set(QUORATE_PAGE ${CMAKE_CURRENT_BINARY_DIR}/page_text.cc)
configure_file(${viewer}/page.cc.in ${QUORATE_PAGE} @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${viewer}/palette.css ${viewer}/style.css ${viewer}/built.js)
