# The checker of histories, as a library and as a program.
troupe_add_folder(troupe_history STATIC simulator/history EXCLUDE "/history_check[.]cpp$" HEADERS pure)
target_link_libraries(troupe_history PUBLIC troupe_schema PRIVATE troupe_base)

add_executable(history_check history_check.cpp)
target_link_libraries(history_check PRIVATE troupe_history troupe_warnings)
