/* SPDX-License-Identifier: Apache-2.0 */
/* The named events of a test's store, as text. */
#pragma once

#include "replication/read/read_event.h"
#include "tests/support/store.h"

/* At most `max` events from a position, which it advances: "user.created alice@im.test; ". */
static inline const char *store_events(struct store *s, struct read_event_position *at,
                                       size_t max)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};

    READ_EACH (read_event_rows, it, store_view(s), *at, s->index, NULL) {
        *at = it.next;
        if (!it.name)
            continue;
        strbuf_printf(&out, "%s %s; ", it.name, it.user);
        if (--max == 0)
            break;
    }
    return out.size ? store_text(s, out.data) : "";
}
