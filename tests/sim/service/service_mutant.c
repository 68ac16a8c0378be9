/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_mutant.h"

#include <stdlib.h>
#include <string.h>

#include "node/im/core/live_session.h"
#include "node/im/core/session_state.h"
#include "node/im/stream/order_barrier.h"
#include "node/im/stream/send_marks.h"
#include "node/im/sync/live_send.h"
#include "replication/apply/applier.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_message.h"
#include "replication/raft/command.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_feed.h"
#include "replication/state/statedb_core.h"
#include "tests/sim/service/service_core.h"

enum { CURSOR_ROWS = 64, FEED_JUMP = 8, OFFERS_MAX = 256 };

const struct sim_mutant service_mutant_table[] = {
    [SERVICE_MUTANT_NONE] = {"none", "nothing is broken", 0},
    [SERVICE_MUTANT_KNOWN_COUNT] = {"known-count",
                                    "resumption uses the last known count, not the client's",
                                    0},
    [SERVICE_MUTANT_HASTY_BYTES] = {"hasty-bytes",
                                    "messages are sent before their marks commit", 0},
    [SERVICE_MUTANT_OLD_MARKS] = {"old-marks", "marks of former owners count", 0},
    [SERVICE_MUTANT_SHIFTED_MARKS] = {"shifted-marks",
                                      "another stanza takes a message's number", 0},
    [SERVICE_MUTANT_ANY_CLAIM] = {"any-claim", "claims are not compare-and-set", 0},
    [SERVICE_MUTANT_NO_BARRIER] = {"no-barrier", "resumption trusts a lagging replica", 0},
    [SERVICE_MUTANT_NO_PREV] = {"no-prev", "a message does not name its predecessor", 0},
    [SERVICE_MUTANT_NO_DEDUPE] = {"no-dedupe", "a stanza that is sent again counts again",
                                  SERVICE_FAULT_LOST_RESULTS},
    [SERVICE_MUTANT_HASTY_ANSWER] = {"hasty-answer", "stanzas are acknowledged on receipt", 0},
    [SERVICE_MUTANT_LAST_PUT] = {"last-put",
                                 "the last stored message acknowledges all before it", 0},
    [SERVICE_MUTANT_LOST_FEED] = {"lost-feed", "a lagging node skips the changes it missed", 0},
    [SERVICE_MUTANT_CURSOR] = {"cursor", "an acknowledgement empties the inbox up to its row",
                               0},
    [SERVICE_MUTANT_OLD_COPY] = {"old-copy", "session mirrors ignore epochs", 0},
    [SERVICE_MUTANT_SHORT_COPY] = {"short-copy",
                                   "survivors do not agree on the newest mirror of a session",
                                   0},
    [SERVICE_MUTANT_SURE_REFUSAL] = {"sure-refusal", "what may have been stored is refused", 0},
    [SERVICE_MUTANT_FAST_LOG] = {"fast-log", "messages overtake earlier transient stanzas", 0},
    [SERVICE_MUTANT_SAME_ID] = {"same-id", "a new text under a reused ID counts as a copy", 0},
    [SERVICE_MUTANT_SAME_NUMBER] =
        {"same-number", "a new message under the number of a spooled one is dropped", 0},
    [SERVICE_MUTANT_LATE_COPY] = {"late-copy",
                                  "a message whose proposal was committed gets an early copy",
                                  0},
    [SERVICE_MUTANT_SECOND_OFFER] =
        {"second-offer", "only the first offer of an original finds its resent copy", 0},
    [SERVICE_MUTANT_SHORT_WINDOW] = {"short-window",
                                     "a takeover assumes that the client was asked at once", 0},
    {NULL, NULL, 0},
};

static enum service_mutant alive;
static uint32_t level_max;

/* For second-offer: the stored messages that matched an early copy from another session. */
static struct {
    char session_id[SESSION_ID_SIZE];
    uint64_t index;
} offers[OFFERS_MAX];
static size_t offer_count;

bool service_mutant_plant(const char *name, const char *dir)
{
    (void)dir;
    alive = SERVICE_MUTANT_NONE;
    for (size_t i = 0; name && service_mutant_table[i].name; i++)
        if (strcmp(service_mutant_table[i].name, name) == 0) {
            alive = (enum service_mutant)i;
            return true;
        }
    return name == NULL;
}

bool service_mutant_is(enum service_mutant which)
{
    return alive == which;
}

void service_mutant_begin_run(uint64_t seed)
{
    level_max = !alive && seed % 4 == 3 ? LEVEL_FLOOR : COMMAND_LEVEL;
    offer_count = 0;
}

/* Nodes agree on a session's newest mirror by forwarding the records of other nodes' sessions,
 * after a node is lost or on request. This mutant drops the forwarded records. */
bool service_mutant_silences(uint64_t from, struct span message)
{
    if (alive != SERVICE_MUTANT_SHORT_COPY)
        return false;
    Live__Note *note = live__note__unpack(NULL, message.size, (const uint8_t *)message.ptr);
    const bool is_forwarded =
        note && note->body_case == LIVE__NOTE__BODY_SESSION && note->session->node_id != from;
    if (note)
        live__note__free_unpacked(note, NULL);
    return is_forwarded;
}

