/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_probe.h"

#include <inttypes.h>

#include "base/net/bytestream.h"
#include "base/net/dial.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/telephony/phone/phone_admission.h"

enum { PROBE_TIMEOUT_MS = 5000, PROBE_SIPS_PORT = 5061 };

struct phone_probe {
    struct rpc_call *call;
    struct services_context *services;
    struct tls_context *tls;
    struct dial *dial;
    struct bytestream *stream;
    struct sockaddr_storage address;
    struct wheel_timer timeout;
    bool is_decided;
    const char *fault;
    phone_probe_done_fn done;
    void *arg;
};

/* The first outcome counts. what NULL: success. */
static void probe_decide(struct phone_probe *p, const char *what, const char *why)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};

    if (what && !p->is_decided) {
        strbuf_printf(&text, "%s: %s", what, why);
        p->fault = utf8_printable(text.data, &p->call->arena);
    }
    p->is_decided = true;
    if (p->stream)
        bytestream_abort(p->stream);
}

static void probe_ended(int rc, void *arg)
{
    struct phone_probe *p = arg;
    struct services_context *services = p->services;

    p->stream = NULL;
    probe_decide(p, "there is no SIP connection to it over TLS", err_name(rc));
    wheel_cancel(loop_wheel(p->services->loop), &p->timeout);
    tls_context_free(p->tls);
    p->done(p->fault, p->arg);
    services_context_release(services);
}

static void probe_expired(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    probe_decide(arg, "its SIP port does not answer", err_name(ERR_TIMEOUT));
}

/* OPTIONS is answered for everybody, so this fetches the state of a user who does not exist. */
static void probe_subscribe(void *arg)
{
    CLEANUP(strbuf_done) struct strbuf request = {0};
    struct phone_probe *p = arg;
    const SSL *ssl = bytestream_tls(p->stream);
    struct phone_admission *admission = phone_admission_new(p->services->replica);
    const struct phone_admission_source source = {.address = &p->address,
                                                  .is_tls = true,
                                                  .certificate = SSL_get0_peer_certificate(ssl),
                                                  .chain = SSL_get_peer_cert_chain(ssl)};
    const struct phone_admission_verdict verdict = phone_admission_check(admission, &source);
    uint64_t id = 0;

    entropy_fill(&id, sizeof(id));
    strbuf_printf(&request,
                  "SUBSCRIBE sip:connection-test@presenced.invalid SIP/2.0\r\n"
                  "Via: SIP/2.0/TLS presenced.invalid;branch=z9hG4bK%" PRIx64 "\r\n"
                  "From: <sip:presenced@presenced.invalid>;tag=1\r\n"
                  "To: <sip:connection-test@presenced.invalid>\r\n"
                  "Contact: <sip:presenced.invalid;transport=tls>\r\n"
                  "Call-ID: %" PRIx64 "\r\nCSeq: 1 SUBSCRIBE\r\nMax-Forwards: 70\r\n"
                  "Event: presence\r\nExpires: 0\r\nContent-Length: 0\r\n\r\n",
                  id, id);
    if (verdict.is_trusted)
        bytestream_write(p->stream, strbuf_span(&request));
    else
        probe_decide(p, "this cluster does not admit it", verdict.reason);
    phone_admission_free(admission);
}

static void probe_received(struct span bytes, void *arg)
{
    struct phone_probe *p = arg;
    const char *line = arena_text(&p->call->arena, span_first(bytes, span_index(bytes, '\r')));

    if (span_has_prefix(bytes, SPAN("SIP/2.0 404 ")))
        probe_decide(p, NULL, NULL);
    else if (span_has_prefix(bytes, SPAN("SIP/2.0 403 ")))
        probe_decide(p, "its trunk does not admit this node's address or certificate",
                     "give the CA of this cluster to `trunk update --ca-certificate` there");
    else if (!span_has_prefix(bytes, SPAN("SIP/2.0 100 ")))
        probe_decide(p, "it refuses subscriptions", line ? line : "its answer is not SIP");
}

static void probe_dialled(int fd, void *arg)
{
    static const struct bytestream_events events = {
        .opened = probe_subscribe, .received = probe_received, .closed = probe_ended};
    struct phone_probe *p = arg;
    socklen_t size = sizeof(p->address);
    const int rc = fd < 0 ? fd : bytestream_open(p->services->loop, fd, &events, p, &p->stream);

    if (rc < 0) {
        probe_ended(rc, p);
        return;
    }
    (void)getpeername(fd, (struct sockaddr *)&p->address, &size);
    loop_timer_after(p->services->loop, &p->timeout, PROBE_TIMEOUT_MS);
    if (bytestream_start_tls(p->stream, p->tls) < 0)
        bytestream_abort(p->stream);
}

void phone_probe_run(struct rpc_call *call, const Admin__PresenceGateway *gateway,
                     phone_probe_done_fn done, void *arg)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct phone_probe *p = arena_zeroed(&call->arena, sizeof(*p));
    struct services_context *services = services_context_of(call);
    const struct node_config *node = services->node;
    const struct tls_context_config config = {.cert_file = node->tls.cert,
                                              .key_file = node->tls.key,
                                              .session_id_context = "sip",
                                              .side = TLS_CONTEXT_CLIENT};
    char source[NODE_CONFIG_ADDRESS_SIZE];

    *p = (struct phone_probe){.call = call,
                              .services = services,
                              .timeout = {.expired = probe_expired, .arg = p},
                              .done = done,
                              .arg = arg};
    if (tls_context_new(&config, &p->tls, &why) < 0) {
        done(why.data, arg);
        return;
    }
    services_context_hold(services);
    (void)dial_start(services->loop, (const char *const[]){gateway->address}, 1,
                     gateway->port ? (uint16_t)gateway->port : PROBE_SIPS_PORT,
                     PROBE_TIMEOUT_MS, probe_dialled, p, &p->dial);
    if (node_config_bind_address(&node->listeners.sip, strchr(gateway->address, ':'), source))
        dial_set_source(p->dial, source);
}
