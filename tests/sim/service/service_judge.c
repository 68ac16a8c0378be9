/* SPDX-License-Identifier: Apache-2.0 */
/* The invariants, as the devices see them:
 *
 * - An acknowledged message reaches the user, and each device that was available throughout. No
 *   device gets a message twice, and the messages from one device to another stay in order.
 * - An acknowledged receipt reaches a device of the user, and none before its message.
 * - XEP-0198 counts never decrease (service_device.c), and match those of the other end.
 * - The clients of a pair's node resume on its partner after a handover.
 * - A device that resumes was never shown as offline.
 * - At the end, every device sees every current presence, the inboxes are empty, the log holds
 *   exactly the existing sessions, and all nodes have the same state. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/message/degraded_send.h"
#include "node/im/stream/order_barrier.h"
#include "replication/read/read.h"
#include "replication/state/statedb_scan.h"
#include "tests/sim/service/service_core.h"

/* ---- Messages --------------------------------------------------------------------------- */

size_t service_judge_sent(struct service *s, const struct service_message *m)
{
    if (s->message_count + 1 >= s->message_capacity) {
        s->message_capacity = s->message_capacity ? s->message_capacity * 2 : 256;
        s->messages = mem_resized(s->messages, s->message_capacity, sizeof(*s->messages));
    }
    s->messages[++s->message_count] = *m;
    s->report->messages++;
    return s->message_count;
}

/* The log has no record of a provisional session. If its client resends a message, only the
 * same spool can recognize that, and only from another such session. */
void service_judge_tried(struct service_message *m, const struct service_stream *stream,
                         bool is_provisional)
{
    const uint64_t process = is_provisional ? service_stream_process(stream) : 0;
    m->may_repeat |= m->provisional_process && m->provisional_process != process;
    m->provisional_process = process;
    m->nodes |= 1U << service_stream_node(stream);
    m->try_count++;
}

void service_judge_acknowledged(struct service_device *d, const struct service_stanza *stanza)
{
    if (stanza->kind == SERVICE_MESSAGE || stanza->kind == SERVICE_RECEIPT)
        d->service->messages[stanza->number].is_acknowledged = true;
}

void service_judge_lost_count(struct service_device *d)
{
    for (size_t i = 0; i < d->open_count; i++)
        if (d->open[i].kind == SERVICE_MESSAGE)
            d->service->messages[d->open[i].number].may_repeat = true;
}

void service_judge_lost_h(struct service_device *d)
{
    struct service *s = d->service;
    for (size_t i = 1; i <= s->message_count && s->faults; i++)
        s->messages[i].may_return[d->number] |= s->messages[i].got[d->number] > 0;
}

/* What a node has delivered without a quorum is forgotten when the client changes nodes. */
static void judge_moved(struct service_device *d)
{
    for (size_t i = 1; i <= d->service->message_count; i++) {
        struct service_arrival *first = &d->service->messages[i].arrivals[d->number];
        first->has_moved |=
            first->is_degraded && first->process != service_stream_process(d->stream);
    }
}

void service_judge_abandoned(struct service_device *d)
{
    struct service *s = d->service;
    judge_moved(d);
    for (size_t i = 1; i <= s->message_count; i++) {
        struct service_arrival *first = &s->messages[i].arrivals[d->number];
        if (memcmp(first->session_id, d->id, SESSION_ID_SIZE) == 0)
            first->h_process = service_stream_process(d->stream);
    }
}

void service_judge_h_stored(struct service *s, struct span session_id)
{
    for (size_t i = 1; i <= s->message_count; i++)
        for (size_t k = 0; k < SERVICE_DEVICES; k++) {
            struct service_arrival *first = &s->messages[i].arrivals[k];
            if (!first->h_stored_us &&
                memcmp(first->session_id, session_id.ptr, SESSION_ID_SIZE) == 0)
                first->h_stored_us = s->clock.now_us;
        }
}

void service_judge_signed_out(struct service_device *d)
{
    service_judge_lost_h(d);
    service_judge_lost_count(d);
}

void service_judge_available(struct service_device *d)
{
    struct service *s = d->service;
    d->available_sent_us = s->clock.now_us;
    for (size_t i = 1; i <= s->message_count; i++)
        s->messages[i].may_return[d->number] |= s->messages[i].had_carbon[d->number];
}

