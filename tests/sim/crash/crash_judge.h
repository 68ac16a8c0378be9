/* SPDX-License-Identifier: Apache-2.0 */
/* The crash checker. For many moments of a run, it rebuilds each machine's disk as a power cut
 * might leave it, and starts our storage code on it. The storage must open, and hold all
 * acknowledged data and nothing that was not written. A second power cut follows during or soon
 * after that start. crash_disk.h defines what may be lost, and crash_ledger.h what must
 * survive. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct crash_judge {
    const char *dir;     /* scratch directory; must not exist */
    const uint64_t *ids; /* machine n has node ids[n - 1] */
    uint32_t machine_count;
    uint64_t seed;
    uint64_t states; /* total number of power cuts, spread over the journal */
};

/* Returns 0, or ERR_CORRUPT with a message in why. After a failure, the directory is kept for
 * inspection. */
int crash_judge_all(const struct crash_judge *judge, struct strbuf *why);
