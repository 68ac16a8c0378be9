/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/early_delivery.h"

#include <stdlib.h>
#include <string.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/im/core/im_command.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/outbound_queue.h"
#include "node/im/stream/progress.h"
#include "proto/archive/stored_payload.h"
#include "replication/read/read.h"
#include "replication/read/read_identity.h"
#include "replication/read/read_spool.h"
#include "replication/replica.h"

enum { EARLY_DELIVERY_REQUEST_MS = 1000 }; /* until an unanswered request is repeated */
enum { EARLY_DELIVERY_RESEND_US = 60 * 1000 * 1000 }; /* after a refused resumption */

struct early_delivery_source {
    struct early_delivery_source *next;
    uint64_t node;
    uint64_t sequence;       /* of the last copy that arrived in order */
    uint64_t request_due_ms; /* earliest time to report a gap again */
};

struct early_delivery_identity {
    char sender_id[PACKET_SENDER_SIZE];
    uint64_t n;
    uint64_t id_hash, body_hash; /* n can repeat after a resumption, and so can an ID */
};

struct early_delivery_copy {
    struct early_delivery_identity identity;
    uint64_t row;     /* log index of the message; 0: it is not stored yet */
    uint64_t seq;     /* its outbound sequence number; 0: not written */
    uint64_t content; /* of a spooled message with an ID: see early_delivery_resent() */
    uint64_t applied; /* this node's applied index when it was sent */
    uint64_t sent_us;
    uint64_t spool_node, spool_sequence;
    LIST_ENTRY(early_delivery_copy) link; /* if it has content */
    bool is_confirmed, is_refused;
};

LIST_HEAD(early_delivery_alike, early_delivery_copy);

static struct early_delivery_identity early_delivery_identity_of(const struct packet *p)
{
    struct early_delivery_identity identity = {.n = p->n,
                                               .id_hash = p->id.size ? hashmap_hash(p->id) : 0,
                                               .body_hash = read_spool_body_hash(p->body)};
    memcpy(identity.sender_id, p->sender_id, PACKET_SENDER_SIZE);
    return identity;
}

static struct span early_delivery_key(const struct early_delivery_identity *identity)
{
    return span_of(identity, sizeof(*identity));
}

static struct early_delivery_copy *early_delivery_find(const struct session *s,
                                                       const struct packet *p)
{
    const struct early_delivery_identity identity = early_delivery_identity_of(p);
    return hashmap_find(&s->early.copies, early_delivery_key(&identity));
}

/* The copy of a stored message whose content a tombstone has replaced meanwhile. */
static struct early_delivery_copy *early_delivery_find_retracted(const struct session *s,
                                                                 const struct packet *p)
{
    if (!p->id.size || !stored_payload_names_retraction(p->body))
        return NULL;
    const uint64_t id_hash = hashmap_hash(p->id);
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&s->early.copies, &position, NULL, &value);) {
        struct early_delivery_copy *copy = value;
        if (copy->identity.n == p->n && copy->identity.id_hash == id_hash &&
            memcmp(copy->identity.sender_id, p->sender_id, PACKET_SENDER_SIZE) == 0)
            return copy;
    }
    return NULL;
}

static uint64_t early_delivery_content(const struct packet *p)
{
    return p->id.size
               ? (hashmap_hash(address_bare_of(p->from)) * 31 + hashmap_hash(p->id)) * 31 +
                     read_spool_body_hash(p->body)
               : 0;
}

/* The session's copies with this content, or NULL. */
static struct early_delivery_alike *early_delivery_alike_of(const struct session *s,
                                                            uint64_t content)
{
    return hashmap_find(&s->early.contents, span_of(&content, sizeof(content)));
}

static void early_delivery_index(struct session *s, struct early_delivery_copy *copy)
{
    if (!copy->content)
        return;
    struct early_delivery_alike *alike = early_delivery_alike_of(s, copy->content);
    if (!alike) {
        alike = mem_zeroed(1, sizeof(*alike));
        hashmap_set(&s->early.contents, span_of(&copy->content, sizeof(copy->content)), alike);
    }
    LIST_INSERT_HEAD(alike, copy, link);
}

