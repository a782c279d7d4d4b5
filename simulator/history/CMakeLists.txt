file(GLOB sources CONFIGURE_DEPENDS *.cpp)
list(FILTER sources EXCLUDE REGEX "history_check\\.cpp$")
add_library(troupe_history STATIC ${sources})
target_include_directories(troupe_history PUBLIC ${CMAKE_SOURCE_DIR})
target_link_libraries(troupe_history PUBLIC troupe_schema PRIVATE troupe_warnings)
troupe_use_headers(troupe_history)

add_executable(history_check history_check.cpp)
target_link_libraries(history_check PRIVATE troupe_history troupe_warnings)
