/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_dedupe.h"

#include <string.h>

#include "base/util/cleanup.h"
#include "replication/apply/applier.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/user/apply_address.h"
#include "replication/log/crc32c.h"
#include "replication/raft/level.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_spool.h"

enum {
    DEDUPE_ID_MAX = 1024,    /* bytes; longer origin ids are not deduplicated */
    DEDUPE_STEP = 64,        /* archive rows per scan; enough for most users */
    DEDUPE_ORIGINAL_S = 600, /* how long after its copy an original may be committed */
    /* Without a quorum, a bind can be committed before the refusal that it follows. */
    DEDUPE_BIND_EARLY_S = 60,
    DEDUPE_SECOND_US = 1000 * 1000,
};

static bool dedupe_is_id(const char *origin_id)
{
    return origin_id[0] != '\0' && strlen(origin_id) <= DEDUPE_ID_MAX;
}

/* The timestamp of the oldest origin ids that still count. */
static uint64_t dedupe_oldest(const struct apply *a)
{
    const uint64_t kept_us = (uint64_t)APPLIER_DEDUPE_KEPT_S * DEDUPE_SECOND_US;
    return a->stamp_us > kept_us ? a->stamp_us - kept_us : 0;
}

static uint32_t dedupe_body_hash(ProtobufCBinaryData body)
{
    return read_spool_body_hash(span_of(body.data, body.len));
}

/* What identifies a client's message in a key. Several texts may share one origin id. */
static struct span dedupe_identity(struct apply *a, const char *origin_id,
                                   ProtobufCBinaryData body)
{
    CLEANUP(strbuf_done) struct strbuf identity = {0};

    if (!apply_has_level(a, LEVEL_COPY_CONTENT))
        return span_text(origin_id);
    strbuf_add(&identity, span_of(origin_id, strlen(origin_id) + 1));
    strbuf_add_u64be(&identity, (uint64_t)dedupe_body_hash(body));
    return arena_copy(a->arena, strbuf_span(&identity));
}

static bool dedupe_is_from(const Store__SessionRow *session, ProtobufCBinaryData id)
{
    return span_equal(span_of(id.data, id.len),
                      span_of(session->session_id.data, session->session_id.len));
}

/* ---- Lookup ------------------------------------------------------------------------------ */

/* The newest row for a message, or NULL. Leaves its key in a->key. */
static Store__DedupeRow *dedupe_former(struct apply *a, struct span sender, const char *to,
                                       struct span identity)
{
    const uint64_t oldest_bucket = dedupe_oldest(a) / KEYSPACE_BUCKET_US;
    uint64_t bucket = a->stamp_us / KEYSPACE_BUCKET_US;

    keyspace_origin_id(&a->key, a->group, bucket, sender, span_text(to), identity);
    for (;; bucket--) {
        keyspace_set_bucket(&a->key, bucket);
        Store__DedupeRow *row = APPLY_GET(a, KEYSPACE_ORIGIN_IDS, store__dedupe_row);
        if (row || bucket <= oldest_bucket)
            return row;
    }
}

/* The same for a row from before level 5, whose key lacks the content. If its message is gone,
 * the content is unknown, and a duplicate is better than a loss. */
static Store__DedupeRow *dedupe_former_by_id(struct apply *a, struct span sender,
                                             const Store__MessagePut *c)
{
    Store__DedupeRow *row = dedupe_former(a, sender, c->to, span_text(c->origin_id));

    if (!row)
        return NULL;
    const struct span at = arena_copy(a->arena, strbuf_span(&a->key));
    keyspace_number(&a->key, a->group, row->message);
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    strbuf_clear(&a->key);
    strbuf_add(&a->key, at);
    return m && dedupe_body_hash(m->body) == dedupe_body_hash(c->body) ? row : NULL;
}

static bool dedupe_has_failed_recently(struct apply *a, struct span user)
{
    const uint64_t failed_us = apply_counters(a, user)->resume_failed_us;
    return failed_us != 0 && failed_us >= dedupe_oldest(a);
}

/* Whether the session began or resumed late enough to resend the refused one's stanzas. */
static bool dedupe_follows(const Store__SessionRow *session, const Store__SessionRow *refused)
{
    return session->claimed_us + (uint64_t)DEDUPE_BIND_EARLY_S * DEDUPE_SECOND_US >=
           refused->ended_us;
}

