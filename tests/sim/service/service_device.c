/* SPDX-License-Identifier: Apache-2.0 */
/* Devices are simulated XEP-0198 clients. They send messages and presence, lose their
 * connections, resume on any node with the exact count, and try another node after a timeout.
 * When a session has ended, they log in again and resend what was not acknowledged. Each device
 * draws some habits of real clients (struct service_device). */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/util/mem.h"
#include "tests/sim/service/service_core.h"

enum {
    ACT_US = 300 * SIM_CLOCK_MS,
    ANSWER_US = 250 * SIM_CLOCK_MS, /* longest delay of an acknowledgement */
    AWAY_US = 600 * SIM_CLOCK_MS,
    MOVE_US = 100 * SIM_CLOCK_MS,
    TIMEOUT_US = 6000 * SIM_CLOCK_MS, /* timeout for a bind or resume */
    HURRY_US = 30 * SIM_CLOCK_MS,     /* the same, for an impatient client */
    AGAIN_US = 200 * SIM_CLOCK_MS,
    BURST_MAX = 8,
    UNIQUE_IDS = 1000001, /* the first ID that no other stanza has */
};

static void device_wait(struct service_device *d, uint64_t up_to_us)
{
    struct service *s = d->service;
    sim_clock_set(&s->clock, &d->act, s->clock.now_us + 1 + service_below(s, up_to_us));
}

static void device_leave(struct service_device *d)
{
    if (d->stream)
        service_stream_leave(d->stream);
    if (d->is_abandoning) { /* the node may not have got the bind */
        service_judge_lost_count(d);
        service_judge_lost_h(d);
    }
    d->is_abandoning = false;
    d->stream = NULL;
    sim_clock_cancel(&d->service->clock, &d->answer);
    sim_clock_cancel(&d->service->clock, &d->deadline);
    d->state = SERVICE_AWAY;
}

/* ---- Sending ---------------------------------------------------------------------------- */

static void device_transmit(struct service_device *d, const struct service_stanza *stanza)
{
    static const enum service_event events[] = {
        [SERVICE_MESSAGE] = SERVICE_UP_MESSAGE, [SERVICE_CHAT_STATE] = SERVICE_UP_MESSAGE,
        [SERVICE_RECEIPT] = SERVICE_UP_MESSAGE, [SERVICE_PRESENCE] = SERVICE_UP_PRESENCE,
        [SERVICE_GONE] = SERVICE_UP_GONE,       [SERVICE_BLOCK] = SERVICE_UP_BLOCK};
    service_stream_send_up(d->stream, events[stanza->kind], stanza->number);
}

void service_device_send(struct service_device *d, enum service_stanza_kind kind, size_t number)
{
    if (d->open_count == d->open_capacity) {
        d->open_capacity = d->open_capacity ? d->open_capacity * 2 : 16;
        d->open = mem_resized(d->open, d->open_capacity, sizeof(*d->open));
    }
    d->open[d->open_count++] = (struct service_stanza){
        .kind = kind, .number = number, .last_sent_us = d->service->clock.now_us};
    d->sent++;
    device_transmit(d, &d->open[d->open_count - 1]);
}

static void device_send_presence(struct service_device *d, bool is_available)
{
    if (is_available && (!d->is_available || d->is_doubted)) {
        d->available_n = d->sent + 1;
        d->available_since = UINT64_MAX;
    }
    if (is_available && !d->is_available)
        service_judge_available(d);
    d->is_available = is_available;
    if (!is_available) {
        d->available_since = UINT64_MAX;
        d->available_n = 0;
        d->gone_session = d->session;
    }
    d->is_doubted = false;
    SERVICE_TRACE(d->service, "%s is %s: %" PRIu64 ".%" PRIu64, d->address,
                  is_available ? "available" : "unavailable", d->session, d->presence + 1);
    service_device_send(d, is_available ? SERVICE_PRESENCE : SERVICE_GONE, ++d->presence);
}

/* The ID of a new stanza. A resent one keeps its ID. */
static uint64_t device_next_id(struct service_device *d)
{
    return d->counts_ids ? ++d->last_id : UNIQUE_IDS + d->service->message_count;
}