/* Whether the device was a recipient, and available when the message was sent. */
static bool judge_was_available(const struct service_device *d, const struct service_message *m)
{
    const bool is_meant = m->to_device < 0 || (size_t)m->to_device == d->number;
    return is_meant && d->available_since < m->sent_us;
}

/* Whether the device may get the message again, because this node cannot know of the first
 * delivery without a quorum. The process that made that delivery knows, unless the device gave
 * its h to another one. */
static bool judge_may_be_unknown(const struct service_device *d,
                                 const struct service_message *m, bool is_degraded)
{
    const struct service_arrival *first = &m->arrivals[d->number];
    const bool is_forgotten = first->has_moved && m->try_count > 1;
    const uint64_t process = service_stream_process(d->stream);
    const bool is_new_session = memcmp(first->session_id, d->id, SESSION_ID_SIZE) != 0;
    if (d->service->config->is_strict || (process == first->process && !is_forgotten &&
                                          (!first->h_process || first->h_process == process)))
        return false;
    /* The new session reads its inbox when it becomes available. */
    const bool was_h_stored = first->h_stored_us && first->h_stored_us < d->available_sent_us;
    return first->is_degraded ||
           (is_new_session && (is_degraded || (first->h_process && !was_h_stored)));
}

/* The log does not wait for a node's spool, so a sender that changes nodes overtakes it. Later
 * messages do not wait for the second try of a refused one. */
static bool judge_may_be_overtaken(const struct service_message *m,
                                   const struct service_message *later, bool is_early)
{
    return m->was_log_refused ||
           ((is_early || m->was_degraded) && __builtin_popcount(m->nodes | later->nodes) > 1);
}

/* Whether threads have hung for about as long as the ordering barrier holds a message behind
 * chat states. */
static bool judge_is_slow(const struct service *s)
{
    const uint64_t limit_us = ORDER_BARRIER_MS * (uint64_t)SIM_CLOCK_MS;
    return s->hung_until_us - s->hung_since_us > limit_us * 9 / 10 &&
           s->clock.now_us < s->hung_until_us + limit_us;
}

static void judge_message(struct service_device *d, size_t number, bool is_early,
                          bool is_degraded)
{
    struct service *s = d->service;
    struct service_message *m = &s->messages[number];
    size_t *last = &d->last_message[m->from];
    s->report->received++;
    if (m->kind == SERVICE_RECEIPT) {
        m->got[d->number] = 1;
        if (!is_early) /* see below */
            s->messages[m->about].receipt_session[d->number] = d->session;
        return;
    }
    struct service_arrival *first = &m->arrivals[d->number];
    /* The store keeps no record of a refused message, so a second try is a new message. */
    m->may_repeat |= m->returned_count && m->try_count > 1;
    const bool is_strict = m->kind == SERVICE_MESSAGE && !m->may_repeat &&
                           !(m->got[d->number] && judge_may_be_unknown(d, m, is_degraded));
    if (!m->got[d->number]) {
        *first = (struct service_arrival){.process = service_stream_process(d->stream),
                                          .is_degraded = is_degraded || is_early};
        memcpy(first->session_id, d->id, SESSION_ID_SIZE);
    }
    /* Transient stanzas and early copies do not wait for a quorum, so on a lagging node they
     * overtake stored messages. */
    const bool is_stored = m->kind == SERVICE_MESSAGE && !is_early;
    s->report->early_copies += is_early;
    m->had_early[d->number] |= is_early;
    if (m->got[d->number]++ && is_strict && !m->may_return[d->number])
        sim_history_broken(&s->history, "%s gets message %zu twice", d->address, number);
    /* A chat state can be out of order when its sender reconnects and resends it. */
    const bool must_be_in_order =
        m->kind != SERVICE_MESSAGE && !(s->faults & SERVICE_FAULT_ROUGH) &&
        s->devices[m->from].moves == m->sent_moves && !judge_is_slow(s);
    if (number < *last && (is_strict || must_be_in_order) && judge_was_available(d, m) &&
        !judge_may_be_overtaken(m, &s->messages[*last], is_early))
        sim_history_broken(&s->history, "%s gets message %zu after %zu", d->address, number,
                           *last);
    if (number > *last && (is_stored || !(s->faults & SERVICE_FAULT_ROUGH)))
        *last = number;
    if (is_stored)
        service_device_confirm(d, number); /* moves s->messages */
}