/* The row of the same message from another session, or NULL. Looks only after a failed
 * resumption, because some clients number their messages from 1 in every session. */
static Store__DedupeRow *dedupe_of_other(struct apply *a, const Store__SessionRow *session,
                                         const Store__MessagePut *c)
{
    if (!session || !dedupe_is_id(c->origin_id))
        return NULL;
    const struct span user = span_text(session->user);
    if (!dedupe_has_failed_recently(a, user))
        return NULL;
    const struct span identity = dedupe_identity(a, c->origin_id, c->body);
    Store__DedupeRow *row = dedupe_former(a, user, c->to, identity);
    if (!row && apply_has_level(a, LEVEL_COPY_CONTENT)) {
        const char *to = apply_address_forward(a, c->to); /* after a rename */
        row = to == c->to ? NULL : dedupe_former(a, user, to, identity);
        row = row ? row : dedupe_former_by_id(a, user, c);
    }
    return row && !dedupe_is_from(session, row->session_id) ? row : NULL;
}

/* Whether the session began before a spool accepted the row's message. That spool's node may
 * have been cut off, and not have applied the bind. */
static bool dedupe_precedes_spooled(struct apply *a, const Store__DedupeRow *row,
                                    const Store__SessionRow *session)
{
    if (session->bind_index < row->bound_before)
        return true;
    if (!row->bound_before || !apply_has_level(a, LEVEL_COPY_CONTENT))
        return false;
    keyspace_number(&a->key, a->group, row->message);
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);
    return m && session->claimed_us < m->stamp_us;
}

/* Another device may send the same text under the same ID, so only a client that resends
 * counts, and only for a while. */
static bool dedupe_is_original_of(struct apply *a, const Store__DedupeRow *row,
                                  const Store__SessionRow *session, const Store__MessagePut *c)
{
    return session->is_resumable && dedupe_precedes_spooled(a, row, session) &&
           row->body_hash == dedupe_body_hash(c->body) &&
           a->stamp_us < apply_counters(a, span_text(session->user))->resume_failed_us +
                             (uint64_t)DEDUPE_ORIGINAL_S * DEDUPE_SECOND_US;
}

uint64_t apply_dedupe_resent_as(struct apply *a, const Store__SessionRow *session,
                                const Store__MessagePut *c)
{
    const Store__DedupeRow *row = dedupe_of_other(a, session, c);
    return row && dedupe_is_original_of(a, row, session, c) ? row->message : 0;
}

bool apply_dedupe_is_copy(struct apply *a, const Store__MessagePut *c)
{
    Store__DedupeRow *row = dedupe_of_other(a, a->session, c);

    if (!row)
        return false;
    const struct span at = arena_copy(a->arena, strbuf_span(&a->key));
    if (dedupe_is_original_of(a, row, a->session, c))
        return true;
    const Store__SessionRow *first =
        apply_session_find(a, span_of(row->session_id.data, row->session_id.len));
    if (!first || !first->is_resume_failed ||
        (apply_has_level(a, LEVEL_COPY_CONTENT) && !dedupe_follows(a->session, first)))
        return false;

    /* Reassign the row to this session, in case its resumption fails too. */
    row->session_id = a->session->session_id;
    strbuf_clear(&a->key);
    strbuf_add(&a->key, at);
    apply_put(a, KEYSPACE_ORIGIN_IDS, &row->base);
    return true;
}

void apply_dedupe_session_closed(struct apply *a, const Store__SessionRow *closed)
{
    const struct span user = span_text(closed->user);

    if (!apply_has_level(a, LEVEL_COPY_CONTENT) || !dedupe_has_failed_recently(a, user))
        return;
    Store__SessionRow **rows = NULL;
    const size_t count = apply_session_list_all(a, user, &rows);
    for (size_t i = 0; i < count; i++) {
        Store__SessionRow *refused = rows[i];
        bool is_over = refused->is_resume_failed && closed->claimed_us >= refused->ended_us &&
                       closed->bind_index > refused->bind_index;
        for (size_t k = 0; is_over && k < count; k++)
            is_over = rows[k]->ended_us || !dedupe_follows(rows[k], refused);
        if (is_over) {
            refused->is_resume_failed = false;
            apply_session_put(a, refused);
        }
    }
}

/* ---- Recording --------------------------------------------------------------------------- */