static void device_send_message(struct service_device *d)
{
    struct service *s = d->service;
    const size_t to = service_below(s, SERVICE_DEVICES);
    const struct service_message m = {.kind = service_below(s, 5) == 0 ? SERVICE_CHAT_STATE
                                                                       : SERVICE_MESSAGE,
                                      .from = (uint8_t)d->number,
                                      .to_user = (uint8_t)s->devices[to].user,
                                      .to_device = service_below(s, 4) == 0 ? (int)to : -1,
                                      .id = device_next_id(d),
                                      .sent_us = s->clock.now_us,
                                      .sent_session = d->session,
                                      .sent_moves = d->moves};
    const size_t number = service_judge_sent(s, &m);
    char user[SERVICE_ADDRESS_SIZE];
    service_user_name(m.to_user, user);
    SERVICE_TRACE(s, "%s sends %zu to %s, ID %" PRIu64 "%s", d->address, number,
                  m.to_device < 0 ? user : s->devices[to].address, m.id,
                  m.kind == SERVICE_CHAT_STATE ? ", a chat state" : "");
    service_device_send(d, m.kind, number);
}

void service_device_confirm(struct service_device *d, size_t about)
{
    struct service *s = d->service;
    const struct service_device *to = &s->devices[s->messages[about].from];
    if (d->state != SERVICE_ONLINE || service_below(s, 3) > 0)
        return;
    const struct service_message m = {.kind = SERVICE_RECEIPT,
                                      .about = about,
                                      .from = (uint8_t)d->number,
                                      .to_user = (uint8_t)to->user,
                                      .to_device = service_below(s, 4) ? (int)to->number : -1,
                                      .id = device_next_id(d),
                                      .sent_us = s->clock.now_us,
                                      .sent_session = d->session,
                                      .sent_moves = d->moves};
    const size_t number = service_judge_sent(s, &m);
    SERVICE_TRACE(s, "%s sends %zu, a receipt for %zu", d->address, number, about);
    service_device_send(d, m.kind, number);
}

/* ---- Acknowledgements ------------------------------------------------------------------- */

/* The node acknowledges the stanzas up to h. */
static void device_acked(struct service_device *d, uint64_t h)
{
    struct service *s = d->service;
    if (h < d->acked || h > d->sent) {
        sim_history_broken(&s->history,
                           "%s got h=%" PRIu64 " after %" PRIu64 ", and has sent %" PRIu64,
                           d->address, h, d->acked, d->sent);
        return;
    }
    const size_t count = h - d->acked;
    if (count > 0)
        SERVICE_TRACE(s, "%s is acknowledged up to %" PRIu64 " of %" PRIu64, d->address, h,
                      d->sent);
    for (size_t i = 0; i < count; i++) {
        service_judge_acknowledged(d, &d->open[i]);
        if (d->open[i].kind == SERVICE_MESSAGE)
            d->acked_stored = d->acked + i + 1;
        d->acked_us = d->open[i].last_sent_us;
        if (d->open[i].kind == SERVICE_PRESENCE || d->open[i].kind == SERVICE_GONE) {
            d->shown_n = d->acked + i + 1;
            d->shown_us = d->open[i].last_sent_us;
            d->is_shown_alone = service_doubt_was_partitioned(s, d->shown_us);
        }
    }
    memmove(d->open, d->open + count, (d->open_count - count) * sizeof(*d->open));
    d->open_count -= count;
    d->acked = h;
    if (d->available_n && h >= d->available_n) {
        d->available_n = 0;
        d->available_since = s->clock.now_us;
    }
}

static void answer_happens(struct sim_clock_event *event, void *arg)
{
    struct service_device *d = arg;
    (void)event;
    if (d->state != SERVICE_ONLINE)
        return;
    d->answered = d->has;
    service_stream_send_up(d->stream, SERVICE_UP_ANSWER, d->has);
}

static void device_answer_later(struct service_device *d)
{
    struct service *s = d->service;
    if (!d->answer.place)
        sim_clock_set(&s->clock, &d->answer, s->clock.now_us + service_below(s, ANSWER_US));
}

