/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/core/sip_requests.h"

#include "base/sys/metric.h"
#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "node/sip/core/sip_keepalive.h"
#include "node/sip/transport/sip_transport.h"
#include "proto/sip/sip_txn.h"

enum { REQUESTS_SIP_PORT = 5060, REQUESTS_CLASSES = 7 };

/* The keys are hashed with a secret, so a peer cannot cause a collision. */
struct server_txn {
    uint64_t request_key; /* Call-ID, tags and CSeq: the key of the map */
    uint64_t branch_key;  /* RFC 3261, 17.2.3, and the source address */
    struct sip_txn state;
    struct server_txn *next; /* in order of completion */
    size_t size;
    char response[];
};

struct open_request {
    struct sip_incoming incoming;
    struct sip_msg *message;
    LIST_ENTRY(open_request) entry; /* linked once it is given to a handler */
    uint64_t request_key, branch_key;
    struct server_txn *txn; /* NULL: stateless */
};

struct sip_requests {
    struct sip_context *context;
    struct sip_keepalives *keepalives;
    struct hashmap txns;
    LIST_HEAD(, open_request) open;
    size_t open_count, kept_size;
    struct server_txn *oldest, *newest; /* completed; all have the same lifetime */
    struct wheel_timer timer;
    struct strbuf text;
    struct metric *responses[REQUESTS_CLASSES], *absorbed, *overloads, *txn_gauge;
};

static struct span requests_key(const uint64_t *key)
{
    return span_of(key, sizeof(*key));
}

static void requests_drop_txn(struct sip_requests *r, struct server_txn *txn)
{
    hashmap_remove(&r->txns, requests_key(&txn->request_key));
    metric_add(r->txn_gauge, -1);
    free(txn);
}

static void requests_drop_oldest(struct sip_requests *r)
{
    struct server_txn *txn = r->oldest;
    r->oldest = txn->next;
    r->kept_size -= sizeof(*txn) + txn->size;
    requests_drop_txn(r, txn);
}

static void requests_timer_expired(struct wheel_timer *timer, void *arg)
{
    struct sip_requests *r = arg;
    while (r->oldest) {
        sip_txn_server_step(&r->oldest->state, SIP_TXN_TIMER, loop_now_ms(r->context->loop));
        if (r->oldest->state.state != SIP_TXN_TERMINATED) {
            wheel_set(loop_wheel(r->context->loop), timer, r->oldest->state.due_ms);
            return;
        }
        requests_drop_oldest(r);
    }
}

static void requests_keep(struct sip_requests *r, struct server_txn *txn)
{
    txn = mem_resized(txn, 1, sizeof(*txn) + r->text.size);
    txn->size = r->text.size;
    memcpy(txn->response, r->text.data, txn->size);
    hashmap_set(&r->txns, requests_key(&txn->request_key), txn);
    while (r->oldest && r->kept_size > SIP_REQUESTS_KEPT_MAX)
        requests_drop_oldest(r);
    *(r->oldest ? &r->newest->next : &r->oldest) = txn;
    r->newest = txn;
    r->kept_size += sizeof(*txn) + txn->size;
    if (!wheel_is_set(&r->timer))
        wheel_set(loop_wheel(r->context->loop), &r->timer, r->oldest->state.due_ms);
}

static void requests_release(struct open_request *o)
{
    if (LIST_IS_LINKED(o, entry)) {
        LIST_REMOVE(o, entry);
        o->incoming.context->requests->open_count--;
    }
    arena_done(&o->incoming.arena);
    sip_msg_free(o->message);
    free(o);
}

struct sip_incoming *sip_requests_wrap(struct sip_context *context, struct sip_msg *message,
                                       const struct sip_hop *source)
{
    struct open_request *o = mem_zeroed(1, sizeof(*o));
    o->message = message;
    o->incoming = (struct sip_incoming){.context = context,
                                        .message = message,
                                        .source = *source,
                                        .admitted = SIP_ADMIT_ANYONE};
    /* RFC 3261, 18.2.2. But behind NAT only the source port is open, with or without rport. */
    if (source->transport == SIP_HOP_UDP && !message->via.has_rport &&
        !sip_hop_is_other_address(source, message->via.host))
        o->incoming.source.port = message->via.port ? message->via.port : REQUESTS_SIP_PORT;
    return &o->incoming;
}

static void requests_make_keys(struct open_request *o, struct strbuf *text)
{
    const struct sip_msg *m = o->message;
    const struct span parts[] = {m->call_id, m->from.tag, m->to.tag, m->method_name};
    strbuf_add_u32be(text, m->cseq);
    for (size_t i = 0; i < COUNT_OF(parts); i++) {
        strbuf_add(text, parts[i]);
        strbuf_add_byte(text, '\n');
    }
    o->request_key = hashmap_hash(strbuf_span(text));
    strbuf_clear(text);
    sip_txn_key(text, m);
    strbuf_add(text, span_of(o->incoming.source.address, sizeof(o->incoming.source.address)));
    o->branch_key = hashmap_hash(strbuf_span(text));
}

