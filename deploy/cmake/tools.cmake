# SPDX-License-Identifier: Apache-2.0
# Refuses tools that are too old, and says how to install them (deploy/toolchain).
function(require_tool name oldest found)
    if(NOT found)
        message(FATAL_ERROR "presenced needs ${name} ${oldest}. ${toolchain_advice}${ARGN}")
    elseif(found VERSION_LESS oldest)
        message(FATAL_ERROR
                "presenced needs ${name} ${oldest}, and this is ${found}. ${toolchain_advice}${ARGN}")
    endif()
endfunction()

foreach(language C CXX)
    if(CMAKE_${language}_COMPILER_ID STREQUAL Clang)
        require_tool(clang 22 "${CMAKE_${language}_COMPILER_VERSION}" " For clang, the set is `test`.")
    else()
        require_tool(GCC 16 "${CMAKE_${language}_COMPILER_VERSION}")
    endif()
endforeach()

# The project's own environment has the libraries of pyproject.toml.
find_program(python_program python3 HINTS ${PROJECT_SOURCE_DIR}/build/toolchain/bin NO_CACHE)
set(PYTHON ${python_program} -B)
execute_process(COMMAND ${PYTHON} --version OUTPUT_VARIABLE python_version)
string(REGEX MATCH "[0-9.]+" python_version "${python_version}")
file(STRINGS ${PROJECT_SOURCE_DIR}/.python-version oldest_python)
require_tool(Python ${oldest_python} "${python_version}")
execute_process(COMMAND ${PYTHON} -c "import google.protobuf" RESULT_VARIABLE is_missing ERROR_QUIET)
if(is_missing)
    message(FATAL_ERROR "${python_program} lacks the library protobuf. ${toolchain_advice}")
endif()