static void device_received(struct service_device *d, uint64_t place, struct span text,
                            bool is_degraded)
{
    struct service *s = d->service;
    if (place != d->has + 1)
        sim_history_broken(&s->history, "%s was sent stanza %" PRIu64 " and has %" PRIu64,
                           d->address, place, d->has);
    d->has++;
    SERVICE_TRACE(s, "%s gets %" PRIu64 ": %.*s", d->address, d->has, SPAN_ARG(text));
    service_judge_got(d, text, is_degraded);
    device_answer_later(d);
}

/* ---- Connecting -------------------------------------------------------------------------- */

static void deadline_expired(struct sim_clock_event *event, void *arg)
{
    struct service_device *d = arg;
    (void)event;
    SERVICE_TRACE(d->service, "%s gives up", d->address);
    device_leave(d);
    device_wait(d, AGAIN_US);
}

static void device_connect(struct service_device *d)
{
    struct service *s = d->service;
    d->stream = service_stream_open(d, service_below(s, s->node_count));
    if (!d->stream) {
        device_wait(d, AGAIN_US);
        return;
    }
    SERVICE_TRACE(s, "%s connects to n%zu and %s", d->address,
                  service_stream_node(d->stream) + 1, d->has_id ? "resumes" : "signs in");
    d->state = SERVICE_ASKING;
    d->moves++;
    service_stream_send_up(d->stream, d->has_id ? SERVICE_UP_RESUME : SERVICE_UP_BIND, d->has);
    const bool is_hurried = !s->is_healing && service_below(s, 8) == 0;
    sim_clock_set(&s->clock, &d->deadline,
                  s->clock.now_us + (is_hurried ? service_below(s, HURRY_US) : TIMEOUT_US));
}

/* The session has ended. Messages that were neither acknowledged nor refused are resent in the
 * next one. */
static void device_forget_session(struct service_device *d)
{
    const struct service_message *messages = d->service->messages;
    size_t left = 0;
    for (size_t i = 0; i < d->open_count; i++)
        if (d->open[i].kind == SERVICE_MESSAGE && !messages[d->open[i].number].is_refused)
            d->open[left++] = d->open[i];
    d->open_count = left;
    d->has_id = d->is_available = d->is_doubted = false;
    d->shown_n = 0;
    d->available_since = UINT64_MAX;
    d->available_n = 0;
}

static void device_bound(struct service_device *d, uint64_t rc, struct span id)
{
    struct service *s = d->service;
    if (rc) {
        SERVICE_TRACE(s, "%s may not sign in: %" PRIu64, d->address, rc);
        device_leave(d);
        device_wait(d, AGAIN_US);
        return;
    }
    s->report->sign_ins++;
    d->stale_until_us = s->clock.now_us + SERVICE_STALE_US;
    d->session++;
    d->last_id = 0;
    d->local_stream = NULL;
    d->is_abandoning = false;
    d->state = SERVICE_ONLINE;
    d->has_id = true;
    memcpy(d->id, id.ptr, SESSION_ID_SIZE);
    d->acked = d->acked_stored = d->sent = d->has = d->answered = 0;
    memset(d->views, 0, sizeof(d->views));
    SERVICE_TRACE(s, "%s is signed in", d->address);
    const size_t count = d->open_count;
    struct service_stanza *open = d->open;
    d->open = NULL;
    d->open_count = d->open_capacity = 0;
    device_send_presence(d, true);
    for (size_t i = 0; i < count; i++)
        service_device_send(d, open[i].kind, open[i].number);
    free(open);
    device_wait(d, ACT_US);
}

/* Drops the last unacknowledged messages, as XEP-0198 allows. New stanzas take their numbers.
 */
static void device_give_up_messages(struct service_device *d)
{
    struct service *s = d->service;
    while (d->open_count > 0 && d->open[d->open_count - 1].kind == SERVICE_MESSAGE &&
           service_below(s, 4) > 0) {
        const size_t number = d->open[--d->open_count].number;
        SERVICE_TRACE(s, "%s does not resend %zu", d->address, number);
        s->messages[number].is_given_up = true;
        d->sent--;
    }
}

