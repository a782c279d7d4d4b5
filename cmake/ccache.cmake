# Where ccache is installed, nothing is compiled twice, in another clone neither: no path of the clone may enter its keys.
find_program(CCACHE ccache)
option(TROUPE_CCACHE "Compile through ccache, if it is installed" ON)
if(TROUPE_CCACHE AND CCACHE AND NOT CMAKE_CXX_COMPILER_LAUNCHER)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CCACHE})
  if(PROJECT_IS_TOP_LEVEL)
    # Without this sloppiness ccache passes over all that uses precompiled headers. Ours hold only headers of the system.
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_BASEDIR=${PROJECT_SOURCE_DIR} CCACHE_SLOPPINESS=pch_defines,time_macros)
    if(troupe_ignore_lists)  # ccache does not know that the compiler reads them
      string(JOIN : extra_files ${troupe_ignore_lists})
      list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_EXTRAFILES=${extra_files})
    endif()
    if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # ccache cannot tell that of a script named c++, and would then reuse no precompiled header
      list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER CCACHE_COMPILERTYPE=gcc)
    endif()
    list(PREPEND CMAKE_CXX_COMPILER_LAUNCHER env)
    add_compile_options(-ffile-prefix-map=${PROJECT_SOURCE_DIR}/=)
    if(CMAKE_CXX_COMPILER_ID STREQUAL Clang)  # its precompiled headers hold the path of the build directory
      set(CMAKE_DISABLE_PRECOMPILE_HEADERS ON)
    endif()
  endif()
endif()
