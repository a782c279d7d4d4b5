# Profile-guided and link-time optimization (PGO, LTO) of the code that serves requests. `./dev optimize` runs both phases in one build
# directory, because g++ looks for each profile beside its object file. All other code keeps the options of the release preset, so that
# the two builds share it in the compiler cache.
set(TROUPE_PROFILE "" CACHE STRING "Profile-guided optimization: empty, generate or use")
if(NOT TROUPE_PROFILE)
  return()
endif()
if(NOT CMAKE_CXX_COMPILER_ID STREQUAL GNU)
  message(FATAL_ERROR "TROUPE_PROFILE needs g++, but the compiler is ${CMAKE_CXX_COMPILER}. Unset CXX, or use the release preset.")
endif()

set(node_targets troupe_actors_hot troupe_cluster_hot troupe_persistence_hot troupe_checksum)
# Programs link these archives with their own compiler, so they must hold machine code.
set(installed_targets troupe_tree troupe_io troupe_sockets)

foreach(target IN LISTS node_targets installed_targets)
  # The shared precompiled headers have other options. Warnings depend on inlining, and so on the profile; the release build checks them.
  set_target_properties(${target} PROPERTIES DISABLE_PRECOMPILE_HEADERS ON)
  target_compile_options(${target} PRIVATE -O3 -w -fno-plt)
  if(TROUPE_PROFILE STREQUAL generate)
    target_compile_options(${target} PRIVATE -fprofile-generate -fprofile-update=prefer-atomic)
    target_link_options(${target} INTERFACE -fprofile-generate)  # The load generator of the training links one of these archives.
  elseif(TROUPE_PROFILE STREQUAL use)
    # Partial training: functions that the training does not reach are optimized as usual, not for size.
    target_compile_options(${target} PRIVATE -fprofile-use -fprofile-partial-training -fprofile-correction)
    set_target_properties(${target} PROPERTIES CXX_COMPILER_LAUNCHER "")  # every profile is new
    if(target IN_LIST node_targets)
      target_compile_options(${target} PRIVATE -flto)
    endif()
  else()
    message(FATAL_ERROR "TROUPE_PROFILE is '${TROUPE_PROFILE}'. Set it to generate or use, or leave it empty.")
  endif()
endforeach()

if(TROUPE_PROFILE STREQUAL generate)
  target_link_options(troupe PRIVATE -fprofile-generate)
else()
  target_link_options(troupe PRIVATE -flto=auto -w)
  target_link_options(troupe-simulate PRIVATE -flto=auto -w)
endif()
