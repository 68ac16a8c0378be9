/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/bosh.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/hashmap.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "proto/xmpp/stream/xmpp_framing.h"

enum {
    BOSH_POLL_MS = 100,  /* hold time for a polling client */
    BOSH_SID_BYTES = 16, /* random bytes in a session id */
    /* Hex digits: the worker's index, then the random bytes. */
    BOSH_SID_SIZE = 2 + 2 * BOSH_SID_BYTES,
    BOSH_SLOTS = 8, /* > 2 * (BOSH_HOLD_MAX + 1): early requests and cached responses */
};

struct bosh_shared {
    unsigned count;
    struct {
        struct loop *loop;
        struct bosh_context *context; /* accessed on that loop only */
    } places[];
};

struct bosh_context {
    struct bosh_shared *bosh_shared;
    unsigned index;
    struct c2s_service *c2s;
    struct hashmap sessions; /* sid -> struct bosh */
    void (*ended)(void *arg);
    void *ended_arg;
};

/* A request, identified by its rid. */
struct bosh_slot {
    uint64_t rid;
    struct bosh_call *call; /* NULL once it is answered */
    uint64_t due_ms;        /* deadline for a response, even an empty one */
    struct strbuf answer;   /* cached for retransmission */
};

struct bosh {
    struct bosh_context *context;
    char sid[BOSH_SID_SIZE + 1];
    struct bytestream *pipe; /* NULL once c2s has closed it */
    struct strbuf domain;
    uint32_t wait_s, hold;
    uint64_t next; /* the next rid to process */
    struct bosh_slot slots[BOSH_SLOTS];
    struct strbuf input;  /* from c2s: the start of an incomplete element */
    struct strbuf output; /* complete elements for the client */
    struct wheel_timer timer;
    bool is_creation_answered; /* the session creation response was sent */
    bool is_known;             /* the client has authenticated */
    bool is_ended;             /* c2s has ended the stream */
    bool is_in_error;          /* it ended with a stream error */
};

/* ---- Calls between workers --------------------------------------------------------------- */

static void bosh_call_free(struct bosh_call *call)
{
    bosh_body_done(&call->body);
    strbuf_wipe(&call->answer);
    free(call);
}

static void bosh_call_returned(struct message *message, void *owner)
{
    struct bosh_call *call = CONTAINER_OF(message, struct bosh_call, message);
    (void)owner;
    if (call->arg)
        call->answered(call, call->arg);
    bosh_call_free(call);
}

/* A loop stops only after its connections have closed, so no connection waits for this call. */
static void bosh_call_lost(struct message *message)
{
    bosh_call_free(CONTAINER_OF(message, struct bosh_call, message));
}

static void bosh_call_return(struct bosh_call *call)
{
    call->message = (struct message){.deliver = bosh_call_returned, .discard = bosh_call_lost};
    loop_reply(call->home, &call->message);
}

static void bosh_call_refuse(struct bosh_call *call, const char *condition)
{
    bosh_body_end(&call->answer, condition, SPAN(""));
    bosh_call_return(call);
}

static void bosh_context_take(struct bosh_context *context, struct bosh_call *call);

static void bosh_call_arrived(struct message *message, void *owner)
{
    struct bosh_call *call = CONTAINER_OF(message, struct bosh_call, message);
    struct bosh_context *context = call->bosh_shared->places[call->index].context;
    (void)owner;
    if (context && !context->ended)
        bosh_context_take(context, call);
    else
        bosh_call_refuse(call, "system-shutdown");
}

/* The worker named in a session id. An invalid id gives this worker, where the lookup fails. */
static unsigned bosh_call_index(const struct bosh_shared *bosh_shared, unsigned here,
                                struct span sid)
{
    char digits[3] = "";
    if (sid.size != BOSH_SID_SIZE)
        return here;
    memcpy(digits, sid.ptr, 2);
    const unsigned long index = strtoul(digits, NULL, 16);
    return index < bosh_shared->count ? (unsigned)index : here;
}