/* Whether the packet is from another session, which was bound before the copy was sent. */
static bool early_delivery_is_from_former(const struct im_worker *w, const struct packet *p,
                                          const struct early_delivery_copy *copy)
{
    READ_OWNED Store__SessionRow *row = NULL;
    if (memcmp(copy->identity.sender_id, p->sender_id, PACKET_SENDER_SIZE) == 0 ||
        read_session(im_view(w->im), span_of(p->sender_id, PACKET_SENDER_SIZE), &row) < 1)
        return false;
    /* A node that was cut off had not applied the bind. */
    return row->bind_index <= copy->applied || row->claimed_us < copy->sent_us;
}

/* Whether the store drops copies of the sender's messages, because a resumption was refused. */
static bool early_delivery_may_be_resent(const struct im_worker *w, const struct packet *p)
{
    const uint64_t failed_us = read_spool_refused_us(im_view(w->im), address_bare_of(p->from));
    return failed_us && p->stamp_us < failed_us + EARLY_DELIVERY_RESEND_US;
}

/* A message that was in flight when the quorum went is committed when it returns. Meanwhile its
 * sender may have resent it from a new session, and the client has that copy. Or the client has
 * the copy of the original, and the resent message is the one that is stored. Until the client
 * confirms the copy, both the feed and the inbox can offer the stored message. */
static struct early_delivery_copy *early_delivery_resent(const struct session *s,
                                                         const struct packet *p)
{
    const struct early_delivery_alike *alike =
        hashmap_count(&s->early.contents)
            ? early_delivery_alike_of(s, early_delivery_content(p))
            : NULL;
    struct early_delivery_copy *found = NULL;
    if (!alike)
        return NULL;
    LIST_EACH (copy, alike, link) {
        if (copy->row == p->index)
            return copy;
        if (!found && !copy->row &&
            (early_delivery_is_from_former(s->worker, p, copy) ||
             early_delivery_may_be_resent(s->worker, p)))
            found = copy;
    }
    return found;
}

/* Whether the log has the sender's stanza n, or the end of its session. */
static bool early_delivery_has_stanza(const struct im_worker *w, const struct packet *p,
                                      uint64_t n)
{
    READ_OWNED Store__SessionRow *row = NULL;
    if (read_session(im_view(w->im), span_of(p->sender_id, PACKET_SENDER_SIZE), &row) < 1)
        return p->bound_index && p->bound_index <= replica_applied(im_replica(w->im));
    return row->durable_n >= n || (p->spool_sequence && row->spooled_n >= n) || row->ended_us;
}

static bool early_delivery_has_new_holder(const struct im_worker *w, const struct packet *p)
{
    CLEANUP(arena_done) struct arena arena = {0};
    char *id = NULL;
    return p->spool_account && read_identity(im_view(w->im), p->to, &arena, &id) == 1 &&
           read_identity_digest(id) != p->spool_account;
}

/* A client resends first in its new session. The original may have been applied only after
 * the message was spooled. If the message is no duplicate, it is only
 * delayed. */
static bool early_delivery_has_original(const struct im_worker *w, const struct packet *p)
{
    Store__Spooled spooled = STORE__SPOOLED__INIT;
    Store__MessagePut put;
    uint64_t index = 0;
    if (inbound_seq_h(p->n) > INBOUND_SEQ_UNCOMMITTED_MAX)
        return false;
    im_command_borrow_put(w, p, &put);
    if (span_is_none(p->origin_id))
        put.origin_id = put.id;
    put.spooled = &spooled;
    spooled.session_id = (ProtobufCBinaryData){PACKET_SENDER_SIZE, UNCONST(p->sender_id)};
    spooled.applied_index = replica_applied(im_replica(w->im));
    spooled.n = p->n;
    spooled.may_be_resent = true;
    return read_spool_original(im_view(w->im), &put, READ_SPOOL_NEAR, 0, &index) == 1;
}

bool early_delivery_is_stored(const struct im_worker *w, const struct packet *p)
{
    uint64_t committed = 0;
    if (p->spool_sequence == 0)
        return early_delivery_has_stanza(w, p, p->n);
    (void)read_spool_committed(im_view(w->im), p->spool_node, &committed);
    /* A message whose proposal got no answer is spooled, although it may be committed. After
     * its session's end, the client may have resent it, and only the store can tell. */
    return p->spool_sequence <= committed || early_delivery_has_stanza(w, p, p->n) ||
           early_delivery_has_new_holder(w, p) || early_delivery_has_original(w, p);
}

