# Puts the files of console/, and the libraries that they use, into a source: the page needs nothing beside the executable.
set(TROUPE_JS_DIR /usr/share CACHE PATH "Where Debian's libjs-chart.js, libjs-codemirror and node-diff are installed")
set(TROUPE_CONSOLE_FILES "")

# Appends the content of FILES to the variable OUT.
function(troupe_console_read out)
  set(text "${${out}}")
  foreach(file IN LISTS ARGN)
    if(NOT EXISTS ${file})
      message(FATAL_ERROR "The console needs ${file}: install libjs-chart.js, libjs-codemirror and node-diff, or set TROUPE_JS_DIR")
    endif()
    file(READ ${file} content)
    string(APPEND text "${content}\n")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${file})
  endforeach()
  set(${out} "${text}" PARENT_SCOPE)
endfunction()

# Serves the concatenation of FILES as /console/NAME.
function(troupe_console_file name)
  set(type_.html "text/html; charset=utf-8")
  set(type_.css "text/css; charset=utf-8")
  set(type_.js "text/javascript; charset=utf-8")
  set(type_.svg "image/svg+xml")
  set(type_.txt "text/plain; charset=utf-8")
  get_filename_component(end ${name} LAST_EXT)
  set(path "/console/${name}")
  if(name STREQUAL "page.html")
    set(path "/")
  endif()
  set(served "")
  troupe_console_read(served ${ARGN})
  set(TROUPE_CONSOLE_FILES "${TROUPE_CONSOLE_FILES}    {\"${path}\", \"${type_${end}}\", R\"~~~(${served})~~~\"sv},\n" PARENT_SCOPE)
endfunction()

file(GLOB console_files CONFIGURE_DEPENDS ${CMAKE_CURRENT_LIST_DIR}/console/*)
foreach(file IN LISTS console_files)
  get_filename_component(name ${file} NAME)
  troupe_console_file(${name} ${file})
endforeach()

set(codemirror lib/codemirror.js addon/edit/matchbrackets.js addon/runmode/runmode.js mode/javascript/javascript.js
    mode/properties/properties.js mode/xml/xml.js mode/yaml/yaml.js)
list(TRANSFORM codemirror PREPEND ${TROUPE_JS_DIR}/javascript/codemirror/)
troupe_console_file(lib/codemirror.js ${codemirror})
troupe_console_file(lib/codemirror.css ${TROUPE_JS_DIR}/javascript/codemirror/lib/codemirror.css)
troupe_console_file(lib/chart.js ${TROUPE_JS_DIR}/javascript/chart.js/chart.min.js)
troupe_console_file(lib/diff.js ${TROUPE_JS_DIR}/nodejs/diff/lib/index.mjs)

# Their licences require the notices in every copy. The package installs the same text.
set(notices "The console of Troupe contains these libraries.\n")
foreach(package libjs-chart.js libjs-codemirror node-diff)
  string(APPEND notices "\n==== ${package}\n\n")
  troupe_console_read(notices ${TROUPE_JS_DIR}/doc/${package}/copyright)
endforeach()
file(CONFIGURE OUTPUT console-licenses.txt CONTENT "@notices@" @ONLY)
troupe_console_file(licenses.txt ${CMAKE_CURRENT_BINARY_DIR}/console-licenses.txt)

configure_file(${CMAKE_CURRENT_LIST_DIR}/console_files.cpp.in ${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp @ONLY)
# The libraries are longer than the strings that a compiler has to support.
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/console_files.cpp PROPERTIES SKIP_LINTING ON COMPILE_OPTIONS -w)
