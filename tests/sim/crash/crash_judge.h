/* SPDX-License-Identifier: Apache-2.0 */
/* Judge: looks at every machine's disk as a power cut may leave it at many moments of a life,
 * and starts our storage code on each: it must open, with all that was promised and nothing
 * else. Then comes another power cut, while the machine starts or soon after. crash_disk.h says
 * what may be lost, crash_ledger.h what was promised. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct crash_judge {
    const char *dir;     /* not there; for one disk at a time */
    const uint64_t *ids; /* of the nodes, by machine from 1 on */
    uint32_t machine_count;
    uint64_t seed;
    uint64_t states; /* power cuts, of all machines; they are spread over the journal */
};

/* Returns 0; or ERR_CORRUPT and a sentence in why, and the directory is left as it was judged.
 */
int crash_judge_all(const struct crash_judge *judge, struct strbuf *why);
