/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/statecheck.h"

#include "base/util/err.h"

void statecheck_note(struct statecheck *c, uint64_t index, uint64_t hash)
{
    if (index % STATECHECK_EVERY != 0)
        return;
    c->last = (struct statecheck_note){.index = index, .hash = hash};
    c->notes[index / STATECHECK_EVERY % STATECHECK_KEPT] = c->last;
}

int statecheck_compare(const struct statecheck *c, uint64_t index, uint64_t hash)
{
    const struct statecheck_note *mine = &c->notes[index / STATECHECK_EVERY % STATECHECK_KEPT];
    return mine->index == index && index > 0 && mine->hash != hash ? ERR_CORRUPT : 0;
}
