/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/iq_mam.h"

#include <stdlib.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/mam_search.h"
#include "node/xmpp/iq/room_mention.h"
#include "proto/xml/xml_writer.h"
#include "proto/xmpp/im/mam_query.h"
#include "replication/read/read_archive.h"
#include "replication/read/read_archive_id.h"
#include "replication/read/read_room.h"
#include "replication/read/read_wall_room.h"
#include "replication/replica.h"

/* A query in progress. */
struct archive_request {
    struct xmpp_iq *iq;
    struct mam_query query;
    struct read_archive_query bounds;           /* from the form: the whole result set */
    struct read_archive_position after, before; /* of the form and the page; index 0: none */
    struct mam_present present;
    uint32_t max;
    struct mam_page page;
    enum stanza_error_condition condition; /* the error, if the query is refused */
    bool is_of_room;
};

/* The archive's owner: the user or a room. */
static struct span archive_owner(const struct archive_request *r)
{
    return address_bare(&r->iq->to);
}

/* The messages that the walls let the requester read in a room. */
static struct read_archive_query archive_readable(const struct xmpp_iq *iq)
{
    const struct read_wall_access access =
        read_wall_room_access(xmpp_iq_view(iq), address_bare(&iq->to), iq->requester);

    return (struct read_archive_query){.with = SPAN_NONE,
                                       .start_us = access.admitted_us,
                                       .end_us = access.excluded_us > 1 ? access.excluded_us - 1
                                                                        : access.excluded_us};
}

static int archive_refuse(struct archive_request *r, enum stanza_error_condition condition)
{
    r->condition = condition;
    return ERR_PROTOCOL;
}

static void archive_find_room(struct archive_request *r)
{
    READ_OWNED Store__RoomRow *row = NULL;

    r->is_of_room = rooms_is(im_worker_im(r->iq->worker), archive_owner(r));
    if (!r->is_of_room)
        return;
    /* The worker's cached row may be older than a change that another client has seen. */
    (void)read_room(xmpp_iq_view(r->iq), archive_owner(r), &row);
    r->page.shows_addresses =
        row && row->config && row->config->is_open && !xmpp_iq_is_of_guest(r->iq);
    r->page.secret =
        row ? arena_copy(r->iq->arena, span_of(row->secret.data, row->secret.len)) : SPAN_NONE;
}

/* ---- Parsing the query ------------------------------------------------------------------- */

/* Converts a message id to its position. Refuses ids that are not in this archive. */
static int archive_position_of(struct archive_request *r, struct span id,
                               struct read_archive_position *ret_position)
{
    const uint64_t index = read_archive_id_index(id, r->page.tag);

    if (index == 0)
        return archive_refuse(r, STANZA_ERROR_ITEM_NOT_FOUND);
    if (index > replica_applied(im_replica(im_worker_im(r->iq->worker))))
        return archive_refuse(r, STANZA_ERROR_RESOURCE_CONSTRAINT);
    const int rc =
        read_archive_find_shown(xmpp_iq_view(r->iq), archive_owner(r), index, ret_position);
    if (rc < 0)
        return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    if (rc == 0)
        return archive_refuse(r, STANZA_ERROR_ITEM_NOT_FOUND);
    return 0;
}

/* Narrows r->after or r->before to an optional id. */
static int archive_narrow(struct archive_request *r, struct span id, bool is_after)
{
    struct read_archive_position *bound = is_after ? &r->after : &r->before, at = {0};

    if (id.size == 0)
        return 0;
    const int rc = archive_position_of(r, id, &at);
    if (rc == 0 && (bound->index == 0 || read_archive_precedes(*bound, at) == is_after))
        *bound = at;
    return rc;
}

/* The form's bounds within r->after and r->before. */
static struct read_archive_query archive_page_bounds(const struct archive_request *r)
{
    struct read_archive_query page = r->bounds;