/* The carbon of a spooled message is transient, so the log can overtake it. */
static void judge_copy(struct service_device *d, size_t number, bool is_stored)
{
    struct service_message *m = &d->service->messages[number];
    if (m->copies[d->number]++ == 0 && !m->may_repeat && (is_stored || !m->was_degraded) &&
        m->receipt_session[d->number] == d->session &&
        d->service->devices[m->from].user == d->user)
        sim_history_broken(&d->service->history, "%s gets message %zu after its receipt",
                           d->address, number);
}

/* ---- Presence --------------------------------------------------------------------------- */

static struct service_device *judge_device(struct service *s, const char *address)
{
    for (size_t i = 0; i < SERVICE_DEVICES; i++) {
        const size_t size = strlen(s->devices[i].address);
        if (strncmp(address, s->devices[i].address, size) == 0 && address[size] == ' ')
            return &s->devices[i];
    }
    return NULL;
}

static void judge_gone(struct service_device *d, struct service_device *of,
                       struct service_view *seen_as)
{
    struct service *s = d->service;
    const bool is_wrong = seen_as->is_available && seen_as->session == of->session &&
                          of->has_id && of->gone_session != of->session;
    seen_as->is_available = false;
    /* A device that has just connected to a partitioned node first gets that node's stale
     * presence. */
    if (!is_wrong || s->clock.now_us < d->stale_until_us ||
        service_block_is_between(s, of->user, d->user))
        return;
    if (of->state == SERVICE_ONLINE)
        sim_history_broken(&s->history, "%s sees %s go offline, but it is online", d->address,
                           of->address);
    of->missed_session = of->session;
}

static void judge_presence(struct service_device *d, const char *text)
{
    struct service_device *of = judge_device(d->service, text + 2);
    if (!of)
        return;
    struct service_view *seen_as = &d->views[of->number];
    if (*text == 'U') {
        judge_gone(d, of, seen_as);
        return;
    }
    char *dot = NULL;
    seen_as->is_available = true;
    seen_as->session = strtoull(text + 2 + strlen(of->address), &dot, 10);
    seen_as->presence = strtoull(dot + 1, NULL, 10);
    service_block_judge(d, of, seen_as->presence);
}

void service_judge_resumed(struct service_device *d, uint64_t presence_n)
{
    judge_moved(d);
    if (presence_n < d->shown_n)
        service_doubt(d, presence_n);
    if (d->missed_session == d->session)
        sim_history_broken(&d->service->history, "%s resumes, but was shown as offline",
                           d->address);
}

void service_judge_got(struct service_device *d, struct span text, bool is_degraded)
{
    char line[80];
    (void)snprintf(line, sizeof(line), "%.*s", SPAN_ARG(text));
    const size_t number = *line == 'M' || *line == 'S' || *line == 'R' || *line == 'E'
                              ? strtoull(line + 2, NULL, 10)
                              : 0;
    if (*line == 'E')
        d->service->messages[number].was_degraded |= is_degraded;
    if (*line == 'R')
        d->service->messages[number].had_carbon[d->number] = true;
    if (*line == 'M' || *line == 'R') /* the message, or a received carbon */
        judge_message(d, number, strstr(line, " spooled") != NULL, is_degraded);
    else if (*line == 'S')
        judge_copy(d, number, !strstr(line, " @0"));
    else if (*line == 'E')
        d->service->messages[number].is_refused = true;
    else if (*line == 'A' || *line == 'U')
        judge_presence(d, line);
    else if (*line == 'K')
        service_block_done(d, strtoull(line + 2, NULL, 10));
}

/* ---- Handovers --------------------------------------------------------------------------- */

/* Whether a session is in the log, the node has nothing left from an outage, and the nodes
 * reach each other. */
static bool judge_can_hand_over(const struct service_device *d, const struct service_node *n,
                                const struct service_node *partner)
{
    const struct span user = address_bare_of(span_text(d->address));
    struct im_worker *w = im_worker_of(n->im, user), *other = im_worker_of(partner->im, user);
    const struct session *session = hashmap_find(&w->sessions, span_of(d->id, SESSION_ID_SIZE));
    return session && session->is_resumable_stored && session->live.epoch &&
           !session->live.has_provisional_messages && !degraded_send_has_pending(w, user) &&
           w->peer_count && other->peer_count;
}

