/* SPDX-License-Identifier: Apache-2.0 */
/* Probes: registers, lists and counters for tests and benchmarks of the store. They have their
 * own column family and never touch user data. */
#pragma once

#include "presenced/store/v1/store.pb-c.h"

struct apply;

enum {
    APPLY_PROBE_ROWS_MAX = 100000, /* total over all probes */
    APPLY_PROBE_KEY_MAX = 128,     /* bytes of a key */
    APPLY_PROBE_VALUE_MAX = 4096,  /* bytes of a register's value */
    APPLY_PROBE_ITEM_MAX = 64,     /* bytes of a list value: a whole list fits in a message */
    APPLY_PROBE_LIST_MAX = 10000,  /* values per list */
};

void apply_probe_change(struct apply *a, const Store__ProbeChange *c);
