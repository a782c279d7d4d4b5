# The simulator ships as the program troupe-simulate (tools/simulate).
add_subdirectory(disk)
add_subdirectory(history)

troupe_add_folder(troupe_sim STATIC simulator EXCLUDE "^simulator/(disk|history)/" HEADERS node)
target_link_libraries(troupe_sim PUBLIC troupe_actors troupe_client_core troupe_operations_data troupe_sim_disk troupe_history)
