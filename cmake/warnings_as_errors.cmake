# Warnings are errors in CI and in `./dev check`. A user's compiler may have new warnings, which must not stop the build.
set(werror_default OFF)
if(PROJECT_IS_TOP_LEVEL)
  set(toolchain "${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION} ${CMAKE_SYSTEM_PROCESSOR}")
  if("$ENV{CI}" OR CMAKE_BUILD_TYPE STREQUAL Check)
    set(werror_default ON)
  elseif(toolchain MATCHES "^(GNU 16.2.0|GNU 12.2.0|Clang 14.0.6) x86_64$" AND CMAKE_UNITY_BUILD AND NOT CMAKE_CXX_FLAGS)
    # These are the compilers of CI and of the packages. Without the flag, a preset would not share CI's results in ccache.
    set(werror_default ON)
  endif()
endif()
option(TROUPE_WERROR "Treat compiler warnings as errors" ${werror_default})