int bosh_ask(struct bosh_shared *bosh_shared, unsigned here, struct bosh_body *body,
             const struct sockaddr_storage *peer,
             void (*answered)(struct bosh_call *call, void *arg), void *arg,
             struct bosh_call **ret_call)
{
    struct bosh_call *call = mem_zeroed(1, sizeof(*call));
    *call =
        (struct bosh_call){.message = {.deliver = bosh_call_arrived, .discard = bosh_call_lost},
                           .bosh_shared = bosh_shared,
                           .index = bosh_call_index(bosh_shared, here, body->sid),
                           .body = *body,
                           .peer = *peer,
                           .home = bosh_shared->places[here].loop,
                           .answered = answered,
                           .arg = arg};
    *ret_call = call;
    const int rc = loop_post(bosh_shared->places[call->index].loop, &call->message);
    if (rc < 0) {
        *ret_call = NULL;
        free(call); /* the caller still owns the body */
        return rc;
    }
    *body = (struct bosh_body){0};
    return 0;
}

/* ---- Session teardown -------------------------------------------------------------------- */

static void bosh_context_check_ended(struct bosh_context *context)
{
    if (!context->ended || hashmap_count(&context->sessions) > 0)
        return;
    context->bosh_shared->places[context->index].context = NULL;
    hashmap_done(&context->sessions);
    context->ended(context->ended_arg);
    free(context);
}

static struct loop *bosh_loop(const struct bosh *b)
{
    return b->context->c2s->config.loop;
}

static void bosh_free(struct bosh *b)
{
    struct bosh_context *context = b->context;
    wheel_cancel(loop_wheel(bosh_loop(b)), &b->timer);
    (void)hashmap_remove(&context->sessions, span_of(b->sid, BOSH_SID_SIZE));
    for (size_t i = 0; i < BOSH_SLOTS; i++) {
        if (b->slots[i].call)
            bosh_call_refuse(b->slots[i].call, "item-not-found");
        strbuf_wipe(&b->slots[i].answer);
    }
    strbuf_done(&b->domain);
    strbuf_done(&b->input);
    strbuf_done(&b->output);
    free(b);
    bosh_context_check_ended(context);
}

/* ---- Responses --------------------------------------------------------------------------- */

/* Returns the oldest held request, or NULL, and the number of held requests. */
static struct bosh_slot *bosh_oldest(struct bosh *b, unsigned *ret_count)
{
    struct bosh_slot *oldest = NULL;
    *ret_count = 0;
    for (size_t i = 0; i < BOSH_SLOTS; i++) {
        struct bosh_slot *slot = &b->slots[i];
        if (!slot->call || slot->rid >= b->next)
            continue;
        ++*ret_count;
        if (!oldest || slot->rid < oldest->rid)
            oldest = slot;
    }
    return oldest;
}

static void bosh_return(struct bosh *b, struct bosh_slot *slot)
{
    struct bosh_call *call = STEAL(slot->call);
    strbuf_add(&call->answer, strbuf_span(&slot->answer));
    call->is_known = b->is_known;
    call->is_last = b->is_ended || !b->pipe;
    bosh_call_return(call);
}

static void bosh_answer(struct bosh *b, struct bosh_slot *slot)
{
    const struct bosh_body_terms terms = {.sid = span_of(b->sid, BOSH_SID_SIZE),
                                          .domain = strbuf_span(&b->domain),
                                          .wait_s = b->wait_s,
                                          .hold = b->hold,
                                          .inactivity_s = BOSH_INACTIVITY_S};
    if (b->is_ended || !b->pipe)
        bosh_body_end(&slot->answer,
                      b->is_in_error ? "remote-stream-error"
                      : b->is_ended  ? NULL
                                     : "remote-connection-failed",
                      strbuf_span(&b->output));
    else
        bosh_body_answer(&slot->answer, b->is_creation_answered ? NULL : &terms,
                         strbuf_span(&b->output));
    b->is_creation_answered = true;
    strbuf_done(&b->output);
    bosh_return(b, slot);
}

/* Answers the held requests that have data or are due, then sets the timer. A session that has
 * ended is freed after its last response. */
static void bosh_settle(struct bosh *b)
{
    const uint64_t now_ms = loop_now_ms(bosh_loop(b));
    unsigned count = 0;
    struct bosh_slot *oldest = bosh_oldest(b, &count);
    const bool is_over = b->is_ended || !b->pipe;
    const unsigned held_max = b->hold ? b->hold : 1;

    while (oldest &&
           (b->output.size > 0 || count > held_max || oldest->due_ms <= now_ms || is_over)) {
        bosh_answer(b, oldest);
        if (is_over) {
            if (b->pipe)
                bytestream_close(b->pipe); /* its closed callback frees the session */
            else
                bosh_free(b);
            return;
        }
        oldest = bosh_oldest(b, &count);
    }
    wheel_set(loop_wheel(bosh_loop(b)), &b->timer,
              oldest ? oldest->due_ms : now_ms + (uint64_t)BOSH_INACTIVITY_S * 1000);
    if (!b->pipe)
        return;
    if (oldest || b->context->ended)
        bytestream_resume(b->pipe);
    else
        bytestream_pause(b->pipe);
}