static void dedupe_put(struct apply *a, const Store__SessionRow *session, uint64_t index,
                       uint64_t stamp_us, const char *to, struct span identity)
{
    Store__DedupeRow row = STORE__DEDUPE_ROW__INIT;

    row.message = index;
    row.session_id = session->session_id;
    keyspace_origin_id(&a->key, a->group, stamp_us / KEYSPACE_BUCKET_US,
                       span_text(session->user), span_text(to), identity);
    apply_put(a, KEYSPACE_ORIGIN_IDS, &row.base);
}

void apply_dedupe_remember(struct apply *a, const Store__MessagePut *c)
{
    if (a->session && a->session->is_resumable && dedupe_is_id(c->origin_id))
        dedupe_put(a, a->session, a->index, a->stamp_us, c->to,
                   dedupe_identity(a, c->origin_id, c->body));
}

void apply_dedupe_remember_resent(struct apply *a, const Store__MessagePut *c)
{
    const struct span user = address_bare_of(span_text(c->from));
    Store__DedupeRow row = STORE__DEDUPE_ROW__INIT;

    if (!dedupe_is_id(c->origin_id))
        return;
    Store__CountersRow *counters = apply_counters(a, user);
    counters->resume_failed_us = MAX(a->stamp_us, 1);
    apply_counters_put(a, user, counters);
    row.message = a->index;
    row.session_id = c->spooled->session_id;
    row.bound_before = c->spooled->applied_index + 1;
    row.body_hash = dedupe_body_hash(c->body);
    keyspace_origin_id(&a->key, a->group, a->stamp_us / KEYSPACE_BUCKET_US, user,
                       span_text(c->to), dedupe_identity(a, c->origin_id, c->body));
    apply_put(a, KEYSPACE_ORIGIN_IDS, &row.base);
}

static struct span dedupe_server_identity(struct apply *a, const Store__MessagePut *c)
{
    return apply_has_level(a, LEVEL_SERVER_COPIES) ? dedupe_identity(a, c->origin_id, c->body)
                                                   : span_text(c->origin_id);
}

bool apply_dedupe_server_has_sent(struct apply *a, const Store__MessagePut *c)
{
    const struct span server = apply_default_domain(a);

    if (!dedupe_is_id(c->origin_id))
        return false;
    return dedupe_former(a, server, c->to, dedupe_server_identity(a, c)) ||
           dedupe_former_by_id(a, server, c);
}

void apply_dedupe_server_sent(struct apply *a, const Store__MessagePut *c)
{
    Store__SessionRow server = STORE__SESSION_ROW__INIT;

    server.user = apply_text(a, apply_default_domain(a));
    if (dedupe_is_id(c->origin_id))
        dedupe_put(a, &server, a->index, a->stamp_us, c->to, dedupe_server_identity(a, c));
}

/* Records the origin id of an archived message if the session sent it. */
static void dedupe_remember_sent(struct apply *a, const Store__SessionRow *session,
                                 uint64_t index)
{
    keyspace_number(&a->key, a->group, index);
    const Store__MessageRow *m = APPLY_GET(a, KEYSPACE_MESSAGES, store__message_row);

    if (m && dedupe_is_id(m->origin_id) && dedupe_is_from(session, m->session_id))
        dedupe_put(a, session, index, m->stamp_us, m->to,
                   dedupe_identity(a, m->origin_id, m->body));
}

void apply_dedupe_remember_retracted(struct apply *a, const Store__MessageRow *m,
                                     uint64_t index)
{
    /* A room's message has had its row from the start. */
    if (!apply_has_level(a, LEVEL_COPY_CONTENT) || m->room || m->stamp_us < dedupe_oldest(a) ||
        m->session_id.len != KEYSPACE_SESSION_SIZE || !dedupe_is_id(m->origin_id))
        return;
    const Store__SessionRow *session =
        apply_session_find(a, span_of(m->session_id.data, m->session_id.len));
    if (session && session->is_resumable && !session->is_resume_failed)
        dedupe_put(a, session, index, m->stamp_us, m->to,
                   dedupe_identity(a, m->origin_id, m->body));
}