static void device_resumed(struct service_device *d, uint64_t h, uint64_t presence_n)
{
    struct service *s = d->service;
    SERVICE_TRACE(s, "%s resumed at n%zu: %" PRIu64 " of %" PRIu64, d->address,
                  service_stream_node(d->stream) + 1, h, d->sent);
    s->report->resumes++;
    service_judge_handed_over(d, SESSION_RESUMED);
    d->stale_until_us = s->clock.now_us + SERVICE_STALE_US;
    d->state = SERVICE_ONLINE;
    d->local_stream = NULL;
    device_acked(d, h);
    service_judge_resumed(d, presence_n);
    if (d->gives_up_messages)
        device_give_up_messages(d);
    for (size_t i = 0; i < d->open_count; i++)
        device_transmit(d, &d->open[i]);
    device_wait(d, ACT_US);
}

static void device_bind_after_refusal(struct service_device *d)
{
    struct service *s = d->service;
    SERVICE_TRACE(s, "%s signs in on the same stream", d->address);
    service_stream_send_up(d->stream, SERVICE_UP_BIND, 0);
    sim_clock_set(&s->clock, &d->deadline, s->clock.now_us + TIMEOUT_US);
}

static void device_refused(struct service_device *d, enum session_resumed outcome, uint64_t h)
{
    struct service *s = d->service;
    SERVICE_TRACE(s, "%s cannot resume: %d, %" PRIu64, d->address, (int)outcome, h);
    service_judge_handed_over(d, outcome);
    switch (outcome) {
    case SESSION_RESUME_FAILED:
        s->report->failed_resumes++;
        device_acked(d, service_doubt_allows_h(d, h) ? d->acked : h);
        device_forget_session(d);
        break;
    case SESSION_RESUME_UNCOUNTED: /* the store must recognize what the device resends */
        s->report->failed_resumes++;
        device_forget_session(d);
        break;
    case SESSION_RESUME_UNKNOWN:
        s->report->unknown_resumes++;
        service_judge_lost_count(d);
        service_judge_abandoned(d);
        device_forget_session(d);
        break;
    case SESSION_RESUME_BAD_COUNT:
        sim_history_broken(&s->history, "%s sent h=%" PRIu64 ", which n%zu rejects", d->address,
                           d->has, service_stream_node(d->stream) + 1);
        break;
    case SESSION_RESUME_BUSY:
        d->is_abandoning = d->binds_after_refusal;
        if (d->is_abandoning) {
            service_judge_abandoned(d);
            device_forget_session(d);
        }
        break;
    case SESSION_RESUME_OVERTAKEN:
    case SESSION_RESUMED:
        break;
    }
    if (d->binds_after_refusal && !d->has_id) {
        device_bind_after_refusal(d);
        return;
    }
    device_leave(d);
    device_wait(d, AGAIN_US);
}

void service_device_receive(struct service_device *d, enum service_event event, uint64_t number,
                            uint64_t other, struct span text)
{
    struct service *s = d->service;
    if (event != SERVICE_DOWN_STANZA && event != SERVICE_DOWN_ACK &&
        event != SERVICE_DOWN_REQUEST)
        sim_clock_cancel(&s->clock, &d->deadline);
    switch (event) {
    case SERVICE_DOWN_STANZA:
        device_received(d, number, text, other);
        break;
    case SERVICE_DOWN_ACK:
        if (!d->local_stream)
            d->local_since = d->acked_stored;
        d->local_stream = other ? d->stream : NULL;
        device_acked(d, number);
        break;
    case SERVICE_DOWN_REQUEST:
        if (service_below(s, 8) > 0)
            answer_happens(NULL, d);
        else
            device_answer_later(d);
        break;
    case SERVICE_DOWN_BOUND:
        device_bound(d, number, text);
        break;
    case SERVICE_DOWN_RESUMED:
        device_resumed(d, number, other);
        break;
    case SERVICE_DOWN_REFUSED:
        device_refused(d, (enum session_resumed)number, other);
        break;
    default: /* the session ended, or the node crashed */
        SERVICE_TRACE(s, "%s loses its stream: %s %" PRIu64, d->address,
                      event == SERVICE_DOWN_ENDED ? "ended" : "broken", number);
        device_leave(d);
        device_wait(d, AWAY_US);
        break;
    }
}

/* ---- Random actions ---------------------------------------------------------------------- */

