# Stops at once if the compiler is too old. Clang is accepted with the standard library of GCC 16 (clang.cmake).
include(CheckSourceCompiles)
check_source_compiles(CXX [[
  #include <version>
  #if _GLIBCXX_RELEASE < 16 || (defined(__clang__) && __clang_major__ < 22)
  #error
  #endif
  int main() {}]] TROUPE_COMPILER_IS_SUPPORTED)
if(NOT TROUPE_COMPILER_IS_SUPPORTED)
  unset(TROUPE_COMPILER_IS_SUPPORTED CACHE)  # The next run checks again.
  message(FATAL_ERROR "Troupe needs GCC 16 or later, or clang 22 with the standard library of GCC 16, but ${CMAKE_CXX_COMPILER} is "
                      "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. Name the compiler in CXX, and run CMake with --fresh. "
                      ${how_to_get_tools})
endif()
