/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/state_check.h"

#include "base/util/err.h"

void state_check_note(struct state_check *c, uint64_t index, uint64_t hash)
{
    if (index % STATE_CHECK_EVERY != 0)
        return;
    c->last = (struct state_check_note){.index = index, .hash = hash};
    c->notes[index / STATE_CHECK_EVERY % STATE_CHECK_KEPT] = c->last;
}

int state_check_compare(const struct state_check *c, uint64_t index, uint64_t hash)
{
    const struct state_check_note *mine =
        &c->notes[index / STATE_CHECK_EVERY % STATE_CHECK_KEPT];
    return mine->index == index && index > 0 && mine->hash != hash ? ERR_CORRUPT : 0;
}
