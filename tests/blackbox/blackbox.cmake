# SPDX-License-Identifier: Apache-2.0
# What sees the store from outside alone (docs/internals/replication.md): the judges of
# histories, which the simulator uses too, and clients that write histories of real clusters.
add_library(judges STATIC tests/blackbox/judge.c tests/blackbox/ledger.c
            tests/blackbox/cause.c)
target_compile_options(judges PRIVATE ${our_warnings})
target_link_libraries(judges PUBLIC base)
add_program(judge judges tests/blackbox/judge_main.c)
add_program(prober cluster tests/blackbox/prober_main.c tests/blackbox/prober.c
            tests/blackbox/probeline.c)
foreach(name judge ledger cause)
    add_executable(test_${name} tests/blackbox/test_${name}.c)
    target_compile_options(test_${name} PRIVATE ${our_warnings})
    target_link_libraries(test_${name} PRIVATE judges PkgConfig::CMOCKA)
    add_test(NAME unit.${name} COMMAND test_${name})
    set_tests_properties(unit.${name} PROPERTIES LABELS unit)
endforeach()