void service_judge_stopping(const struct service_node *n, const struct service_node *partner)
{
    struct service *s = n->service;
    const struct membership *members = replicator_membership(sim_node_replicator(n->node));
    const bool is_calm = !(s->faults & (SERVICE_FAULT_DISKS | SERVICE_FAULT_HANGS)) &&
                         membership_is_voter(members, s->ids[partner->number]) &&
                         service_node_leader(s) < s->node_count;
    for (struct service_device *d = s->devices; d < s->devices + SERVICE_DEVICES; d++) {
        const bool is_here =
            d->state == SERVICE_ONLINE && service_stream_node(d->stream) == n->number;
        d->handed_move =
            is_calm && is_here && judge_can_hand_over(d, n, partner) ? d->moves + 1 : 0;
    }
}

void service_judge_handed_over(const struct service_device *d, enum session_resumed outcome)
{
    struct service *s = d->service;
    if (d->handed_move != d->moves || s->is_partitioned || s->partitioned_us)
        return;
    s->report->handed_resumes++;
    if (outcome != SESSION_RESUMED)
        sim_history_broken(&s->history, "%s cannot resume after a handover", d->address);
}

/* ---- Final checks ------------------------------------------------------------------------ */

/* The sender will resend a refused message, so no device may have received it, except as an
 * early copy. */
static void judge_refused(struct service *s, size_t number)
{
    const struct service_message *m = &s->messages[number];
    for (size_t i = 0; i < SERVICE_DEVICES; i++)
        if (m->got[i] > 0 && !m->had_early[i])
            sim_history_broken(&s->history, "%s has got message %zu, which was refused",
                               s->devices[i].address, number);
}

/* Whether the message may have been refused after its sender logged out, so that the error was
 * not seen. */
static bool judge_may_be_refused(const struct service *s, const struct service_message *m)
{
    return s->faults & (SERVICE_FAULT_INBOXES | SERVICE_FAULT_BLOCKS) &&
           s->devices[m->from].session > m->sent_session;
}

static bool judge_receipts(struct service *s, struct strbuf *why)
{
    for (size_t i = 1; i <= s->message_count; i++) {
        const struct service_message *m = &s->messages[i];
        if (m->kind == SERVICE_RECEIPT && m->is_acknowledged && !m->is_refused &&
            !judge_may_be_refused(s, m) && !memchr(m->got, 1, sizeof(m->got))) {
            strbuf_printf(why, "nobody has got receipt %zu, which was acknowledged", i);
            return false;
        }
    }
    return true;
}

static bool judge_messages(struct service *s, struct strbuf *why)
{
    for (size_t i = 1; i <= s->message_count; i++) {
        const struct service_message *m = &s->messages[i];
        bool has_anybody = false;
        if (m->kind != SERVICE_MESSAGE)
            continue;
        /* Without a quorum, one try can be refused and another be stored. */
        if (m->is_refused && !m->may_repeat && !(m->was_degraded && m->try_count > 1))
            judge_refused(s, i);
        if (m->is_refused || m->is_given_up || judge_may_be_refused(s, m))
            continue;
        for (size_t k = 0; k < SERVICE_DEVICES; k++) {
            const struct service_device *d = &s->devices[k];
            if (d->user != m->to_user)
                continue;
            has_anybody |= m->got[k] > 0;
            if (m->got[k] == 0 && judge_was_available(d, m)) {
                strbuf_printf(why, "%s has not got message %zu", d->address, i);
                return false;
            }
        }
        if (!has_anybody) {
            strbuf_printf(why, "nobody has got message %zu%s", i,
                          m->is_acknowledged ? ", which was acknowledged" : "");
            return false;
        }
    }
    return true;
}

static bool judge_blocks(const struct service *s, struct strbuf *why)
{
    for (size_t i = 0; i < SERVICE_USERS; i++)
        for (size_t k = 0; k < SERVICE_USERS; k++)
            if (s->blocks[i][k].state != SERVICE_BLOCK_OPEN) {
                strbuf_printf(why, "u%zu may still block u%zu", i, k);
                return false;
            }
    return true;
}

