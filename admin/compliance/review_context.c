/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/review_context.h"

#include <string.h>

#include "admin/compliance/compliance_message.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "proto/archive/index_terms.h"
#include "proto/archive/message_content.h"
#include "proto/archive/stored_payload.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_review.h"

enum {
    CONTEXT_SIDE_MAX = 10,     /* messages that are shown before, and after */
    CONTEXT_SEARCH_MAX = 2000, /* messages that are searched around a flag */
    CONTEXT_VERSIONS_MAX = 100,
};

/* For the versions. A lower limit would also count the rows that the index does not cover yet.
 */
static const uint32_t context_all_rows = UINT32_MAX - 1;

/* A walk over the conversation, away from a log index. */
struct context_walk {
    const struct review_context *of;
    struct span sender; /* its present bare address, as in the archive's rows */
    struct span id;     /* that is searched for */
    uint64_t *found;    /* CONTEXT_VERSIONS_MAX log indexes */
    recorded_message **shown;
    size_t count;
};

static struct span context_now(const struct review_context *c, const char *address)
{
    struct span now = address_bare_of(span_text(address));

    (void)read_address_now(c->view, c->row->message ? c->row->message : c->id, c->arena, &now);
    return now;
}

static bool context_is_message(const struct review_context *c)
{
    return strcmp(c->row->what, READ_REVIEW_MESSAGE) == 0;
}

/* Reads the first archive that has any of the conversation. */
static int context_walk(struct context_walk *w, struct read_archive_query query,
                        read_archive_fn each)
{
    const Store__ReviewRow *row = w->of->row;
    const struct span from = context_now(w->of, row->from), to = context_now(w->of, row->to);
    const bool is_private = row->room[0] && strcmp(row->room, row->to) != 0;
    bool is_complete = false;
    int rc = 0;

    w->sender = from;
    query.omits_notices = true;
    for (size_t i = 0; rc == 0 && w->count == 0 && i < row->n_owners; i++) {
        const struct span owner = is_private ? from : context_now(w->of, row->owners[i]);
        query.with = span_equal(owner, from) ? to : from;
        if (row->room[0] && !is_private)
            query.with = SPAN_NONE;
        rc = read_archive(w->of->view, owner, &query, each, w, &is_complete);
    }
    return rc;
}

static bool context_is_of_sender(const struct context_walk *w, const Store__MessageRow *m)
{
    return span_equal(address_bare_of(span_text(m->from)), w->sender);
}

static bool context_find_id(const struct read_archive_row *row, void *arg)
{
    struct context_walk *w = arg;

    if (context_is_of_sender(w, row->message) && span_is(w->id, row->message->id))
        w->found[w->count++] = row->index;
    return w->count == 0;
}

static struct span context_corrects(struct span payload, struct arena *arena)
{
    struct message_content content = {0};

    if (stored_payload_names_correction(payload))
        message_content_read(payload, arena, &content);
    return content.corrects;
}

static bool context_find_corrections(const struct read_archive_row *row, void *arg)
{
    struct context_walk *w = arg;

    if (context_is_of_sender(w, row->message) &&
        span_equal(w->id, context_corrects(read_archive_as_sent(row->message), w->of->arena)))
        w->found[w->count++] = row->index;
    return w->count < CONTEXT_VERSIONS_MAX - 2;
}

/* The log index of the message, or 0. One from another domain is stored just after its flag. */
static int context_find(const struct review_context *c, uint64_t *ret_index)
{
    struct context_walk w = {.of = c, .id = span_text(c->row->id), .found = ret_index};

    *ret_index = c->row->message;
    if (*ret_index || !context_is_message(c) || w.id.size == 0)
        return 0;
    const int rc =
        context_walk(&w, (struct read_archive_query){.after = c->id, .max = CONTEXT_SEARCH_MAX},
                     context_find_id);
    return rc < 0 ? rc
                  : context_walk(&w,
                                 (struct read_archive_query){.before = c->id,
                                                             .max = CONTEXT_SEARCH_MAX,
                                                             .is_backwards = true},
                                 context_find_id);
}

