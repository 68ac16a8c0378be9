# SPDX-License-Identifier: Apache-2.0
# The library build_version (base/sys/build_version.h). Every build runs this file as a script,
# which rewrites the library's source only if the version has changed.
if(CMAKE_SCRIPT_MODE_FILE)
    execute_process(COMMAND sh ${CMAKE_CURRENT_LIST_DIR}/../version OUTPUT_VARIABLE version
                    OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
    file(CONFIGURE OUTPUT ${source} @ONLY CONTENT [[
#include "base/sys/build_version.h"

const char build_version[] = "@version@";
static_assert(sizeof(build_version) <= BUILD_VERSION_SIZE, "the version is too long");
]])
    return()
endif()

set(version_source ${PROJECT_BINARY_DIR}/build_version.c)
add_custom_target(version_check BYPRODUCTS ${version_source} VERBATIM
                  COMMAND ${CMAKE_COMMAND} -Dsource=${version_source} -P ${CMAKE_CURRENT_LIST_FILE}
                  COMMENT "Checking the version")
add_library(build_version STATIC ${version_source})
target_include_directories(build_version PRIVATE ${PROJECT_SOURCE_DIR})
add_dependencies(build_version version_check)