    page.after = r->after.index;
    page.after_us = r->after.placed_us;
    page.before = r->before.index;
    page.before_us = r->before.placed_us;
    page.max = r->max;
    return page;
}

static bool archive_is_search(const struct mam_query *q)
{
    return q->has_from || q->words.size > 0 || q->is_mentions_only || q->has_file ||
           q->is_corrections_only || (q->is_present && q->scan_max);
}

static enum mam_present_page archive_page_kind(const struct mam_query *q)
{
    if (q->words.size > 0 || q->is_mentions_only || q->is_corrections_only)
        return MAM_PRESENT_NEWEST;
    if (archive_is_search(q))
        return MAM_PRESENT_ORIGINAL;
    if (q->id_count)
        return MAM_PRESENT_CHOSEN;
    return q->has_end || q->before_id.size || q->page.before.size ? MAM_PRESENT_RANGE
                                                                  : MAM_PRESENT_OPEN_RANGE;
}

static int archive_read_request(struct archive_request *r, const struct xml_node *payload)
{
    struct mam_query *q = &r->query;

    if (mam_query_parse(payload, r->iq->arena, q, &r->condition) < 0)
        return ERR_PROTOCOL;
    if (r->is_of_room && q->has_with) { /* in a room, it names the sender */
        q->from = q->has_from ? q->from : q->with;
        q->has_from = true;
        q->has_with = false;
    }
    /* Paging by index is not supported (XEP-0059, 2.4). */
    if (q->page.has_index || (q->id_count && archive_is_search(q)))
        return archive_refuse(r, STANZA_ERROR_FEATURE_NOT_IMPLEMENTED);
    if (q->nick.size) {
        const struct statedb_view *view = xmpp_iq_view(r->iq);
        r->page.mentioned = (struct room_mention){
            .view = view,
            .room = archive_owner(r),
            .user = r->iq->requester,
            .nick = q->nick,
            .name = room_mention_name(view, r->iq->requester, r->iq->arena)};
    }
    r->page.query_id = q->query_id;
    r->page.is_flipped = q->is_flipped;
    r->max = q->page.has_max ? q->page.max : MAM_PAGE_DEFAULT;
    if (r->max > MAM_PAGE_MAX)
        r->max = MAM_PAGE_MAX;
    r->bounds = (struct read_archive_query){
        .with = q->has_with ? address_full(&q->with) : SPAN_NONE,
        .start_us = q->has_start ? q->start_us : 0,
        .end_us = !q->has_end ? 0
                  : q->end_us ? q->end_us
                              : 1, /* 0 would mean no bound */
        .is_backwards = !span_is_none(q->page.before),
        .omits_notices = !q->is_present || archive_is_search(q),
    };
    const struct read_archive_query readable =
        r->is_of_room ? archive_readable(r->iq) : (struct read_archive_query){0};
    const uint64_t end_us = readable.end_us;
    r->bounds.start_us = MAX(r->bounds.start_us, readable.start_us);
    if (end_us && (!r->bounds.end_us || r->bounds.end_us > end_us))
        r->bounds.end_us = end_us;
    r->bounds.has_bare_tombstones = end_us != 0; /* a retraction may follow the wall */
    r->present = (struct mam_present){.page = archive_page_kind(q),
                                      .readable = {.with = r->bounds.with,
                                                   .start_us = readable.start_us,
                                                   .end_us = end_us,
                                                   .has_bare_tombstones = end_us != 0},
                                      .is_of_room = r->is_of_room,
                                      .adds_related = q->is_present};
    r->page.is_backwards = r->bounds.is_backwards;
    if (archive_narrow(r, q->after_id, true) < 0 || archive_narrow(r, q->before_id, false) < 0)
        return ERR_PROTOCOL;
    r->bounds = archive_page_bounds(r);
    const int rc = archive_narrow(r, q->page.after, true);
    return rc < 0 ? rc : archive_narrow(r, q->page.before, false);
}