static bool judge_devices(const struct service *s, struct strbuf *why)
{
    for (size_t i = 0; i < SERVICE_DEVICES; i++) {
        const struct service_device *d = &s->devices[i];
        if (d->state != SERVICE_ONLINE || d->open_count > 0) {
            strbuf_printf(why, "%s %s, %zu stanzas are not acknowledged", d->address,
                          d->state == SERVICE_ONLINE ? "is online" : "is offline",
                          d->open_count);
            return false;
        }
        for (size_t k = 0; k < SERVICE_DEVICES; k++) {
            const struct service_device *of = &s->devices[k];
            const struct service_view *seen_as = &d->views[k];
            if (seen_as->is_available && seen_as->session == of->session &&
                seen_as->presence == of->presence)
                continue;
            strbuf_printf(why,
                          "%s sees %s as %s %" PRIu64 ".%" PRIu64 ", but it is at %" PRIu64
                          ".%" PRIu64,
                          d->address, of->address, seen_as->is_available ? "available" : "gone",
                          seen_as->session, seen_as->presence, of->session, of->presence);
            return false;
        }
    }
    return true;
}

/* Hashes the actual rows of a column family, independently of the state's hash chain. */
static uint64_t judge_content(const struct service_node *n, enum keyspace_cf cf)
{
    const struct statedb_view *view = statedb_view(sim_node_state(n->node));
    struct statedb_scan *scan = NULL;
    struct span key, value;
    uint64_t sum = 0;
    (void)statedb_scan_open(view, cf, SPAN(""), SPAN_NONE, false, &scan);
    while (statedb_scan_next(scan, &key, &value))
        sum = sum * 31 + hashmap_hash(key) + 7 * hashmap_hash(value);
    (void)statedb_scan_close(scan);
    return sum;
}

static bool judge_contents(struct service *s)
{
    for (size_t i = 1; i < s->node_count; i++)
        for (int cf = 0; cf < KEYSPACE_CF_COUNT; cf++)
            if (judge_content(&s->nodes[i], (enum keyspace_cf)cf) !=
                judge_content(&s->nodes[0], (enum keyspace_cf)cf)) {
                sim_history_broken(&s->history, "n%zu and n1 differ in %s", i + 1,
                                   keyspace_name((enum keyspace_cf)cf));
                return false;
            }
    return true;
}

static bool judge_stores(struct service *s, struct strbuf *why)
{
    const uint64_t applied = statedb_index(sim_node_state(s->nodes[0].node));
    const struct statedb_view *view = statedb_view(sim_node_state(s->nodes[0].node));
    size_t sessions = 0;
    for (size_t i = 1; i < s->node_count; i++)
        if (statedb_index(sim_node_state(s->nodes[i].node)) != applied) {
            strbuf_printf(why, "the nodes have different applied indexes");
            return false;
        }
    for (size_t i = 0; i < s->node_count; i++)
        if (service_disk_count(&s->nodes[i].disk) > 0) {
            strbuf_printf(why, "the spool of n%zu is not empty", i + 1);
            return false;
        }
    if (!judge_contents(s))
        return false;
    for (size_t i = 0; i < SERVICE_USERS; i++) {
        char user[SERVICE_ADDRESS_SIZE];
        uint64_t index = 0;
        service_user_name(i, user);
        READ_EACH (read_inbox, it, view, span_text(user), 0, NULL) {
            index = it.index;
            break;
        }
        if (index) {
            strbuf_printf(why, "the inbox of %s still has %" PRIu64, user, index);
            return false;
        }
    }
    READ_EACH (read_sessions, it, view, NULL)
        sessions += it.row->ended_us == 0;
    if (sessions != SERVICE_DEVICES)
        strbuf_printf(why, "the log knows %zu sessions, there are %d", sessions,
                      SERVICE_DEVICES);
    return sessions == SERVICE_DEVICES;
}

bool service_judge_is_settled(struct service *s, struct strbuf *why)
{
    strbuf_clear(why);
    for (size_t i = 0; i < s->node_count; i++)
        if (!s->nodes[i].im || s->nodes[i].stop_us) {
            strbuf_printf(why, "n%zu is not serving", i + 1);
            return false;
        }
    return judge_blocks(s, why) && judge_messages(s, why) && judge_receipts(s, why) &&
           judge_devices(s, why) && judge_stores(s, why);
}
