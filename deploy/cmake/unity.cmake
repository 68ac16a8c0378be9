# SPDX-License-Identifier: Apache-2.0
# A unity build: the files of a folder form one translation unit, which reads their headers once.
# If a new static name collides with one in another file of its folder, configure again.
option(PRESENCED_UNITY "Compile a folder at a time" OFF)
if(NOT PRESENCED_UNITY)
    return()
endif()

# Tests replace or wrap functions of these modules and of `base`. The linker can do that only for
# calls between objects.
set(separate_modules
    applier apply_message consensus consensus_core consensus_member consensus_peer join_client
    join_server link_hello links live_send live_session membership order_barrier proposal_dedupe
    proposer raftdb read_feed read_generations read_index read_node replica replica_status
    replicator rocks send_marks spool_file statedb_compact statedb_flush)
list(JOIN separate_modules "|" separate_pattern)

foreach(target proto replication cluster services admin node presencectl)
    get_target_property(sources ${target} SOURCES)
    list(FILTER sources EXCLUDE REGEX "/(${separate_pattern})\\.c$")
    execute_process(COMMAND ${PYTHON} deploy/cmake/source_groups.py ${sources}
                    WORKING_DIRECTORY ${PROJECT_SOURCE_DIR} OUTPUT_VARIABLE groups
                    COMMAND_ERROR_IS_FATAL ANY)
    foreach(source group IN ZIP_LISTS sources groups)
        set_source_files_properties(${source} PROPERTIES UNITY_GROUP ${group})
    endforeach()
    set_target_properties(${target} PROPERTIES UNITY_BUILD ON UNITY_BUILD_MODE GROUP)
    target_compile_options(${target} PRIVATE -Wno-shadow) # it would compare different files
endforeach()
set_target_properties(protos PROPERTIES UNITY_BUILD ON UNITY_BUILD_BATCH_SIZE 16)