static void bosh_timer_due(struct wheel_timer *timer, void *arg)
{
    struct bosh *b = arg;
    unsigned count = 0;
    (void)timer;
    if (bosh_oldest(b, &count))
        bosh_settle(b);
    /* c2s sees a lost connection, so the stream can be resumed. */
    else if (b->pipe)
        bytestream_abort(b->pipe);
    else
        bosh_free(b);
}

/* ---- From c2s --------------------------------------------------------------------------- */

static void bosh_received(struct span bytes, void *arg)
{
    struct bosh *b = arg;
    CLEANUP(strbuf_done) struct strbuf element = {0};

    strbuf_add(&b->input, bytes);
    struct span rest = strbuf_span(&b->input);
    while (xmpp_framing_next(&rest, &element)) {
        const struct span one = strbuf_span(&element);
        if (span_has_prefix(one, SPAN("<close ")))
            b->is_ended = true;
        else if (!span_has_prefix(one, SPAN("<open ")))
            strbuf_add(&b->output, one);
        b->is_in_error |= span_has_prefix(one, SPAN("<stream:error "));
        b->is_known |= span_has_prefix(one, SPAN("<success "));
        strbuf_clear(&element);
    }
    strbuf_consume(&b->input, b->input.size - rest.size);
    bosh_settle(b);
}

static void bosh_pipe_closed(int rc, void *arg)
{
    struct bosh *b = arg;
    unsigned count = 0;
    b->pipe = NULL;
    if (b->context->ended || rc == UV_ECANCELED || (b->is_ended && !bosh_oldest(b, &count)))
        bosh_free(b);
    else
        bosh_settle(b);
}

static const struct bytestream_events bosh_pipe_events = {.received = bosh_received,
                                                          .closed = bosh_pipe_closed};

/* ---- From the client -------------------------------------------------------------------- */

/* Ends the session after an invalid rid. Its stream can still be resumed. */
static void bosh_break(struct bosh *b, struct bosh_call *call)
{
    bosh_call_refuse(call, "item-not-found"); /* XEP-0124, 14.2 */
    if (b->pipe)
        bytestream_abort(b->pipe);
}

static void bosh_send(struct bosh *b, const struct bosh_body *body)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    bosh_body_stream(body, strbuf_span(&b->domain), &text);
    if (b->pipe && text.size)
        bytestream_write(b->pipe, strbuf_span(&text));
}

/* How long a request is held. The setting may have changed since the session was created. */
static uint32_t bosh_wait_ms(const struct bosh *b)
{
    const uint32_t wait_ms = b->wait_s * 1000;
    const uint32_t most_ms = b->context->c2s->config.limits.bosh_wait_ms;
    if (!b->hold || !wait_ms)
        return BOSH_POLL_MS;
    return MIN(wait_ms, most_ms);
}

/* Puts a request into its slot. An earlier call with the same rid has lost its connection, and
 * is answered with an error. */
static void bosh_place(struct bosh *b, struct bosh_slot *slot, struct bosh_call *call)
{
    if (slot->call) {
        bosh_body_replaced(&slot->call->answer);
        bosh_call_return(slot->call);
    }
    slot->call = call;
    slot->due_ms = loop_now_ms(bosh_loop(b)) + bosh_wait_ms(b);
}

/* Drops the cached responses that the client may no longer request (XEP-0124, 14.3). */
static void bosh_forget_answers(struct bosh *b)
{
    for (size_t i = 0; i < BOSH_SLOTS; i++) {
        struct bosh_slot *slot = &b->slots[i];
        if (slot->call || slot->rid + b->hold + 2 >= b->next)
            continue;
        strbuf_wipe(&slot->answer);
        slot->rid = 0;
    }
}

static void bosh_take(struct bosh *b, struct bosh_call *call)
{
    const uint64_t rid = call->body.rid;
    const unsigned ahead = b->hold + 1;
    struct bosh_slot *slot = &b->slots[rid % BOSH_SLOTS];

    if (rid >= b->next + ahead || (rid < b->next && slot->rid != rid)) {
        bosh_break(b, call);
        return;
    }
    if (rid < b->next && !slot->call) { /* a retransmission: resend the cached response */
        slot->call = call;
        bosh_return(b, slot);
        return;
    }
    if (rid >= b->next && slot->rid != rid) {
        slot->rid = rid;
        strbuf_wipe(&slot->answer);
    }
    bosh_place(b, slot, call);
    for (slot = &b->slots[b->next % BOSH_SLOTS]; slot->call && slot->rid == b->next;
         slot = &b->slots[b->next % BOSH_SLOTS]) {
        bosh_send(b, &slot->call->body);
        bosh_body_done(&slot->call->body);
        b->next++;
    }
    bosh_forget_answers(b);
    bosh_settle(b);
}

