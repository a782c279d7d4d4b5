# The exhaustive model of who counts towards a quorum. It needs spin and gcc, and no part of the build.
set(check_quorum ${troupe_python} ${CMAKE_CURRENT_SOURCE_DIR}/check_quorum.py)
add_test(NAME model/quorum COMMAND ${check_quorum})
set_tests_properties(model/quorum PROPERTIES LABELS model TIMEOUT 600)
add_test(NAME model/quorum_long COMMAND ${check_quorum} --long)
set_tests_properties(model/quorum_long PROPERTIES LABELS "model;soak" TIMEOUT 1800)
