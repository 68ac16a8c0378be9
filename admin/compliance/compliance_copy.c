/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/compliance_copy.h"

#include "proto/archive/message_content.h"
#include "proto/auth/address.h"
#include "replication/read/read_address.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_compliance.h"

enum {
    COPY_CLOCK_US = 2000000,    /* by which the times of two imported copies may differ */
    COPY_CANDIDATES_MAX = 1000, /* archived messages in that time */
    COPY_LOOK_BACK = 1 << 14,   /* log entries from a request to a peer's room to its answer */
};

struct copy_search {
    const Store__MessageRow *m;
    struct arena *arena;
    bool is_found;
};

/* Other servers add their own elements to each copy, so this compares the text. */
static bool copy_is_archived(const struct read_archive_row *row, void *arg)
{
    struct copy_search *s = arg;
    const Store__MessageRow *m = s->m, *other = row->message;
    struct message_content ours, theirs;

    if (strcmp(m->id, other->id) != 0 || !span_equal(address_bare_of(span_text(m->from)),
                                                     address_bare_of(span_text(other->from))))
        return true;
    message_content_read(span_of(m->body.data, m->body.len), s->arena, &ours);
    message_content_read(span_of(other->body.data, other->body.len), s->arena, &theirs);
    s->is_found = span_equal(ours.text, theirs.text) && (m->id[0] || ours.text.size > 0);
    return !s->is_found;
}

/* An import or a user's move stores a message again that the other party has already. */
static int copy_find_in_archive(const struct statedb_view *view, uint64_t position,
                                struct span owner, struct span other, struct copy_search *s)
{
    const uint64_t us = s->m->stamp_us;
    const struct read_archive_query query = {.with = owner,
                                             .start_us =
                                                 us > COPY_CLOCK_US ? us - COPY_CLOCK_US : 0,
                                             .end_us = us + COPY_CLOCK_US,
                                             .before = position,
                                             .max = COPY_CANDIDATES_MAX};
    bool is_complete = false;

    return read_archive(view, other, &query, copy_is_archived, s, &is_complete);
}

static bool copy_is_recorded(uint64_t position, const Store__ComplianceRow *row, void *arg)
{
    struct copy_search *s = arg;
    const Store__MessageRow *m = s->m;

    (void)position;
    s->is_found =
        strcmp(row->room, m->to) == 0 && strcmp(row->from, m->from) == 0 &&
        strcmp(row->id, m->id) == 0 &&
        span_equal(span_of(row->body.data, row->body.len), span_of(m->body.data, m->body.len));
    return !s->is_found;
}

/* A local user's message to a peer's room is recorded when it leaves, and archived when it
 * comes back. That usually takes a few entries, so the nearest are read first. */
static int copy_find_in_record(const struct statedb_view *view, uint64_t position,
                               struct copy_search *s)
{
    uint64_t last = position;
    int rc = 0;

    for (uint64_t distance = 16; rc >= 0 && !s->is_found && distance <= COPY_LOOK_BACK;
         distance *= 4) {
        const uint64_t after = position > distance ? position - distance : 0;
        if (after < last)
            rc = read_compliance_rows(view,
                                      (struct read_compliance_range){after, last, SIZE_MAX},
                                      copy_is_recorded, s);
        last = after;
    }
    return rc;
}

int compliance_copy_is_shown(const struct statedb_view *view, uint64_t position,
                             const Store__MessageRow *m, struct arena *arena)
{
    struct span parties[] = {address_bare_of(span_text(m->to)),
                             address_bare_of(span_text(m->from))};
    struct copy_search search = {.m = m, .arena = arena};
    size_t owner = 0;
    int rc = 0;

    for (size_t i = 0; rc >= 0 && i < 2; i++)
        rc = read_address_now(view, position, arena, &parties[i]);
    if (rc >= 0)
        rc = read_archive_has(view, parties[owner], position);
    if (rc == 0)
        rc = read_archive_has(view, parties[++owner], position);
    if (rc != 1)
        return rc;
    if (m->room && m->room->host_index && !m->is_past)
        rc = copy_find_in_record(view, position, &search);
    else if (m->is_past && !m->room && !span_equal(parties[0], parties[1]))
        rc = copy_find_in_archive(view, position, parties[owner], parties[1 - owner], &search);
    return rc < 0 ? rc : !search.is_found;
}