static struct early_delivery_source *early_delivery_source_of(struct session *s, uint64_t node)
{
    struct early_delivery_source *source = s->early.sources;
    while (source && source->node != node)
        source = source->next;
    if (!source) {
        source = mem_zeroed(1, sizeof(*source));
        *source = (struct early_delivery_source){.next = s->early.sources, .node = node};
        s->early.sources = source;
    }
    return source;
}

bool early_delivery_follows(struct session *s, const struct packet *p, uint64_t previous)
{
    struct early_delivery_source *source = early_delivery_source_of(s, p->spool_node);
    if (previous == 0 || previous == source->sequence) {
        source->sequence = p->spool_sequence;
        source->request_due_ms = 0;
        return true;
    }
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    if (now_ms >= source->request_due_ms) {
        source->request_due_ms = now_ms + EARLY_DELIVERY_REQUEST_MS;
        spool_backlog_request(s->worker, s->live.bare, p->spool_node);
    }
    return false;
}

/* A sender that changes nodes without a quorum can leave its message in two spools. The second
 * copy is not sent. If it is a message of its own, it arrives when both are stored. */
static bool early_delivery_is_in_two_spools(const struct session *s, const struct packet *p)
{
    const struct early_delivery_alike *alike =
        s->early.sources && p->spool_sequence
            ? early_delivery_alike_of(s, early_delivery_content(p))
            : NULL;
    if (!alike)
        return false;
    LIST_EACH (copy, alike, link)
        if (copy->spool_node != p->spool_node)
            return true;
    return false;
}

bool early_delivery_begin(struct session *s, const struct packet *p,
                          struct outbound_queue_item *item)
{
    const struct early_delivery_copy *known = early_delivery_find(s, p);
    if (known && known->is_confirmed && p->spool_sequence) /* the confirmation was lost */
        spool_backlog_confirm(s->worker, s->live.bare, session_info_id(s), p->spool_node,
                              p->spool_sequence);
    if (known || early_delivery_is_in_two_spools(s, p))
        return false;
    struct early_delivery_copy *copy = mem_zeroed(1, sizeof(*copy));
    copy->identity = early_delivery_identity_of(p);
    copy->content = p->spool_sequence ? early_delivery_content(p) : 0;
    copy->sent_us = wallclock_us();
    copy->spool_node = p->spool_node;
    copy->spool_sequence = p->spool_sequence;
    copy->applied = replica_applied(im_replica(s->worker->im));
    hashmap_set(&s->early.copies, early_delivery_key(&copy->identity), copy);
    early_delivery_index(s, copy);
    item->early = copy;
    return true;
}

/* The message was stored before its sender knew which session had the early copy. Record that
 * with a send mark, or a node that resumes the session would send it again. */
void early_delivery_mark(struct session *s, const struct early_delivery_copy *copy)
{
    if (copy->row && copy->seq && !copy->is_confirmed && s->outbound.has_marks)
        send_marks_add_early(&s->worker->marks, s, copy->seq, copy->row);
}

void early_delivery_written(struct session *s, const struct outbound_queue_item *item)
{
    struct early_delivery_copy *copy = item->early;
    if (!copy)
        return;
    copy->seq = item->seq;
    early_delivery_mark(s, copy);
}

static void early_delivery_forget(struct session *s, struct early_delivery_copy *copy)
{
    hashmap_remove(&s->early.copies, early_delivery_key(&copy->identity));
    if (copy->content) {
        LIST_REMOVE(copy, link);
        if (LIST_EMPTY(early_delivery_alike_of(s, copy->content)))
            free(hashmap_remove(&s->early.contents,
                                span_of(&copy->content, sizeof(copy->content))));
    }
    free(copy);
}

/* copy: NULL if another node sent the early copy. */
static void early_delivery_settle(struct session *s, struct early_delivery_copy *copy,
                                  uint64_t row)
{
    user_row_confirm(s->user, row);
    progress_confirm(s, row, false);
    if (copy)
        early_delivery_forget(s, copy);
}

void early_delivery_confirmed(struct session *s, const struct outbound_queue_item *item)
{
    struct early_delivery_copy *copy = item->early;
    if (!copy)
        return;
    copy->is_confirmed = true;
    if (item->packet->spool_sequence && !copy->row)
        spool_backlog_confirm(s->worker, s->live.bare, session_info_id(s),
                              item->packet->spool_node, item->packet->spool_sequence);
    if (copy->row)
        early_delivery_settle(s, copy, copy->row);
}