/* After the faults end: the device unblocks everybody, becomes available and chats for a
 * while. */
static void device_settle(struct service_device *d)
{
    const struct service *s = d->service;
    if (service_block_open(d))
        return;
    if (!d->is_available || d->is_doubted)
        device_send_presence(d, true);
    else if (!s->is_quiet)
        device_send_message(d);
}

void service_device_move(struct service_device *d)
{
    SERVICE_TRACE(d->service, "%s loses its stream, and moves", d->address);
    device_leave(d);
    device_wait(d, MOVE_US);
}

void service_device_miss_status(struct service_device *d, struct service_device *contact,
                                uint64_t for_us)
{
    struct service *s = d->service;
    SERVICE_TRACE(s, "the connection of %s falls silent", d->address);
    service_stream_silence(d->stream, for_us);
    d->stream = NULL;
    device_leave(d);
    sim_clock_set(&s->clock, &d->act, s->clock.now_us + for_us + AWAY_US);
    device_send_presence(contact, true);
}

static void device_sign_out(struct service_device *d)
{
    SERVICE_TRACE(d->service, "%s signs out", d->address);
    service_stream_send_up(d->stream, SERVICE_UP_ANSWER,
                           d->has); /* or the node redelivers them */
    service_stream_send_up(d->stream, SERVICE_UP_CLOSE, 0);
    d->gone_session = d->session;
    service_judge_signed_out(d);
    device_forget_session(d);
    device_leave(d);
    device_wait(d, AWAY_US);
}

static void device_act(struct service_device *d)
{
    struct service *s = d->service;
    const uint64_t choice = service_below(s, 100);
    if (choice < 60) {
        device_send_message(d);
    } else if (choice < 70) { /* a burst, which must stay in order */
        for (uint64_t i = 1 + service_below(s, BURST_MAX); i > 0; i--)
            device_send_message(d);
    } else if (choice < 85) {
        device_send_presence(d, !d->is_available || service_below(s, 4) > 0);
        if (choice < 78)
            device_send_message(d);
    } else if (choice < 92 && s->faults & SERVICE_FAULT_STREAMS) {
        SERVICE_TRACE(s, "%s loses its stream", d->address);
        device_leave(d);
        device_wait(d, AWAY_US);
    } else if (choice == 92) {
        device_sign_out(d);
    } else if (choice > 92 && s->faults & SERVICE_FAULT_BLOCKS) {
        service_block_change(d);
    }
}

static void act_happens(struct sim_clock_event *event, void *arg)
{
    struct service_device *d = arg;
    (void)event;
    if (d->state == SERVICE_AWAY) {
        device_connect(d);
    } else if (d->state == SERVICE_ONLINE) {
        device_wait(d, ACT_US);
        if (d->service->is_healing)
            device_settle(d);
        else
            device_act(d);
    }
}

/* ---- Lifecycle --------------------------------------------------------------------------- */

void service_device_begin(struct service *s)
{
    for (size_t i = 0; i < SERVICE_DEVICES; i++) {
        struct service_device *d = &s->devices[i];
        char user[SERVICE_ADDRESS_SIZE];
        d->service = s;
        d->number = i;
        d->user = i % SERVICE_USERS;
        d->available_since = UINT64_MAX;
        d->counts_ids = service_below(s, 2);
        d->binds_after_refusal = service_below(s, 2);
        d->gives_up_messages = service_below(s, 3) == 0;
        service_user_name(d->user, user);
        (void)snprintf(d->resource, sizeof(d->resource), "d%zu", i);
        (void)snprintf(d->address, sizeof(d->address), "%.20s/d%zu", user, i);
        d->act = (struct sim_clock_event){.happens = act_happens, .arg = d};
        d->answer = (struct sim_clock_event){.happens = answer_happens, .arg = d};
        d->deadline = (struct sim_clock_event){.happens = deadline_expired, .arg = d};
        device_wait(d, ACT_US);
    }
}

void service_device_done(struct service_device *d)
{
    struct service *s = d->service;
    if (!s)
        return;
    sim_clock_cancel(&s->clock, &d->act);
    sim_clock_cancel(&s->clock, &d->answer);
    sim_clock_cancel(&s->clock, &d->deadline);
    free(d->open);
}