/* ---- Corrupting commands as they are applied --------------------------------------------- */

static Store__SessionRow *mutant_row(const struct statedb_batch *batch, ProtobufCBinaryData id)
{
    Store__SessionRow *row = NULL;
    if (id.len != SESSION_ID_SIZE ||
        read_session(statedb_batch_view(batch), span_of(id.data, id.len), &row) < 1)
        return NULL;
    return row;
}

static void mutant_break_claim(const struct statedb_batch *batch, Store__SessionClaim *c)
{
    Store__SessionRow *row = c->expected_epoch ? mutant_row(batch, c->session_id) : NULL;
    if (!row)
        return;
    if (alive == SERVICE_MUTANT_ANY_CLAIM)
        c->expected_epoch = row->epoch;
    else if (alive == SERVICE_MUTANT_KNOWN_COUNT)
        c->client_h = row->client_h;
    store__session_row__free_unpacked(row, NULL);
}

static void mutant_break_marks(const struct statedb_batch *batch, Store__SendMark **marks,
                               size_t count)
{
    for (size_t i = 0; i < count; i++) {
        Store__SendMark *m = marks[i];
        Store__SessionRow *row = mutant_row(batch, m->session_id);
        if (alive == SERVICE_MUTANT_SHIFTED_MARKS)
            m->seq++;
        else if (alive == SERVICE_MUTANT_OLD_MARKS && row)
            m->epoch = row->epoch;
        if (row)
            store__session_row__free_unpacked(row, NULL);
    }
}

static void mutant_break_put(const struct statedb_batch *batch, const Store__MessagePut *c)
{
    mutant_break_marks(batch, c->early, c->n_early);
    Store__Origin *origin = c->origin;
    Store__SessionRow *row = origin ? mutant_row(batch, origin->session_id) : NULL;
    if (!row)
        return;
    if (alive == SERVICE_MUTANT_LAST_PUT) {
        origin->safe = origin->n;
    } else if (alive == SERVICE_MUTANT_NO_PREV) {
        origin->prev = origin->n > row->durable_n ? row->durable_n : origin->prev;
    } else if (alive == SERVICE_MUTANT_NO_DEDUPE && origin->n <= row->durable_n) {
        origin->prev = row->durable_n;
        origin->n = row->durable_n + 1;
    }
    store__session_row__free_unpacked(row, NULL);
}

/* ---- Wrapped calls ----------------------------------------------------------------------- */

/* NOLINTBEGIN(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp):
 * ld names them. */

int __real_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result);
int __wrap_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result);
int __wrap_applier_apply(struct statedb_batch *batch, uint64_t index,
                         const struct command_header *header, const Store__Command *command,
                         struct arena *arena, Store__Result *ret_result)
{
    if (command && alive) {
        if (command->body_case == STORE__COMMAND__BODY_SESSION_CLAIM)
            mutant_break_claim(batch, command->session_claim);
        else if (command->body_case == STORE__COMMAND__BODY_SEND_MARKS)
            mutant_break_marks(batch, command->send_marks->marks, command->send_marks->n_marks);
        else if (command->body_case == STORE__COMMAND__BODY_MESSAGE_PUT)
            mutant_break_put(batch, command->message_put);
    }
    const int rc = __real_applier_apply(batch, index, header, command, arena, ret_result);
    service_log_applied(index, command, ret_result);
    return rc;
}

void __real_apply_message_delivered(struct apply *a, struct span user, uint64_t index);
void __wrap_apply_message_delivered(struct apply *a, struct span user, uint64_t index);
void __wrap_apply_message_delivered(struct apply *a, struct span user, uint64_t index)
{
    for (uint64_t i = 1; alive == SERVICE_MUTANT_CURSOR && i < CURSOR_ROWS && i < index; i++)
        __real_apply_message_delivered(a, user, index - i);
    __real_apply_message_delivered(a, user, index);
}

void __real_send_marks_add(struct session *s, struct outbound_queue_item *item);
void __wrap_send_marks_add(struct session *s, struct outbound_queue_item *item);
void __wrap_send_marks_add(struct session *s, struct outbound_queue_item *item)
{
    __real_send_marks_add(s, item);
    if (alive == SERVICE_MUTANT_HASTY_BYTES)
        outbound_queue_marked(&s->outbound, item->seq);
}

int __real_read_feed_wanted(const struct statedb_view *view, uint64_t after,
                            read_feed_wants_fn wants, read_feed_fn each, void *arg);
int __wrap_read_feed_wanted(const struct statedb_view *view, uint64_t after,
                            read_feed_wants_fn wants, read_feed_fn each, void *arg);
int __wrap_read_feed_wanted(const struct statedb_view *view, uint64_t after,
                            read_feed_wants_fn wants, read_feed_fn each, void *arg)
{
    const uint64_t applied = statedb_index(view->db);
    if (alive == SERVICE_MUTANT_LOST_FEED && applied > after + FEED_JUMP)
        after = applied - FEED_JUMP;
    return __real_read_feed_wanted(view, after, wants, each, arg);
}