/* Scans the user's archive back to the session's bind, newest first. */
void apply_dedupe_resume_failed(struct apply *a, const Store__SessionRow *session)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    const struct span user = span_text(session->user);
    const uint64_t oldest_us = dedupe_oldest(a);
    uint64_t before = a->index;

    for (size_t looks = 0; looks < APPLY_DEDUPE_LOOKS_MAX; looks += DEDUPE_STEP) {
        keyspace_user_number(&upper, a->group, user, before);
        keyspace_user_number(&a->key, a->group, user, session->bind_index);
        const struct apply_list rows =
            apply_list_last(a, KEYSPACE_ARCHIVE, strbuf_span(&upper), DEDUPE_STEP);
        for (size_t i = 0; i < rows.count; i++) {
            const Store__ArchiveRow *row =
                APPLY_UNPACK(a, rows.rows[i].value, store__archive_row);
            if (!row || row->stamp_us < oldest_us)
                return;
            before = keyspace_tail_u64(rows.rows[i].key, sizeof(uint64_t));
            if (row->is_sent)
                dedupe_remember_sent(a, session, before);
        }
        if (rows.count < DEDUPE_STEP)
            return;
    }
}

/* ---- Spooled messages -------------------------------------------------------------------- */

static uint32_t dedupe_id_hash(const Store__MessagePut *c)
{
    return crc32c_add(crc32c_add(0, span_text(c->origin_id)), span_text(c->id));
}

/* Before level 5, the session's row lists the IDs. */
static void dedupe_list_spooled(struct apply *a, Store__SessionRow *session,
                                const Store__MessagePut *c)
{
    const bool has_earlier = session->spooled_n > session->durable_n;
    const size_t count = has_earlier ? session->n_spooled_ids : 0;

    /* An incomplete list would let a resent message pass. */
    session->n_spooled_ids = 0;
    if (apply_has_level(a, LEVEL_SPOOLED_IDS) && (!has_earlier || count > 0) &&
        count < APPLY_DEDUPE_SPOOLED_MAX) {
        uint32_t *ids = arena_zeroed(a->arena, (count + 1) * sizeof(*ids));
        for (size_t i = 0; i < count; i++)
            ids[i] = session->spooled_ids[i];
        ids[count] = dedupe_id_hash(c);
        session->spooled_ids = ids;
        session->n_spooled_ids = count + 1;
    }
}

void apply_dedupe_remember_spooled(struct apply *a, Store__SessionRow *session,
                                   const Store__MessagePut *c)
{
    if (!session || c->spooled->session_epoch == 0)
        return;
    if (!apply_has_level(a, LEVEL_COPY_CONTENT)) {
        dedupe_list_spooled(a, session, c);
    } else {
        if (session->spooled_n <= session->durable_n)
            session->n_spooled_ids = 0;
        dedupe_put(a, session, a->index, a->stamp_us, c->to,
                   dedupe_identity(a, c->origin_id, c->body));
    }
    session->spooled_n = MAX(session->spooled_n, c->spooled->n);
    apply_session_put(a, session);
}

bool apply_dedupe_was_spooled(struct apply *a, const Store__MessagePut *c)
{
    const Store__SessionRow *session = a->session;

    if (!session || c->room[0] || c->origin->n > session->spooled_n)
        return false;
    const uint32_t hash = dedupe_id_hash(c);
    for (size_t i = 0; i < session->n_spooled_ids; i++)
        if (session->spooled_ids[i] == hash)
            return true;
    if (!apply_has_level(a, LEVEL_COPY_CONTENT))
        return session->n_spooled_ids == 0;
    const Store__DedupeRow *row = dedupe_former(a, span_text(session->user), c->to,
                                                dedupe_identity(a, c->origin_id, c->body));
    return row && dedupe_is_from(session, row->session_id);
}

/* ---- Removal ----------------------------------------------------------------------------- */

/* The keys start with the time bucket, so each bucket needs its own deletion. */
void apply_dedupe_forget(struct apply *a, struct span user)
{
    uint64_t bucket = 0;

    for (;; bucket++) {
        keyspace_number(&a->key, a->group, bucket);
        const struct apply_list rows = apply_list_range(a, KEYSPACE_ORIGIN_IDS, SPAN_NONE, 1);
        if (rows.count == 0)
            return;
        bucket = keyspace_head_u64(rows.rows[0].key);
        keyspace_origin_ids_of(&a->key, a->group, bucket, user);
        apply_delete_prefix(a, KEYSPACE_ORIGIN_IDS);
        if (bucket == UINT64_MAX)
            return;
    }
}
