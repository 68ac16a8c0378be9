/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_mam.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "node/im/core/im.h"
#include "node/im/core/packet.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_render.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/im/mam_query.h"
#include "replication/read/read_archive.h"
#include "replication/replica.h"

/* A query in progress. */
struct archive_request {
    struct xmpp_iq *iq;
    struct mam_query query;
    struct read_archive_query bounds; /* from the form: the whole result set */
    uint64_t after, before;           /* RSM page bounds; 0: none */
    uint32_t max;
    struct packet *rows[IQ_MAM_PAGE_MAX]; /* owned references */
    size_t row_count;
    size_t byte_count;
    bool is_complete;
    enum stanza_error_condition condition; /* the error, if the query is refused */
    bool is_of_room;
    struct span secret; /* the room's, for occupant ids */
};

static void archive_request_done(struct archive_request *r)
{
    for (size_t i = 0; i < r->row_count; i++)
        packet_unref(r->rows[i]);
}

/* The archive's owner: the user or a room. */
static struct span archive_owner(const struct archive_request *r)
{
    return address_bare(&r->iq->to);
}

static int archive_refuse(struct archive_request *r, enum stanza_error_condition condition)
{
    r->condition = condition;
    return ERR_PROTOCOL;
}

static void archive_find_room(struct archive_request *r)
{
    Store__RoomRow *own = NULL;

    r->is_of_room = rooms_is(im_worker_im(r->iq->worker), archive_owner(r));
    if (!r->is_of_room)
        return;
    const Store__RoomRow *row = rooms_row(r->iq->worker, archive_owner(r), &own);
    r->secret =
        row ? arena_copy(r->iq->arena, span_of(row->secret.data, row->secret.len)) : SPAN_NONE;
    if (own)
        store__room_row__free_unpacked(own, NULL);
}

/* ---- Parsing the query ------------------------------------------------------------------- */

/* Converts a message id to its log index. Refuses ids that are not in this archive. */
static int archive_index_of(struct archive_request *r, struct span id, uint64_t *ret_index)
{
    uint64_t index = 0;

    if (decimal_u64(id, &index) < 0 || index == 0)
        return archive_refuse(r, STANZA_ERROR_ITEM_NOT_FOUND);
    if (index > replica_applied(im_replica(im_worker_im(r->iq->worker))))
        return archive_refuse(r, STANZA_ERROR_RESOURCE_CONSTRAINT);
    const int rc = read_archive_has(xmpp_iq_view(r->iq), archive_owner(r), index);
    if (rc < 0)
        return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    if (rc == 0)
        return archive_refuse(r, STANZA_ERROR_ITEM_NOT_FOUND);
    *ret_index = index;
    return 0;
}

/* The same for an optional id: an absent or empty one gives 0 (no bound). */
static int archive_bound_of(struct archive_request *r, struct span id, uint64_t *ret_index)
{
    *ret_index = 0;
    return id.size ? archive_index_of(r, id, ret_index) : 0;
}

