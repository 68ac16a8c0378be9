# SPDX-License-Identifier: Apache-2.0
# The simulator (tests/sim/README.md). It is an object library, so that its rocksdb_*()
# functions are part of each program and override those of librocksdb.
file(GLOB sim_sources CONFIGURE_DEPENDS tests/sim/sim_*.c)
set(life_sources ${sim_sources})
list(FILTER life_sources INCLUDE REGEX "/sim_(life|lives|node|fetch|history|mutant)")
list(REMOVE_ITEM sim_sources ${life_sources})
add_library(sim OBJECT ${sim_sources})
target_compile_options(sim PRIVATE ${our_warnings})
target_link_libraries(sim PUBLIC base)

function(add_sim_test name layer)
    add_executable(${name} ${ARGN})
    target_compile_options(${name} PRIVATE ${our_warnings})
    target_link_libraries(${name} PRIVATE sim ${layer} PkgConfig::CMOCKA)
    target_link_options(${name} PRIVATE LINKER:--as-needed) # no librocksdb at all
    string(REPLACE "sim_" "sim." test ${name})
    add_test(NAME ${test} COMMAND ${name})
    set_tests_properties(${test} PROPERTIES LABELS sim)
endfunction()

# Simulated clusters. Mutants change calls between files, which the linker redirects to
# sim_mutant*.c.
add_executable(sim_lives ${life_sources})
target_compile_options(sim_lives PRIVATE ${our_warnings})
target_link_libraries(sim_lives PRIVATE sim judges cluster)
target_link_options(sim_lives PRIVATE LINKER:--as-needed)
foreach(call applier_apply consensus_core_step consensus_durable consensus_is_caught_up
        consensus_is_settled consensus_member_set consensus_peer_received consensus_step
        membership_is_one_step membership_set proposer_resend raftdb_batch_commit
        raftdb_batch_put raftdb_batch_truncate raftdb_close raftdb_write_vote read_index_agreed
        read_index_pop replicator_new replicator_written rocksdb_write rocksdb_writebatch_put_cf
        proposal_dedupe_take statedb_flush_sync consensus_new read_generations)
    target_link_options(sim_lives PRIVATE LINKER:--wrap=${call})
endforeach()
add_test(NAME sim.lives COMMAND sim_lives --count 10 --twice)
set_tests_properties(sim.lives PROPERTIES LABELS sim)

# The simulated service. The program overrides the event loop's functions, so that node/im and
# the live mesh run without threads.
file(GLOB service_sources CONFIGURE_DEPENDS tests/sim/service/*.c)
add_executable(sim_services ${service_sources} tests/sim/sim_node.c tests/sim/sim_fetch.c
               tests/sim/sim_history.c)
target_compile_options(sim_services PRIVATE ${our_warnings})
target_link_libraries(sim_services PRIVATE sim node)
target_link_options(sim_services PRIVATE LINKER:--as-needed)
# A unity object also pulls in replica.c and links.c. The simulator's replacements come first, so
# the linker takes those. The other builds still report duplicate symbols.
if(PRESENCED_UNITY)
    target_link_options(sim_services PRIVATE LINKER:--allow-multiple-definition)
endif()
foreach(call applier_apply apply_message_delivered send_marks_add read_feed_wanted live_session_is_older
        takeover_since read_spool_body_hash
        live_send_all_sessions order_barrier_holds read_node_level read_node_has_level
        apply_dedupe_was_spooled early_delivery_is_stored early_delivery_stored
        spool_file_open spool_file_sync spool_file_read spool_file_reset)
    target_link_options(sim_services PRIVATE LINKER:--wrap=${call})
endforeach()
add_test(NAME sim.services COMMAND sim_services --count 10 --twice)
set_tests_properties(sim.services PROPERTIES LABELS sim)

# The same clusters over the real RocksDB, with simulated power cuts. The program overrides libc
# functions that the sanitizers also intercept, so it is built only on request.
file(GLOB crash_sources CONFIGURE_DEPENDS tests/sim/crash/*.c)
file(GLOB crash_life_sources CONFIGURE_DEPENDS tests/sim/sim_life*.c)
add_executable(sim_crash EXCLUDE_FROM_ALL ${crash_sources} ${crash_life_sources}
               tests/sim/sim_clock.c tests/sim/sim_fetch.c tests/sim/sim_history.c tests/sim/sim_net.c
               tests/sim/sim_node.c tests/sim/sim_program.c)
target_compile_options(sim_crash PRIVATE ${our_warnings})
target_link_libraries(sim_crash PRIVATE judges cluster)
foreach(call rocks_open rocks_close rocksdb_write)
    target_link_options(sim_crash PRIVATE LINKER:--wrap=${call})
endforeach()

# Tests of the simulator itself.
file(GLOB sim_tests CONFIGURE_DEPENDS tests/sim/test_sim_*.c)
foreach(test ${sim_tests})
    string(REGEX REPLACE ".*/test_(.*)\\.c$" "\\1" name ${test})
    add_sim_test(${name} base ${test})
endforeach()
target_compile_definitions(sim_rocksdb_real PRIVATE ROCKSDB_LIBRARY="${ROCKSDB_LINK_LIBRARIES}")

# The rest repeats the storage layer's unit tests over the database in memory (tests/run --all).
option(PRESENCED_SIM_STORE_TESTS "Build the store's unit tests over the simulated RocksDB" OFF)
if(NOT PRESENCED_SIM_STORE_TESTS)
    return()
endif()
set(storage_tests)
foreach(name apply_* read* statedb raftdb applier log_writer store_metrics replica)
    file(GLOB_RECURSE found CONFIGURE_DEPENDS tests/unit/replication/test_${name}.c)
    if(NOT found)
        message(FATAL_ERROR "tests/unit/replication has no test_${name}.c")
    endif()
    list(APPEND storage_tests ${found})
endforeach()
foreach(test ${storage_tests})
    string(REGEX REPLACE ".*/test_(.*)\\.c$" "\\1" name ${test})
    add_sim_test(sim_rocksdb_${name} replication ${test})
    target_compile_definitions(sim_rocksdb_${name} PRIVATE
                               GOLDEN_DIR="${PROJECT_SOURCE_DIR}/tests/unit/golden")
endforeach()

# Skips the cases that need the real RocksDB: those that damage its files (the only ones
# with a space in their names), and those that kill a process.
function(skip_sim_tests name pattern)
    target_sources(${name} PRIVATE tests/sim/skip_tests.c)
    target_compile_definitions(${name} PRIVATE SKIPPED_TESTS="${pattern}")
endfunction()
skip_sim_tests(sim_rocksdb_raftdb "* *")
skip_sim_tests(sim_rocksdb_replica "*_survives_kill")

# Checks that every RocksDB function in use is simulated. A missing one would come from
# librocksdb, and misread the simulator's structures as its own.
add_test(NAME sim.rocksdb_is_whole COMMAND
         sh -c "! nm -u '$<TARGET_FILE:sim_rocksdb_replica>' | grep rocksdb_")
set_tests_properties(sim.rocksdb_is_whole PROPERTIES LABELS sim)
