/* SPDX-License-Identifier: Apache-2.0 */
/* Array length, minimum and maximum, and the removal of const. No macro here evaluates an
 * argument twice. */
#pragma once

#include <stdint.h>
/* libuv includes this header, whose MIN and MAX evaluate an argument twice. Including it first
 * keeps it from replacing ours. */
#include <sys/param.h>

#undef MIN
#undef MAX

/* The number of elements of an array. With a pointer, the compiler warns. */
#define COUNT_OF(array) (sizeof(array) / sizeof((array)[0]))

/* For fields and parameters that lack const although nothing writes through them, such as those
 * of protobuf-c. */
#define UNCONST(ptr) ((void *)(uintptr_t)(ptr))

/* clang-format off */
#define MACROS_DEFINE_ORDER(name, type)                                                        \
    static inline type macros_min_##name(type a, type b) { return a < b ? a : b; }             \
    static inline type macros_max_##name(type a, type b) { return a > b ? a : b; }
MACROS_DEFINE_ORDER(int, int)
MACROS_DEFINE_ORDER(uint, unsigned)
MACROS_DEFINE_ORDER(long, long)
MACROS_DEFINE_ORDER(ulong, unsigned long)
MACROS_DEFINE_ORDER(llong, long long)
MACROS_DEFINE_ORDER(ullong, unsigned long long)
MACROS_DEFINE_ORDER(double, double)

#define MACROS_ORDER(which, a, b)                                                              \
    _Generic((a) + (b),                                                                        \
        int: macros_##which##_int,                                                             \
        unsigned: macros_##which##_uint,                                                       \
        long: macros_##which##_long,                                                           \
        unsigned long: macros_##which##_ulong,                                                 \
        long long: macros_##which##_llong,                                                     \
        unsigned long long: macros_##which##_ullong,                                           \
        double: macros_##which##_double)(a, b)
/* clang-format on */

/* The smaller and the larger of two numbers, in their common type. -Wconversion reports an
 * argument whose sign may change. Neither is a constant expression. */
#define MIN(a, b) MACROS_ORDER(min, a, b)
#define MAX(a, b) MACROS_ORDER(max, a, b)
