/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_session_keys.h"

#include "replication/state/statedb_summary.h"

static void session_keys_prefix(struct strbuf *key)
{
    strbuf_add_u32be(key, KEYSPACE_GROUP);
}

static const struct statedb_summary_kind session_keys_all = {.cf = KEYSPACE_SESSIONS_OF,
                                                             .prefix = session_keys_prefix};
static const struct statedb_summary_kind session_keys_ended = {.cf = KEYSPACE_ENDED,
                                                               .prefix = session_keys_prefix};

int read_session_keys_each(const struct statedb_view *view,
                           int (*each)(struct span user, struct span id, void *arg), void *arg)
{
    int rc = 0;

    STATEDB_SUMMARY_EACH (it, view, &session_keys_all, SPAN(""), &rc) {
        const struct span user = statedb_summary_take_text(&it.key);
        rc = each(user, it.key, arg);
        if (rc < 0)
            break;
    }
    return rc;
}

int read_session_keys_count(const struct statedb_view *view, uint64_t *ret_count)
{
    uint64_t ended_count = 0;
    int rc = statedb_summary_count(view, &session_keys_all, ret_count);

    if (rc == 0)
        rc = statedb_summary_count(view, &session_keys_ended, &ended_count);
    *ret_count -= MIN(*ret_count, ended_count);
    return rc;
}
