# Sanitizers are for the whole tree, so that no part links to another that was built without.
set(TROUPE_SANITIZE "" CACHE STRING "For -fsanitize=: address,undefined or thread")
option(TROUPE_FUZZ "Build libFuzzer programs: preset fuzz" OFF)

if(TROUPE_SANITIZE)
  # CAF's headers call members through null pointers in unevaluated ways, which -fsanitize=null takes for errors.
  add_compile_options(-fsanitize=${TROUPE_SANITIZE} -fno-sanitize=null -fno-sanitize-recover=all -fno-omit-frame-pointer)
  add_link_options(-fsanitize=${TROUPE_SANITIZE})
endif()

set(troupe_skip_library_headers)  # the option that keeps sanitizers out of the headers of CAF and nlohmann/json
if(TROUPE_SANITIZE MATCHES address AND CMAKE_CXX_COMPILER_ID STREQUAL Clang)
  # This check moves local variables to the heap, and Cap'n Proto aborts unless its ExceptionCallback lies on the stack.
  add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fsanitize-address-use-after-return=never>)
  set(lists ${PROJECT_SOURCE_DIR}/tests/fuzz)
  set(troupe_skip_library_headers -fsanitize-ignorelist=${lists}/not_sanitized.txt)
  if(TROUPE_FUZZ)
    add_compile_options($<$<COMPILE_LANGUAGE:CXX>:-fsanitize=fuzzer-no-link>
                        $<$<COMPILE_LANGUAGE:CXX>:-fsanitize-coverage-ignorelist=${lists}/not_traced.txt>)
    add_link_options($<$<LINK_LANGUAGE:CXX>:-fsanitize=fuzzer-no-link>)
    add_compile_definitions(TROUPE_FUZZ)  # cluster/tree/path_index.hpp
  endif()
endif()