uint64_t early_delivery_refused(struct session *s, const struct outbound_queue_item *item)
{
    struct early_delivery_copy *copy = item->early;
    const uint64_t row = copy->row;
    copy->is_refused = true;
    if (row)
        early_delivery_forget(s, copy);
    return row;
}

bool early_delivery_stored(struct session *s, const struct packet *p)
{
    const bool may_have_copy = p->n && hashmap_count(&s->early.copies);
    struct early_delivery_copy *copy = may_have_copy ? early_delivery_find(s, p) : NULL;
    if (may_have_copy && !copy)
        copy = early_delivery_find_retracted(s, p);
    if (copy && copy->row && copy->row != p->index)
        copy = NULL; /* it has stood for another message with the same content */
    const bool is_confirmed = packet_was_early(p, session_info_id(s)); /* per the log */
    if (!copy && !is_confirmed)
        copy = early_delivery_resent(s, p);
    if (copy && copy->is_refused)
        early_delivery_forget(s, STEAL(copy));
    if (!copy && !is_confirmed)
        return false;
    if (copy && copy->row)
        return true;
    user_row_hold(s->user, p->index);
    if (copy)
        copy->row = p->index;
    if (!copy || copy->is_confirmed)
        early_delivery_settle(s, copy, p->index);
    else if (!is_confirmed)
        early_delivery_mark(s, copy);
    return true;
}

/* ---- Copies of an abandoned session ----------------------------------------------------- */

/* Returns the clone, or NULL if the map has the copy already. */
static struct early_delivery_copy *
early_delivery_add_clone(struct hashmap *copies, const struct early_delivery_copy *copy)
{
    if (hashmap_find(copies, early_delivery_key(&copy->identity)))
        return NULL;
    struct early_delivery_copy *clone = mem_zeroed(1, sizeof(*clone));
    *clone = *copy;
    clone->row = 0;
    clone->is_confirmed = true;
    hashmap_set(copies, early_delivery_key(&clone->identity), clone);
    return clone;
}

void early_delivery_collect(const struct session *s, uint64_t h, struct hashmap *copies)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&s->early.copies, &position, NULL, &value);) {
        const struct early_delivery_copy *copy = value;
        if (copy->is_confirmed || (copy->seq && copy->seq <= h))
            (void)early_delivery_add_clone(copies, copy);
    }
}

bool early_delivery_is_among(const struct hashmap *copies, const struct packet *p)
{
    const struct early_delivery_identity identity = early_delivery_identity_of(p);
    return hashmap_find(copies, early_delivery_key(&identity)) != NULL;
}

void early_delivery_inherit(struct session *s, const struct hashmap *copies)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(copies, &position, NULL, &value);) {
        const struct early_delivery_copy *copy = value;
        struct early_delivery_copy *clone = early_delivery_add_clone(&s->early.copies, copy);
        if (clone)
            early_delivery_index(s, clone);
        if (copy->spool_sequence && copy->spool_node != s->worker->im->config.node_id)
            (void)early_delivery_source_of(s, copy->spool_node);
    }
}

void early_delivery_confirm_all(struct user *u, struct span session_id,
                                const struct hashmap *copies)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(copies, &position, NULL, &value);) {
        const struct early_delivery_copy *copy = value;
        if (copy->spool_sequence)
            spool_backlog_confirm(u->worker, user_name(u), session_id, copy->spool_node,
                                  copy->spool_sequence);
    }
}

void early_delivery_free_all(struct hashmap *copies)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(copies, &position, NULL, &value);)
        free(value);
    hashmap_done(copies);
}

/* ---- The end of a session --------------------------------------------------------------- */

bool early_delivery_done(struct session *s)
{
    bool is_any_free = false;
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&s->early.copies, &position, NULL, &value);) {
        const struct early_delivery_copy *copy = value;
        if (copy->row)
            is_any_free = user_row_drop(s->user, copy->row) || is_any_free;
        free(value);
    }
    hashmap_done(&s->early.copies);
    early_delivery_free_all(&s->early.contents);
    while (s->early.sources) {
        struct early_delivery_source *source = s->early.sources;
        s->early.sources = source->next;
        free(source);
    }
    s->early = (struct early_delivery){0};
    return is_any_free;
}
