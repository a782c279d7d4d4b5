# The simulated disk of the simulator's nodes.
troupe_add_folder(troupe_sim_disk STATIC simulator/disk HEADERS pure)
target_link_libraries(troupe_sim_disk PUBLIC troupe_persistence)
