# SPDX-License-Identifier: Apache-2.0
# protobuf-c code for proto/rpc/presenced/*/v1/*.proto, in the build tree, an object
# library of its own: outside lint, name and size checks. Include it as
# "presenced/store/v1/store.pb-c.h".
find_program(PROTOC_C protoc-c REQUIRED)
set(proto_root ${PROJECT_SOURCE_DIR}/proto/rpc)
set(proto_out ${PROJECT_BINARY_DIR}/protos)
file(MAKE_DIRECTORY ${proto_out})
file(GLOB_RECURSE proto_files CONFIGURE_DEPENDS RELATIVE ${proto_root} ${proto_root}/*.proto)

# C names of the admin API begin with Admin__. The option that says so needs protobuf-c.proto, so
# it is added to copies: the installed files and reflection must not depend on that file.
set(proto_copy_root ${PROJECT_BINARY_DIR}/proto_copies)
file(MAKE_DIRECTORY ${proto_copy_root}/presenced/admin/v1)
set(admin_files ${proto_files})
list(FILTER admin_files INCLUDE REGEX "^presenced/admin/")
set(c_package_file ${PROJECT_SOURCE_DIR}/deploy/cmake/admin_c_package.txt)
foreach(file ${admin_files})
    add_custom_command(
        OUTPUT ${proto_copy_root}/${file}
        COMMAND cat ${proto_root}/${file} ${c_package_file} > ${proto_copy_root}/${file}
        DEPENDS ${proto_root}/${file} ${c_package_file} VERBATIM)
endforeach()
list(TRANSFORM admin_files PREPEND ${proto_copy_root}/ OUTPUT_VARIABLE copy_paths)
add_custom_target(proto_copies DEPENDS ${copy_paths})

set(proto_sources)
foreach(file ${proto_files})
    set(root ${proto_root})
    if(file IN_LIST admin_files)
        set(root ${proto_copy_root})
    endif()
    string(REGEX REPLACE "\\.proto$" ".pb-c" stem ${file})
    add_custom_command(
        OUTPUT ${proto_out}/${stem}.c ${proto_out}/${stem}.h
        COMMAND ${PROTOC_C} --c_out=${proto_out} -I${root} -I/usr/include ${file}
        # A typedef for each message, by its functions' prefix (RPC_MESSAGE_NEW in rpc_message.h).
        COMMAND sed -zEi "s/void +(\\w+)__init\\s+\\((\\w+)/typedef \\2 \\1__type\\x3b\\n&/g"
                ${proto_out}/${stem}.h
        DEPENDS ${root}/${file} proto_copies WORKING_DIRECTORY ${root} VERBATIM)
    list(APPEND proto_sources ${proto_out}/${stem}.c)
endforeach()

# A macro for each pair of a command's tag and field (STORE_COMMAND in replication/raft/command.h).
set(store_stem ${proto_out}/presenced/store/v1/store)
add_custom_command(
    OUTPUT ${store_stem}.cases.h
    COMMAND sed -nE "s/^ *(STORE__COMMAND__BODY_([A-Z0-9_]+)) = .*/\\x23define STORE_COMMAND_\\2_\\L\\2\\E \\1/p"
            ${store_stem}.pb-c.h > ${store_stem}.cases.h
    DEPENDS ${store_stem}.pb-c.h VERBATIM)
list(APPEND proto_sources ${store_stem}.cases.h)

# The admin API's HTTP routes, OpenAPI document and descriptors (proto/rpc/rpc_api.h), and the C
# types of its methods (proto/rpc/rpc_typed.h).
find_program(PROTOC protoc REQUIRED)
set(api_files ${proto_files})
list(FILTER api_files INCLUDE REGEX "^(presenced/admin|grpc/health)/")
list(TRANSFORM api_files PREPEND ${proto_root}/ OUTPUT_VARIABLE api_paths)
set(api_script ${PROJECT_SOURCE_DIR}/deploy/cmake/api_tables.py)
set(methods_script ${PROJECT_SOURCE_DIR}/deploy/cmake/api_methods.py)
list(TRANSFORM api_files REPLACE "(.+)\\.proto$" "${proto_out}/\\1.rpc.h" OUTPUT_VARIABLE api_headers)
list(APPEND proto_sources ${proto_out}/api_methods.c)
add_custom_command(
    OUTPUT ${proto_out}/api_tables.c ${proto_out}/api_methods.c ${api_headers}
    COMMAND ${PROTOC} --descriptor_set_out=${proto_out}/api.pb --include_imports
            --include_source_info -I${proto_root} -I/usr/include ${api_files}
    COMMAND ${PYTHON} ${api_script} ${proto_out}/api.pb ${proto_out}/api_tables.c
    COMMAND ${PYTHON} ${methods_script} ${proto_out}/api.pb ${proto_out}
    DEPENDS ${api_paths} ${api_script} ${methods_script} deploy/cmake/embed.py
    WORKING_DIRECTORY ${proto_root} VERBATIM)

add_library(protos STATIC ${proto_sources} ${proto_out}/api_tables.c)
target_include_directories(protos PRIVATE ${PROJECT_SOURCE_DIR})
target_include_directories(protos SYSTEM PUBLIC ${proto_out})
target_link_libraries(protos PUBLIC PkgConfig::PROTOBUF_C)
target_compile_options(protos PRIVATE -w)