int review_context_archived(const struct review_context *c, struct span *ret_payload)
{
    READ_OWNED Store__MessageRow *m = NULL;
    uint64_t index = 0;
    int rc = context_find(c, &index);

    *ret_payload = SPAN("");
    for (size_t i = 0; rc == 0 && index && i < c->row->n_owners; i++)
        if (read_archive_shows(c->view, context_now(c, c->row->owners[i]), index))
            rc = read_message(c->view, index, &m);
    if (m && (!m->is_retracted || m->original.len > 0))
        *ret_payload = arena_copy(c->arena, read_archive_as_sent(m));
    return MIN(rc, 0);
}

static bool context_show(const struct read_archive_row *row, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf packed = {0};
    struct context_walk *w = arg;
    struct compliance_message message;
    struct arena *arena = w->of->arena;

    compliance_message_of_archive(row->index, row->message, arena, &message);
    compliance_message_add_content(&message, arena);
    message.m.stanza = UNCONST("");
    rpc_message_pack(&message.m.base, &packed); /* it borrows from the row */
    w->shown[w->count] = read_cursor_unpack_in(arena, strbuf_span(&packed),
                                               &admin__recorded_message__descriptor);
    w->count += w->shown[w->count] != NULL;
    return w->count < CONTEXT_SIDE_MAX;
}

int review_context_add(const struct review_context *c, Admin__Review *review)
{
    struct context_walk before = {
        .of = c, .shown = arena_zeroed(c->arena, CONTEXT_SIDE_MAX * sizeof(void *))};
    struct context_walk after = {
        .of = c, .shown = arena_zeroed(c->arena, CONTEXT_SIDE_MAX * sizeof(void *))};
    uint64_t index = 0;

    if (!context_is_message(c) && !c->row->reporter[0])
        return 0;
    int rc = context_find(c, &index);
    index = index ? index : c->id;
    if (rc == 0)
        rc = context_walk(&before,
                          (struct read_archive_query){
                              .before = index, .max = CONTEXT_SIDE_MAX, .is_backwards = true},
                          context_show);
    if (rc == 0)
        rc = context_walk(&after,
                          (struct read_archive_query){.after = index, .max = CONTEXT_SIDE_MAX},
                          context_show);
    review->before = arena_zeroed(c->arena, CONTEXT_SIDE_MAX * sizeof(void *));
    while (before.count > 0)
        review->before[review->n_before++] = before.shown[--before.count];
    review->after = after.shown;
    review->n_after = after.count;
    return rc;
}

int review_context_removal(const struct review_context *c, Store__ReviewRemoval *ret_removal)
{
    CLEANUP(index_terms_query_done) struct index_terms_query named = {0}, referring = {0};
    READ_OWNED Store__MessageRow *m = NULL;
    uint64_t *found = arena_zeroed(c->arena, CONTEXT_VERSIONS_MAX * sizeof(*found));
    uint64_t index = 0;

    int rc = context_find(c, &index);
    if (rc >= 0 && index)
        rc = read_message(c->view, index, &m);
    if (rc < 0)
        return rc;
    const struct span payload =
        m ? read_archive_as_sent(m) : span_of(c->row->body.data, c->row->body.len);
    const struct span corrects = context_corrects(payload, c->arena);
    struct context_walk original = {.of = c, .id = corrects, .found = found};

    rc = 0;
    index_terms_offer_named(&named, corrects);
    if (corrects.size > 0 && index)
        rc = context_walk(&original,
                          (struct read_archive_query){.before = index,
                                                      .narrow = &named,
                                                      .max = context_all_rows,
                                                      .is_backwards = true},
                          context_find_id);
    size_t count = original.count;
    if (index)
        found[count++] = index;
    struct context_walk later = {.of = c,
                                 .id = corrects.size ? corrects : span_text(c->row->id),
                                 .found = found + count};
    index_terms_offer_referred(&referring, later.id);
    if (rc == 0 && index && later.id.size > 0)
        rc = context_walk(&later,
                          (struct read_archive_query){
                              .after = found[0], .narrow = &referring, .max = context_all_rows},
                          context_find_corrections);
    store__review_removal__init(ret_removal);
    ret_removal->messages = found;
    ret_removal->n_messages = count + later.count;
    ret_removal->id = arena_text(c->arena, later.id);
    return rc;
}