bool sip_requests_absorb(struct sip_incoming *request)
{
    struct open_request *o = CONTAINER_OF(request, struct open_request, incoming);
    const struct sip_context *context = request->context;
    struct sip_requests *r = context->requests;
    requests_make_keys(o, sip_requests_buffer(r));
    struct server_txn *txn = hashmap_find(&r->txns, requests_key(&o->request_key));
    if (!txn)
        return false;
    if (txn->branch_key != o->branch_key) {
        sip_incoming_reply_status(request, 482, "This request has arrived by another path");
        return true;
    }
    metric_add(r->absorbed, 1);
    if (sip_txn_server_step(&txn->state, SIP_TXN_REQUEST, loop_now_ms(context->loop)) ==
        SIP_TXN_SEND)
        (void)sip_transport_send(context->transport, &request->source,
                                 span_of(txn->response, txn->size));
    requests_release(o);
    return true;
}

bool sip_requests_begin(struct sip_incoming *request)
{
    struct open_request *o = CONTAINER_OF(request, struct open_request, incoming);
    struct sip_requests *r = request->context->requests;
    if (r->open_count >= SIP_REQUESTS_OPEN_MAX) {
        metric_add(r->overloads, 1);
        sip_incoming_reply_status(request, 503, "Too many requests are in progress");
        return false;
    }
    LIST_INSERT_HEAD(&r->open, o, entry);
    r->open_count++;
    if (request->admitted == SIP_ADMIT_ANYONE)
        return true;
    o->txn = mem_zeroed(1, sizeof(*o->txn));
    o->txn->request_key = o->request_key;
    o->txn->branch_key = o->branch_key;
    o->txn->state = sip_txn_server(request->source.transport != SIP_HOP_UDP,
                                   loop_now_ms(request->context->loop));
    hashmap_set(&r->txns, requests_key(&o->request_key), o->txn);
    metric_add(r->txn_gauge, 1);
    return true;
}

struct strbuf *sip_requests_buffer(struct sip_requests *requests)
{
    strbuf_clear(&requests->text);
    return &requests->text;
}

void sip_requests_complete(struct sip_incoming *request, unsigned status)
{
    struct open_request *o = CONTAINER_OF(request, struct open_request, incoming);
    const struct sip_context *context = request->context;
    struct sip_requests *r = context->requests;
    if (!o->txn || sip_txn_server_step(&o->txn->state, SIP_TXN_FINAL,
                                       loop_now_ms(context->loop)) == SIP_TXN_SEND) {
        metric_add(r->responses[status / 100], 1);
        (void)sip_transport_send(context->transport, &request->source, strbuf_span(&r->text));
    }
    if (status < 300 && request->admitted == SIP_ADMIT_USER &&
        (o->message->method == SIP_MSG_REGISTER || o->message->method == SIP_MSG_SUBSCRIBE))
        sip_keepalive_start(r->keepalives, request);
    if (o->txn && o->txn->state.state == SIP_TXN_COMPLETED)
        requests_keep(r, o->txn);
    else if (o->txn)
        requests_drop_txn(r, o->txn);
    requests_release(o);
}

struct sip_requests *sip_requests_new(struct sip_context *context)
{
    struct sip_requests *r = mem_zeroed(1, sizeof(*r));
    r->context = context;
    r->keepalives = sip_keepalive_new(context);
    r->timer = (struct wheel_timer){.expired = requests_timer_expired, .arg = r};
    for (int i = 2; i < REQUESTS_CLASSES; i++)
        r->responses[i] = metric_counter("sip_responses_total", "SIP responses sent, by class.",
                                         "class", (char[]){(char)('0' + i), 'x', 'x', '\0'});
    r->absorbed = metric_counter("sip_retransmissions_total",
                                 "SIP requests that were received more than once.");
    r->overloads = metric_counter("sip_overloads_total",
                                  "SIP requests refused because too many were in progress.");
    r->txn_gauge =
        metric_gauge("sip_transactions", "SIP server transactions, open or completed.");
    return r;
}

void sip_requests_free(struct sip_requests *requests)
{
    while (!LIST_EMPTY(&requests->open))
        sip_incoming_reply_status(&LIST_FIRST(&requests->open)->incoming, 503,
                                  "This node is stopping");
    while (requests->oldest)
        requests_drop_oldest(requests);
    wheel_cancel(loop_wheel(requests->context->loop), &requests->timer);
    sip_keepalive_free(requests->keepalives);
    hashmap_done(&requests->txns);
    strbuf_done(&requests->text);
    free(requests);
}