/* ---- Reading the archive ----------------------------------------------------------------- */

static int archive_find_page(struct archive_request *r)
{
    const struct read_archive_query page = archive_page_bounds(r);

    if (read_archive(xmpp_iq_view(r->iq), archive_owner(r), &page, mam_page_take, &r->page,
                     &r->page.is_complete) < 0)
        return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    return 0;
}

static int archive_position_order(const void *a, const void *b)
{
    const struct read_archive_position *x = a, *y = b;
    return read_archive_precedes(*y, *x) - read_archive_precedes(*x, *y);
}

/* Narrows the bounds to one message. Returns false if it is outside of them. */
static bool archive_keep_one(const struct archive_request *r, struct read_archive_query *bounds,
                             struct read_archive_position at)
{
    *bounds = r->bounds;
    mam_page_bound_to(bounds, at);
    return (r->after.index == 0 || read_archive_precedes(r->after, at)) &&
           (r->before.index == 0 || read_archive_precedes(at, r->before));
}

/* Reads the messages requested by id, if they are within all other bounds. */
static int archive_find_ids(struct archive_request *r)
{
    struct read_archive_position found[MAM_QUERY_IDS_MAX];
    const size_t count = r->query.id_count;
    const bool is_backwards = r->bounds.is_backwards;

    for (size_t i = 0; i < count; i++)
        if (archive_position_of(r, r->query.ids[i], &found[i]) < 0)
            return ERR_PROTOCOL;
    qsort(found, count, sizeof(found[0]), archive_position_order);
    r->page.is_complete = true;
    for (size_t i = 0; i < count && r->page.is_complete; i++) {
        const size_t at = is_backwards ? count - 1 - i : i;
        struct read_archive_query one;
        bool has_room = true;
        if (i > 0 && found[at].index == found[is_backwards ? at + 1 : at - 1].index)
            continue; /* duplicate id */
        if (!archive_keep_one(r, &one, found[at]))
            continue;
        if (r->page.row_count == r->max)
            one.max = 0; /* the page is full: only test for more */
        if (read_archive(xmpp_iq_view(r->iq), archive_owner(r), &one, mam_page_take, &r->page,
                         &has_room) < 0)
            return archive_refuse(r, STANZA_ERROR_INTERNAL_SERVER_ERROR);
        r->page.is_complete = has_room;
    }
    return 0;
}

/* ---- Response ---------------------------------------------------------------------------- */

/* Counts the whole result set. The count is omitted if counting would take too long. */
static int archive_count(struct archive_request *r, struct rsm_page *page)
{
    const uint64_t most = r->max ? IQ_MAM_COUNT_MAX : IQ_MAM_COUNT_ASKED_MAX;

    if (r->query.id_count || (r->query.is_present && r->max > 0))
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
    const bool is_catching_up =
        r->max > 0 && !r->query.has_with && r->query.id_count == 0 && !r->is_of_room;

    if (r->query.is_present && mam_present_is_needed(&r->present, &r->page)) {
        if (is_catching_up)
            session_archive_queried(r->iq->xmpp->session);
        mam_search_related(r->iq, &r->page, &r->present);
        return 0;
    }
    struct rsm_page page = mam_page_finish(&r->page, arena);
    if (archive_count(r, &page) < 0)
        return ERR_PROTOCOL;
    for (size_t i = 0; i < r->page.row_count; i++) {
        CLEANUP(arena_done) struct arena scratch = {0};
        xmpp_iq_write(r->iq, mam_page_stanza(&r->page, i, &scratch));
    }
    if (is_catching_up)
        session_archive_queried(r->iq->xmpp->session);
    struct xml_node *fin = mam_query_fin(arena, r->page.is_complete, &page);
    if (r->query.is_present)
        xml_node_add_new(arena, fin, "present", MAM_QUERY_EXTENSION);
    xmpp_iq_result(r->iq, fin);
    return 0;
}

