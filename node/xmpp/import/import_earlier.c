/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_earlier.h"

#include "base/util/cleanup.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_address.h"
#include "replication/read/read_compliance.h"
#include "replication/read/read_expiry.h"
#include "replication/read/read_history.h"

enum { EARLIER_AHEAD_ROWS = 500 }; /* that one scan reads beyond what is needed */

struct earlier_message {
    struct earlier_message *next; /* with the same fingerprint */
    uint64_t time_us, ordinal;
    bool is_outbound;
    bool is_in[IMPORT_EARLIER_RECORD + 1];
};

struct earlier_window {
    struct xep0227_import *in;
    uint64_t end_us; /* the messages before it are loaded */
    uint64_t needed_us, last_us;
    size_t ahead;
};

/* A zeroed object that lasts for the call. */
static void *earlier_state(struct xep0227_import *in, const char *kind, struct span name,
                           size_t size)
{
    void **slot = import_output_slot(in, kind, name);
    return *slot = *slot ? *slot : arena_zeroed(in->arena, size);
}

uint64_t import_earlier_begin(struct xep0227_import *in, Store__MessagePut *put)
{
    const uint64_t key[] = {read_history_fingerprint(put), put->original_us};
    uint32_t *count = earlier_state(in, "equal", span_of(key, sizeof(key)), sizeof(*count));

    put->imported = RPC_MESSAGE_NEW(in->arena, store__imported);
    put->imported->ordinal = (*count)++;
    return key[0];
}

static bool earlier_found(uint64_t time_us, uint64_t fingerprint, uint64_t ordinal,
                          const Store__ImportedRow *row, void *arg)
{
    struct earlier_window *w = arg;

    if (time_us > w->needed_us && ++w->ahead > EARLIER_AHEAD_ROWS && time_us > w->last_us) {
        w->end_us = time_us;
        return false;
    }
    void **slot =
        import_output_slot(w->in, "earlier", span_of(&fingerprint, sizeof(fingerprint)));
    struct earlier_message *m = arena_zeroed(w->in->arena, sizeof(*m));
    *m = (struct earlier_message){*slot,
                                  time_us,
                                  ordinal,
                                  row->is_outbound,
                                  {row->sender > 0, row->recipient > 0, row->record > 0}};
    *slot = m;
    w->last_us = time_us;
    return true;
}

static int earlier_load(struct xep0227_import *in, uint64_t us)
{
    struct earlier_window *w = earlier_state(in, "window", SPAN(""), sizeof(*w));
    const uint64_t from_us = MAX(w->end_us, us - MIN(us, IMPORT_EARLIER_CLOCKS_US));

    if (us + IMPORT_EARLIER_CLOCKS_US < w->end_us)
        return 0;
    *w = (struct earlier_window){in, UINT64_MAX, .needed_us = us + IMPORT_EARLIER_CLOCKS_US};
    const int rc = read_history_imports(in->view, from_us, earlier_found, w);
    w->end_us = rc < 0 ? from_us : w->end_us;
    return rc;
}

/* People do say the same twice, so a row without an ID repeats only the other direction. */
static uint64_t earlier_margin_us(const Store__MessagePut *put, const struct earlier_message *m)
{
    if (m->is_outbound == put->imported->is_outbound)
        return put->id[0] ? READ_HISTORY_COPY_US : 0;
    return put->id[0] ? IMPORT_EARLIER_CLOCKS_US : READ_HISTORY_COPY_US;
}

int import_earlier_take(struct xep0227_import *in, const Store__MessagePut *put,
                        uint64_t fingerprint, enum import_earlier_place place)
{
    const uint64_t us = put->original_us;
    struct earlier_message *nearest = NULL;
    uint64_t nearest_us = UINT64_MAX;

    const int rc = earlier_load(in, us);
    struct earlier_message *m =
        *import_output_slot(in, "earlier", span_of(&fingerprint, sizeof(fingerprint)));
    for (; m; m = m->next) {
        const uint64_t apart_us = MAX(us, m->time_us) - MIN(us, m->time_us);
        if (apart_us == 0 && m->ordinal != put->imported->ordinal)
            continue; /* the applier tells these apart by their ordinals too */
        if (m->is_in[place] && apart_us <= MIN(nearest_us, earlier_margin_us(put, m))) {
            nearest = m;
            nearest_us = apart_us;
        }
    }
    if (nearest)
        nearest->is_in[place] = false;
    return rc < 0 ? rc : nearest != NULL;
}

struct earlier_live {
    const Store__MessagePut *put;
    uint64_t next_us; /* the record has no row between the last message's time and this */
    bool is_found;
};

static bool earlier_live_row(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    struct earlier_live *live = arg;
    const struct span from = span_text(row->from), wanted = span_text(live->put->from);
    /* A room's copy for an occupant comes from room/nick. */
    const bool is_copy = span_is(address_bare_of(wanted), row->room);

    (void)position;
    live->next_us = MIN(live->next_us, row->stamp_us);
    live->is_found = row->stamp_us == live->put->original_us && !row->is_imported &&
                     (span_equal(from, wanted) || is_copy);
    return !live->is_found && row->stamp_us == live->put->original_us;
}

int import_earlier_is_live(struct xep0227_import *in, const Store__MessagePut *put)
{
    struct earlier_live *live = earlier_state(in, "live", SPAN(""), sizeof(*live));
    struct read_compliance_range range = {.last = INT64_MAX, .max = SIZE_MAX};

    if (put->original_us < live->next_us)
        return 0;
    *live = (struct earlier_live){put, UINT64_MAX, false};
    int rc = read_compliance_find(in->view, put->original_us, &range.after);
    if (rc == 0)
        rc = read_compliance_rows(in->view, range, earlier_live_row, live);
    live->next_us = rc < 0 ? 0 : live->next_us;
    return rc < 0 ? rc : live->is_found;
}

int import_earlier_is_deleted(struct xep0227_import *in, struct span owner, struct span with,
                              uint64_t time_us, bool is_standard)
{
    CLEANUP(arena_done) struct arena arena = {0};
    int *has_any = earlier_state(in, "deleted", SPAN(""), sizeof(*has_any));      /* plus 1 */
    uint64_t *purged_us = earlier_state(in, "purged", owner, sizeof(*purged_us)); /* plus 1 */
    struct read_address_periods own;
    struct read_expiry_rule rule;

    if (*purged_us == 0 && read_expiry_rule(in->view, owner, &rule) == 0)
        *purged_us = 1 + rule.purged_us;
    if (time_us + 1 < *purged_us)
        return 1;
    if (*has_any == 0)
        *has_any = 1 + (read_history_has_deleted(in->view) != 0);
    if (*has_any == 1)
        return 0;
    int rc = MIN(read_address_own(in->view, owner, &arena, &own), 0);
    for (size_t i = 0; rc == 0 && i < own.count; i++)
        rc = read_history_is_deleted(in->view, KEYSPACE_DELETION_TRIMMED, own.list[i].address,
                                     time_us);
    if (rc == 0 && is_standard)
        rc = read_history_is_deleted(in->view, KEYSPACE_DELETION_TRIMMED, SPAN(""), time_us);
    if (rc == 0 && !span_is_none(with))
        rc = read_history_is_deleted(in->view, KEYSPACE_DELETION_ERASED, owner, time_us);
    if (rc == 0 && !span_is_none(with))
        rc = read_history_is_deleted(in->view, KEYSPACE_DELETION_ERASED, with, time_us);
    return rc;
}
