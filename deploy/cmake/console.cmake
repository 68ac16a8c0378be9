# SPDX-License-Identifier: Apache-2.0
# The web console (admin/console/web), bundled into the library console_files.
option(PRESENCED_CONSOLE "Embed the web console; needs npm and its registry" ON)
cmake_path(GET PROJECT_BINARY_DIR PARENT_PATH build_root)
if(NOT build_root STREQUAL "${PROJECT_SOURCE_DIR}/build") # where the presets share it
    set(build_root ${PROJECT_BINARY_DIR})
endif()
set(PRESENCED_NPM_DIR ${build_root}/npm CACHE PATH "Where the console's libraries are kept")

set(console_script ${PROJECT_SOURCE_DIR}/deploy/cmake/console_bundle.py)
set(console_output ${PROJECT_BINARY_DIR}/console_files.c)
if(PRESENCED_CONSOLE)
    find_program(NPM npm)
    if(NOT NPM)
        message(FATAL_ERROR "The web console needs npm: run ./deploy/packages build, "
                            "or configure with -DPRESENCED_CONSOLE=OFF")
    endif()
    file(GLOB_RECURSE console_sources CONFIGURE_DEPENDS admin/console/web/*)
    list(FILTER console_sources EXCLUDE REGEX "/node_modules/")
    set(console_libraries ${PRESENCED_NPM_DIR})
endif()
add_custom_command(OUTPUT ${console_output} DEPENDS ${console_script} ${console_sources} VERBATIM
                   COMMAND /usr/bin/python3 -B ${console_script} ${console_output} ${console_libraries})
add_library(console_files STATIC ${console_output})
target_include_directories(console_files PRIVATE ${PROJECT_SOURCE_DIR})
