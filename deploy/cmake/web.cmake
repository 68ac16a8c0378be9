# SPDX-License-Identifier: Apache-2.0
# The web console (admin/console/web) and the web client (node/xmpp/web/chat), bundled into the
# library web_files.
option(PRESENCED_CONSOLE "Embed the web console and the web client; needs npm and its registry" ON)
set(PRESENCED_NPM_DIR ${build_root}/npm CACHE PATH "Where their libraries are kept")

set(web_script ${PROJECT_SOURCE_DIR}/deploy/cmake/web_bundle.py)
set(web_output ${PROJECT_BINARY_DIR}/web_files.c)
if(PRESENCED_CONSOLE)
    execute_process(COMMAND node --version OUTPUT_VARIABLE node_version)
    string(REGEX MATCH "[0-9.]+" node_version "${node_version}")
    require_tool(Node.js 26 "${node_version}"
                 " With -DPRESENCED_CONSOLE=OFF, the build has no web pages and needs no Node.js.")
    file(GLOB_RECURSE web_sources CONFIGURE_DEPENDS admin/console/web/* node/xmpp/web/chat/*)
    list(FILTER web_sources EXCLUDE REGEX "/node_modules/|/core/messages\\.ts$")
    set(web_libraries ${PRESENCED_NPM_DIR})
endif()
add_custom_command(OUTPUT ${web_output} DEPENDS ${web_script} deploy/cmake/embed.py ${web_sources}
                   VERBATIM COMMAND ${PYTHON} ${web_script} ${web_output} ${web_libraries})
add_library(web_files STATIC ${web_output})
target_include_directories(web_files PRIVATE ${PROJECT_SOURCE_DIR})