static int archive_read_request(struct archive_request *r, const struct xml_node *payload)
{
    struct mam_query *q = &r->query;

    if (mam_query_parse(payload, r->iq->arena, q, &r->condition) < 0)
        return ERR_PROTOCOL;
    /* Paging by index is not supported (XEP-0059, 2.4). Neither is `with` in a room's archive,
     * where all messages are with the room. */
    if (q->page.has_index || (r->is_of_room && q->has_with))
        return archive_refuse(r, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
    r->max = q->page.has_max ? q->page.max : IQ_MAM_PAGE;
    if (r->max > IQ_MAM_PAGE_MAX)
        r->max = IQ_MAM_PAGE_MAX;
    r->bounds = (struct read_archive_query){
        .with = q->has_with ? address_full(&q->with) : SPAN_NONE,
        .start_us = q->has_start ? q->start_us : 0,
        .end_us = !q->has_end ? 0
                  : q->end_us ? q->end_us
                              : 1, /* 0 would mean no bound */
        .is_backwards = !span_is_none(q->page.before),
    };
    int rc = archive_bound_of(r, q->after_id, &r->bounds.after);
    if (rc == 0)
        rc = archive_bound_of(r, q->before_id, &r->bounds.before);
    if (rc == 0)
        rc = archive_bound_of(r, q->page.after, &r->after);
    if (rc == 0)
        rc = archive_bound_of(r, q->page.before, &r->before);
    return rc;
}

/* ---- Reading the archive ----------------------------------------------------------------- */

static bool archive_take(const struct read_archive_row *row, void *arg)
{
    struct archive_request *r = arg;
    const size_t size = row->message->body.len;

    if (r->row_count > 0 && size > IQ_MAM_PAGE_BYTES - r->byte_count)
        return false;
    r->byte_count += size < IQ_MAM_PAGE_BYTES ? size : IQ_MAM_PAGE_BYTES;
    r->rows[r->row_count++] = packet_of_row(row->message, row->index);
    return true;
}

/* The intersection of the form's bounds and the page's. */
static struct read_archive_query archive_page_bounds(const struct archive_request *r)
{
    struct read_archive_query page = r->bounds;

    if (r->after > page.after)
        page.after = r->after;
    if (r->before && (page.before == 0 || r->before < page.before))
        page.before = r->before;
    page.max = r->max;
    return page;
}

static int archive_order(const void *a, const void *b)
{
    const struct packet *const *x = a;
    const struct packet *const *y = b;
    return ((*x)->index > (*y)->index) - ((*x)->index < (*y)->index);
}

static int archive_find_page(struct archive_request *r)
{
    const struct read_archive_query page = archive_page_bounds(r);

    if (read_archive(xmpp_iq_view(r->iq), archive_owner(r), &page, archive_take, r,
                     &r->is_complete) < 0)
        return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    qsort((void *)r->rows, r->row_count, sizeof(void *), archive_order);
    return 0;
}

static int archive_number_order(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static void archive_keep_one(const struct archive_request *r, struct read_archive_query *bounds,
                             uint64_t index)
{
    *bounds = archive_page_bounds(r);
    if (bounds->after < index - 1)
        bounds->after = index - 1;
    if (bounds->before == 0 || bounds->before > index + 1)
        bounds->before = index + 1;
    bounds->max = 1;
}

/* Reads the messages requested by id, if they are within all other bounds. */
static int archive_find_ids(struct archive_request *r)
{
    uint64_t indexes[MAM_QUERY_IDS_MAX];
    const size_t count = r->query.id_count;
    const bool is_backwards = r->bounds.is_backwards;

    for (size_t i = 0; i < count; i++)
        if (archive_index_of(r, r->query.ids[i], &indexes[i]) < 0)
            return ERR_PROTOCOL;
    qsort(indexes, count, sizeof(indexes[0]), archive_number_order);
    r->is_complete = true;
    for (size_t i = 0; i < count && r->is_complete; i++) {
        const size_t at = is_backwards ? count - 1 - i : i;
        struct read_archive_query one;
        bool has_room = true;
        if (i > 0 && indexes[at] == indexes[is_backwards ? at + 1 : at - 1])
            continue; /* duplicate id */
        archive_keep_one(r, &one, indexes[at]);
        if (r->row_count == r->max)
            one.max = 0; /* the page is full: only test for more */
        if (read_archive(xmpp_iq_view(r->iq), archive_owner(r), &one, archive_take, r,
                         &has_room) < 0)
            return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        r->is_complete = has_room;
    }
    qsort((void *)r->rows, r->row_count, sizeof(void *), archive_order);
    return 0;
}

/* ---- Response ---------------------------------------------------------------------------- */

static void archive_write_row(const struct archive_request *r, const struct packet *p)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct span owner = archive_owner(r);
    struct xml_node *message = stanza_new(
        &arena, STANZA_MESSAGE, STANZA_NORMAL, owner,
        r->iq->xmpp ? session_info_address(r->iq->xmpp->session) : r->iq->stanza->from,
        SPAN_NONE);
    struct xml_node *stored = span_is_none(p->room) ? xmpp_render_stored(&arena, p, owner)
                                                    : muc_render_stored(&arena, p, r->secret);

    xml_node_add(message, mam_query_result(&arena, &r->query, decimal_text(&arena, p->index),
                                           p->stamp_us, stored));
    xmpp_iq_write(r->iq, message);
}

/* Counts the whole result set. The count is omitted if counting would take too long. */
static int archive_count(struct archive_request *r, struct rsm_page *page)
{
    const uint64_t most = r->max ? IQ_MAM_COUNT_MAX : IQ_MAM_COUNT_ASKED_MAX;

    if (r->query.id_count)
        return 0;
    if (read_archive_count(xmpp_iq_view(r->iq), archive_owner(r), &r->bounds, most,
                           &page->count) < 0)
        return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    page->has_count = r->max == 0 || page->count < most;
    return 0;
}

static int archive_answer(struct archive_request *r)
{
    struct arena *arena = r->iq->arena;
    struct rsm_page page = {.first = SPAN_NONE, .last = SPAN_NONE};

    if (archive_count(r, &page) < 0)
        return ERR_PROTOCOL;
    /* XEP-0313, 4.2: flip-page reverses the sending order, but not the page's first and
     * last. */
    for (size_t i = 0; i < r->row_count; i++)
        archive_write_row(r, r->rows[r->query.is_flipped ? r->row_count - 1 - i : i]);
    if (r->row_count > 0) {
        page.first = decimal_text(arena, r->rows[0]->index);
        page.last = decimal_text(arena, r->rows[r->row_count - 1]->index);
    }
    if (r->max > 0 && !r->query.has_with && r->query.id_count == 0 && !r->is_of_room)
        session_archive_queried(r->iq->xmpp->session);
    xmpp_iq_result(r->iq, mam_query_fin(arena, r->is_complete, &page));
    return 0;
}

void iq_mam_query(struct xmpp_iq *iq, const struct xml_node *payload)
{
    if (iq->stanza->type == STANZA_GET) {
        xmpp_iq_result(iq, mam_query_form(iq->arena));
        return;
    }
    struct archive_request *r = arena_zeroed(iq->arena, sizeof(*r));
    r->iq = iq;
    archive_find_room(r);
    int rc = archive_read_request(r, payload);
    if (rc == 0)
        rc = r->query.id_count ? archive_find_ids(r) : archive_find_page(r);
    if (rc == 0)
        rc = archive_answer(r);
    if (rc < 0)
        xmpp_iq_fail(iq, r->condition);
    archive_request_done(r);
}

/* ---- Metadata ---------------------------------------------------------------------------- */

struct archive_end {
    uint64_t index, stamp_us; /* index 0: none */
};

static bool archive_note_end(const struct read_archive_row *row, void *arg)
{
    *(struct archive_end *)arg = (struct archive_end){row->index, row->stamp_us};
    return true;
}

/* `<metadata/>` of an archive, or NULL when it cannot be read. */
static struct xml_node *archive_metadata(const struct statedb_view *view, struct span owner,
                                         struct arena *arena)
{
    struct read_archive_query query = {.with = SPAN_NONE, .max = 1};
    struct archive_end first = {0}, last = {0};
    bool is_complete = false;

    int rc = read_archive(view, owner, &query, archive_note_end, &first, &is_complete);
    query.is_backwards = true;
    if (rc == 0)
        rc = read_archive(view, owner, &query, archive_note_end, &last, &is_complete);
    if (rc < 0)
        return NULL;
    struct span first_id = SPAN_NONE, last_id = SPAN_NONE;
    if (first.index && last.index) {
        first_id = decimal_text(arena, first.index);
        last_id = decimal_text(arena, last.index);
    }
    return mam_query_metadata(arena, first_id, first.stamp_us, last_id, last.stamp_us);
}

void iq_mam_metadata(struct xmpp_iq *iq, const struct xml_node *payload)
{
    (void)payload;
    if (iq->stanza->type != STANZA_GET) {
        xmpp_iq_fail(iq, STANZA_ERROR_BAD_REQUEST);
        return;
    }
    struct xml_node *metadata =
        archive_metadata(xmpp_iq_view(iq), address_bare(&iq->to), iq->arena);
    if (metadata)
        xmpp_iq_result(iq, metadata);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
}

void iq_mam_describe(const struct xmpp_session *f, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_node *metadata =
        archive_metadata(im_view(f->im), span_text(f->user), &arena);
    if (metadata)
        xml_writer_node(out, metadata, SPAN(""));
}
