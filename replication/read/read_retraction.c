/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_retraction.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "proto/archive/message_content.h"
#include "proto/archive/stored_payload.h"
#include "proto/auth/address.h"
#include "replication/read/read_address.h"
#include "replication/read/read_history.h"
#include "replication/state/statedb_scan.h"

/* Replaces the key with that of the first search from it on. */
static int retraction_first_key(const struct statedb_view *view, struct strbuf *key)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    struct statedb_scan *scan = NULL;
    struct span found, value;

    keyspace_cluster(&upper, KEYSPACE_GROUP, KEYSPACE_CLUSTER_RETRACTION);
    keyspace_after_prefix(&upper);
    const int rc = statedb_scan_open(view, KEYSPACE_CLUSTER, strbuf_span(key),
                                     strbuf_span(&upper), false, &scan);
    strbuf_clear(key);
    if (rc == 0 && statedb_scan_next(scan, &found, &value))
        strbuf_add(key, found);
    const int closed = statedb_scan_close(scan);
    return rc < 0 ? rc : closed < 0 ? closed : key->size > 0;
}

int read_retraction_next(const struct statedb_view *view, struct strbuf *key)
{
    if (key->size > 0) {
        strbuf_add_byte(key, '\0');
        const int rc = retraction_first_key(view, key);
        if (rc != 0)
            return rc;
    }
    keyspace_cluster(key, KEYSPACE_GROUP, KEYSPACE_CLUSTER_RETRACTION);
    return retraction_first_key(view, key);
}

/* An export has this time and this ID too. */
void read_retraction_tombstone_name(struct strbuf *name, const Store__MessageRow *m)
{
    strbuf_clear(name);
    strbuf_add_u64be(name, m->sent_us ? m->sent_us : m->stamp_us);
    strbuf_add_text(name, m->id);
}

void read_retraction_missing_name(struct strbuf *name, struct span from, struct span to,
                                  struct span id)
{
    strbuf_clear(name);
    strbuf_printf(name, "%.*s %.*s %.*s", SPAN_ARG(address_bare_of(from)),
                  SPAN_ARG(address_bare_of(to)), SPAN_ARG(id));
}

/* Whether a retraction between these addresses has named the message without finding it. */
static int retraction_has_missed(const struct statedb_view *view, const Store__MessageRow *m,
                                 uint64_t index, struct span from, struct span to)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const struct span body = span_of(m->body.data, m->body.len);
    struct message_content content = {0};
    int rc = 0;

    if (stored_payload_names_correction(body))
        message_content_read(body, &arena, &content);
    const struct span ids[] = {span_text(m->id), span_text(m->origin_id), content.corrects,
                               m->room ? decimal_text(&arena, index) : SPAN("")};
    for (size_t i = 0; rc == 0 && i < COUNT_OF(ids); i++) {
        if (ids[i].size == 0)
            continue;
        read_retraction_missing_name(&name, from, to, ids[i]);
        rc = read_history_is_deleted(view, KEYSPACE_DELETION_RETRACTED, strbuf_span(&name),
                                     m->stamp_us);
    }
    return rc;
}

int read_retraction_covers(const struct statedb_view *view, const Store__MessageRow *m,
                           uint64_t index)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf name = {0};
    struct span from = span_text(m->from), to = span_text(m->to);

    read_retraction_tombstone_name(&name, m);
    int rc = read_history_is_deleted(view, KEYSPACE_DELETION_RETRACTED, strbuf_span(&name), 0);
    if (rc == 0)
        rc = retraction_has_missed(view, m, index, from, to);
    if (rc != 0)
        return rc;
    rc = read_address_now(view, index, &arena, &from);
    if (rc >= 0)
        rc = read_address_now(view, index, &arena, &to);
    if (rc < 0 || (span_is(from, m->from) && span_is(to, m->to)))
        return MIN(rc, 0);
    return retraction_has_missed(view, m, index, from, to);
}
