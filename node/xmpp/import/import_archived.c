/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/import/import_archived.h"

#include "base/util/cleanup.h"
#include "node/xmpp/import/import_earlier.h"
#include "proto/archive/message_content.h"
#include "proto/auth/address.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"

enum { ARCHIVED_NEAR_MAX = 500 }; /* messages compared within IMPORT_EARLIER_CLOCKS_US */

struct archived_search {
    struct xep0227_import *in;
    const Store__MessagePut *put;
    const char *nick; /* empty unless it is a room's */
    bool is_live_only, is_retracted_only;
    uint64_t until_us;
    struct span sender_now; /* the sender's present address */
    size_t count;           /* of equal messages */
};

/* Each server adds elements of its own to a message, so the ID and the text also count. */
static bool archived_is_same(const struct archived_search *h, const Store__MessageRow *row)
{
    const Store__MessagePut *put = h->put;
    const struct span body = span_of(put->body.data, put->body.len);
    CLEANUP(arena_done) struct arena arena = {0};
    struct message_content ours, theirs;

    const struct span from = address_bare_of(span_text(row->from));
    if (strcmp(row->id, put->id) != 0 ||
        !(row->room ? strcmp(row->room->nick, h->nick) == 0
                    : span_equal(from, address_bare_of(span_text(put->from))) ||
                          span_equal(from, h->sender_now)))
        return false;
    if (span_equal(span_of(row->body.data, row->body.len), body) || row->is_retracted ||
        (row->room && row->room->is_retracted))
        return true;
    message_content_read(body, &arena, &ours);
    message_content_read(span_of(row->body.data, row->body.len), &arena, &theirs);
    return span_equal(ours.text, theirs.text);
}

static bool archived_count_row(const struct read_archive_row *row, void *arg)
{
    struct archived_search *h = arg;
    if (row->stamp_us > h->until_us)
        return false;
    h->count += (!h->is_retracted_only || row->message->is_retracted) &&
                archived_is_same(h, row->message);
    return true;
}

static bool archived_is_first_holder(const Store__AddressRow *row, size_t at,
                                     struct span address)
{
    for (size_t i = 0; i < at; i++)
        if (strcmp(row->renamed[i]->address, row->renamed[at]->address) == 0)
            return false;
    return !span_is(address, row->renamed[at]->address);
}

/* Sets h->count to the copies within a margin around the message's time. A conversation with an
 * earlier holder of `with` is found under that holder's present address. */
static int archived_count_copies(struct archived_search *h, struct span owner, struct span with,
                                 uint64_t margin_us)
{
    const uint64_t us = h->put->original_us;
    const bool is_received = span_equal(with, address_bare_of(span_text(h->put->from)));
    CLEANUP(arena_done) struct arena arena = {0};
    Store__AddressRow *holders = NULL;
    struct read_archive_query query = {.with = with,
                                       .start_us = us > margin_us ? us - margin_us : 0,
                                       .is_live_only = h->is_live_only,
                                       .shows_hidden = true,
                                       .max = margin_us ? ARCHIVED_NEAR_MAX : UINT32_MAX};
    bool is_complete = false;
    h->count = 0;
    h->until_us = us + margin_us;
    h->sender_now = address_bare_of(span_text(h->put->from));
    int rc = read_archive(h->in->view, owner, &query, archived_count_row, h, &is_complete);
    if (rc < 0 || span_is_none(with))
        return rc;
    rc = read_address(h->in->view, with, &arena, &holders);
    for (size_t i = 0; rc >= 0 && i < holders->n_renamed; i++) {
        if (!archived_is_first_holder(holders, i, with))
            continue;
        query.with = span_text(holders->renamed[i]->address);
        h->sender_now = is_received ? query.with : h->sender_now;
        rc = read_archive(h->in->view, owner, &query, archived_count_row, h, &is_complete);
    }
    return rc;
}

int import_archived_take(struct xep0227_import *in, const Store__MessagePut *put,
                         struct span owner, struct span with, bool is_live_only)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct archived_search search = {.in = in,
                                     .put = put,
                                     .nick =
                                         put->room[0] ? put->to + strlen(put->room) + 1 : "",
                                     .is_live_only = is_live_only},
                           *h = &search;

    strbuf_printf(&key, "%.*s %s %s %s ", SPAN_ARG(owner), put->from, put->to, put->id);
    strbuf_add_u64be(&key, put->original_us);
    strbuf_add_u64be(&key, hashmap_hash(span_of(put->body.data, put->body.len)));
    void **slot = import_output_slot(h->in, "copies", strbuf_span(&key));
    size_t *copies = *slot;
    if (!copies) {
        int rc = archived_count_copies(h, owner, with, 0);
        if (rc >= 0 && h->count == 0 && put->id[0])
            rc = archived_count_copies(h, owner, with, IMPORT_EARLIER_CLOCKS_US);
        if (rc < 0)
            return rc;
        *slot = copies = arena_zeroed(h->in->arena, sizeof(*copies));
        *copies = h->count;
    }
    if (*copies == 0)
        return 0;
    --*copies;
    return 1;
}

int import_archived_is_retracted(struct xep0227_import *in, const Store__MessagePut *put)
{
    const struct span from = address_bare_of(span_text(put->from));
    const struct span other =
        span_is(from, in->user) ? address_bare_of(span_text(put->to)) : from;
    struct archived_search search = {
        .in = in, .put = put, .nick = "", .is_retracted_only = true};

    const int rc = archived_count_copies(&search, other, span_text(in->user), 0);
    return rc < 0 ? rc : search.count > 0;
}