/* ---- Per-worker context ------------------------------------------------------------------ */

/* Connects the session to c2s as a new client. Returns 0 or an error. */
static int bosh_connect(struct bosh *b, const struct bosh_call *call, void *admission)
{
    const struct c2s_config *config = &b->context->c2s->config;
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, ends) < 0) {
        const int rc = -errno;
        config->left(admission);
        return rc;
    }
    c2s_open(b->context->c2s, ends[0], &call->peer, C2S_LISTENER_BOSH, config->left, admission);
    return bytestream_open(config->loop, ends[1], &bosh_pipe_events, b, &b->pipe);
}

static void bosh_context_begin(struct bosh_context *context, struct bosh_call *call)
{
    const struct c2s_config *config = &context->c2s->config;
    const struct bosh_body *body = &call->body;
    const uint32_t most_s = config->limits.bosh_wait_ms / 1000;
    unsigned char id[BOSH_SID_BYTES];
    void *admission = config->admit(&call->peer, config->admit_arg);
    if (!admission) {
        bosh_call_refuse(call, "policy-violation");
        return;
    }
    struct bosh *b = mem_zeroed(1, sizeof(*b));
    *b = (struct bosh){.context = context,
                       .hold = MIN(body->hold, BOSH_HOLD_MAX),
                       .wait_s = MIN(body->wait_s, most_s),
                       .next = body->rid,
                       .timer = {.expired = bosh_timer_due, .arg = b}};
    entropy_fill(id, sizeof(id));
    (void)snprintf(b->sid, 3, "%02x", context->index);
    (void)hex_write(span_of(id, sizeof(id)), b->sid + 2);
    strbuf_add(&b->domain, body->to.size ? body->to : span_text(config->domain));
    b->slots[body->rid % BOSH_SLOTS].rid = body->rid;
    (void)hashmap_set(&context->sessions, span_of(b->sid, BOSH_SID_SIZE), b);
    if (bosh_connect(b, call, admission) < 0) {
        bosh_call_refuse(call, "internal-server-error");
        bosh_free(b);
        return;
    }
    bosh_take(b, call);
}

static void bosh_context_take(struct bosh_context *context, struct bosh_call *call)
{
    struct bosh *b = NULL;
    if (span_is_none(call->body.sid)) {
        bosh_context_begin(context, call);
        return;
    }
    b = hashmap_find(&context->sessions, call->body.sid);
    if (b)
        bosh_take(b, call);
    else
        bosh_call_refuse(call, "item-not-found");
}

struct bosh_context *bosh_context_open(struct bosh_shared *bosh_shared, unsigned index,
                                       struct c2s_service *c2s)
{
    struct bosh_context *context = mem_zeroed(1, sizeof(*context));
    *context = (struct bosh_context){.bosh_shared = bosh_shared, .index = index, .c2s = c2s};
    bosh_shared->places[index].context = context;
    return context;
}

void bosh_context_close(struct bosh_context *context, void (*ended)(void *arg), void *arg)
{
    size_t position = 0;
    void *value = NULL;
    context->ended = ended;
    context->ended_arg = arg;
    while (hashmap_next(&context->sessions, &position, NULL, &value)) {
        struct bosh *b = value;
        if (b->pipe)
            bytestream_resume(b->pipe); /* c2s sends its final output and closes */
        else
            loop_timer_after(bosh_loop(b), &b->timer, 0);
    }
    bosh_context_check_ended(context);
}

struct bosh_shared *bosh_shared_new(struct loop *const *loops, unsigned count)
{
    struct bosh_shared *bosh_shared =
        mem_zeroed(1, sizeof(*bosh_shared) + count * sizeof(bosh_shared->places[0]));
    bosh_shared->count = count;
    for (unsigned i = 0; i < count; i++)
        bosh_shared->places[i].loop = loops[i];
    return bosh_shared;
}

void bosh_shared_free(struct bosh_shared *bosh_shared)
{
    free(bosh_shared);
}