/* Answers a query with words or a sender, unless it is refused. */
static int archive_search(struct archive_request *r)
{
    const struct mam_query *q = &r->query;
    struct read_archive_query bounds = archive_page_bounds(r);
    struct mam_search_filter filter = {.words = q->words,
                                       .is_mentions_only = q->is_mentions_only,
                                       .has_file = q->has_file,
                                       .is_corrections_only = q->is_corrections_only,
                                       .scan_max = q->scan_max};
    const struct span sender = q->has_from ? address_bare(&q->from) : SPAN_NONE;
    const bool is_owner = q->has_from && span_equal(sender, archive_owner(r));

    if (r->is_of_room && is_owner)
        filter.nick = q->from.resource;
    else
        filter.sender = sender;
    /* The results would reveal that user's nickname. */
    if (r->is_of_room && filter.sender.size && !r->page.shows_addresses &&
        !span_equal(sender, r->iq->requester))
        return archive_refuse(r, STANZA_ERROR_FORBIDDEN);
    if (!r->is_of_room && q->has_from && !is_owner && !q->has_with)
        bounds.with = sender;
    mam_search_start(r->iq, &r->page, &r->present, &bounds, &filter);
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
    r->page.owner = archive_owner(r);
    r->page.tag = read_archive_id_tag(xmpp_iq_view(iq), r->page.owner);
    r->page.requester = iq->xmpp ? session_info_address(iq->xmpp->session) : iq->stanza->from;
    archive_find_room(r);
    int rc = archive_read_request(r, payload);
    const bool is_search = archive_is_search(&r->query);
    if (rc == 0 && !is_search)
        rc = r->query.id_count ? archive_find_ids(r) : archive_find_page(r);
    if (rc == 0)
        rc = is_search ? archive_search(r) : archive_answer(r);
    if (rc < 0)
        xmpp_iq_fail(iq, r->condition);
    mam_page_done(&r->page);
}

/* ---- Metadata ---------------------------------------------------------------------------- */

struct archive_end {
    uint64_t index, stamp_us; /* index 0: none */
};

static bool archive_note_end(const struct read_archive_row *row, void *arg)
{
    const uint64_t sent_us = row->message->sent_us;
    *(struct archive_end *)arg =
        (struct archive_end){row->index, sent_us ? sent_us : row->stamp_us};
    return true;
}

/* `<metadata/>` of an archive, or NULL when it cannot be read. */
static struct xml_node *archive_metadata(const struct statedb_view *view, struct span owner,
                                         struct read_archive_query query, struct arena *arena)
{
    struct archive_end first = {0}, last = {0};
    bool is_complete = false;

    query.max = 1;
    query.omits_notices = true;
    int rc = read_archive(view, owner, &query, archive_note_end, &first, &is_complete);
    query.is_backwards = true;
    if (rc == 0)
        rc = read_archive(view, owner, &query, archive_note_end, &last, &is_complete);
    if (rc < 0)
        return NULL;
    struct span first_id = SPAN_NONE, last_id = SPAN_NONE;
    if (first.index && last.index) {
        const uint64_t tag = read_archive_id_tag(view, owner);
        first_id = read_archive_id_text(arena, tag, first.index);
        last_id = read_archive_id_text(arena, tag, last.index);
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
    struct xml_node *metadata = archive_metadata(xmpp_iq_view(iq), address_bare(&iq->to),
                                                 archive_readable(iq), iq->arena);
    if (metadata)
        xmpp_iq_result(iq, metadata);
    else
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
}

void iq_mam_describe(const struct xmpp_session *f, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct xml_node *metadata =
        archive_metadata(im_view(f->im), span_text(f->user),
                         (struct read_archive_query){.with = SPAN_NONE}, &arena);
    if (metadata)
        xml_writer_node(out, metadata, SPAN(""));
}