bool __real_live_session_is_older(const struct live_session *l, uint64_t epoch,
                                  uint64_t version);
bool __wrap_live_session_is_older(const struct live_session *l, uint64_t epoch,
                                  uint64_t version);
bool __wrap_live_session_is_older(const struct live_session *l, uint64_t epoch,
                                  uint64_t version)
{
    return alive == SERVICE_MUTANT_OLD_COPY ? version > l->version
                                            : __real_live_session_is_older(l, epoch, version);
}

void __real_live_send_all_sessions(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms);
void __wrap_live_send_all_sessions(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms);
void __wrap_live_send_all_sessions(struct im_worker *w, uint64_t to, uint64_t orphans_since_ms)
{
    if (alive != SERVICE_MUTANT_SHORT_COPY || to != 0)
        __real_live_send_all_sessions(w, to, orphans_since_ms);
}

bool __real_order_barrier_holds(struct order_barrier_wait *wait,
                                const struct order_barrier_log *log, struct im_worker *w,
                                struct span own, struct span to);
bool __wrap_order_barrier_holds(struct order_barrier_wait *wait,
                                const struct order_barrier_log *log, struct im_worker *w,
                                struct span own, struct span to);
bool __wrap_order_barrier_holds(struct order_barrier_wait *wait,
                                const struct order_barrier_log *log, struct im_worker *w,
                                struct span own, struct span to)
{
    return alive != SERVICE_MUTANT_FAST_LOG &&
           __real_order_barrier_holds(wait, log, w, own, to);
}

bool __real_apply_dedupe_was_spooled(struct apply *a, const Store__MessagePut *c);
bool __wrap_apply_dedupe_was_spooled(struct apply *a, const Store__MessagePut *c);
bool __wrap_apply_dedupe_was_spooled(struct apply *a, const Store__MessagePut *c)
{
    if (alive != SERVICE_MUTANT_SAME_NUMBER)
        return __real_apply_dedupe_was_spooled(a, c);
    return a->session && c->origin->n <= a->session->spooled_n;
}

bool __real_early_delivery_is_stored(const struct im_worker *w, const struct packet *p);
bool __wrap_early_delivery_is_stored(const struct im_worker *w, const struct packet *p);
bool __wrap_early_delivery_is_stored(const struct im_worker *w, const struct packet *p)
{
    struct packet changed = *p;
    if (alive == SERVICE_MUTANT_LATE_COPY && p->spool_sequence)
        changed.n = UINT64_MAX; /* beyond every stored stanza */
    return __real_early_delivery_is_stored(w, &changed);
}

bool __real_early_delivery_stored(struct session *s, const struct packet *p);
bool __wrap_early_delivery_stored(struct session *s, const struct packet *p);
bool __wrap_early_delivery_stored(struct session *s, const struct packet *p)
{
    if (alive != SERVICE_MUTANT_SECOND_OFFER || packet_was_early(p, session_info_id(s)) ||
        early_delivery_is_among(&s->early.copies, p))
        return __real_early_delivery_stored(s, p);
    for (size_t i = 0; i < offer_count; i++)
        if (offers[i].index == p->index &&
            memcmp(offers[i].session_id, s->live.id, SESSION_ID_SIZE) == 0)
            return false;
    const bool has_copy = __real_early_delivery_stored(s, p);
    if (has_copy && offer_count < OFFERS_MAX) {
        memcpy(offers[offer_count].session_id, s->live.id, SESSION_ID_SIZE);
        offers[offer_count++].index = p->index;
    }
    return has_copy;
}

uint64_t __real_takeover_since(const struct user *u, const struct live_session *copy);
uint64_t __wrap_takeover_since(const struct user *u, const struct live_session *copy);
uint64_t __wrap_takeover_since(const struct user *u, const struct live_session *copy)
{
    const uint64_t since_ms = __real_takeover_since(u, copy);
    return alive == SERVICE_MUTANT_SHORT_WINDOW && since_ms ? since_ms + SESSION_ACK_DELAY_MS
                                                            : since_ms;
}

uint32_t __real_read_spool_body_hash(struct span body);
uint32_t __wrap_read_spool_body_hash(struct span body);
uint32_t __wrap_read_spool_body_hash(struct span body)
{
    return __real_read_spool_body_hash(alive == SERVICE_MUTANT_SAME_ID ? SPAN("") : body);
}

int __real_read_node_level(const struct statedb_view *view, uint32_t *ret_level);
int __wrap_read_node_level(const struct statedb_view *view, uint32_t *ret_level);
int __wrap_read_node_level(const struct statedb_view *view, uint32_t *ret_level)
{
    const int rc = __real_read_node_level(view, ret_level);
    if (rc == 0 && *ret_level > level_max)
        *ret_level = level_max;
    return rc;
}

bool __wrap_read_node_has_level(const struct statedb_view *view, uint32_t level);
bool __wrap_read_node_has_level(const struct statedb_view *view, uint32_t level)
{
    uint32_t lowest = 0;
    return __wrap_read_node_level(view, &lowest) == 0 && lowest >= level;
}

/* NOLINTEND(readability-identifier-naming,bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)
 */
