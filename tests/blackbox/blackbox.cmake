# SPDX-License-Identifier: Apache-2.0
# Black-box tests of the store (docs/internals/replication.md): checkers of
# histories, which the simulator uses too, and clients that write histories of real clusters.
add_library(judges STATIC tests/blackbox/judge.c tests/blackbox/ledger.c
            tests/blackbox/cause.c)
target_compile_options(judges PRIVATE ${our_warnings})
target_link_libraries(judges PUBLIC base)
add_program(judge judges tests/blackbox/judge_main.c)
add_program(prober cluster tests/blackbox/prober_main.c tests/blackbox/prober.c
            tests/blackbox/probeline.c)
foreach(name judge ledger cause)
    add_unit_test(${name} tests/blackbox/test_${name}.c judges)
endforeach()
