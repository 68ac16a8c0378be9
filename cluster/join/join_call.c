/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/join_call.h"

#include "base/net/tls_context.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"

/* The order of the callbacks:
 *
 *     start -> opened -> answered -> closed */
struct join_call {
    struct tls_context *tls;
    struct node_client *client;
    struct node_call *call; /* NULL once started */
    node_call_done_fn done;
    void *arg;
};

static void join_call_answered(const struct node_call_answer *answer, void *arg)
{
    struct join_call *j = arg;
    j->done(answer, j->arg);
    if (!j->call) /* otherwise the connection closed before the call started */
        node_client_close(j->client, UV_ECANCELED, "the call is complete");
}

static void join_call_opened(const struct node_subject *name, void *arg)
{
    struct join_call *j = arg;
    (void)name; /* any node of the cluster will do */
    node_call_start(STEAL(j->call), j->client);
}

static void join_call_closed(int rc, const char *why, void *arg)
{
    struct join_call *j = arg;
    (void)rc;
    if (j->call)
        node_call_fail(j->call, span_text(why));
    tls_context_free(j->tls);
    free(j);
}

int join_call_start(const struct join_call_config *config, node_call_done_fn done, void *arg,
                    struct join_call **ret_call)
{
    static const struct node_client_events events = {.opened = join_call_opened,
                                                     .closed = join_call_closed};
    const struct tls_pem pem = {.ca_fingerprint = config->fingerprint};
    const struct tls_context_config tls = {.pem = config->pem ? config->pem : &pem,
                                           .alpn = {"h2"},
                                           .session_id_context = "presenced-link",
                                           .is_tls13_only = true,
                                           .side = TLS_CONTEXT_CLIENT};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(mem_release) struct join_call *j = mem_zeroed(1, sizeof(*j));
    int rc = tls_context_new(&tls, &j->tls, &why);
    if (rc < 0)
        return rc;
    const struct node_client_config client = {.loop = config->loop,
                                              .tls = j->tls,
                                              .addresses = config->addresses,
                                              .address_count = config->address_count,
                                              .port = config->port,
                                              .events = &events,
                                              .arg = j};
    rc = node_client_open(&client, &j->client);
    if (rc < 0) {
        tls_context_free(j->tls);
        return rc;
    }
    j->done = done;
    j->arg = arg;
    j->call = node_call_new(config->loop, config->path, config->request, config->deadline_ms,
                            join_call_answered, j);
    *ret_call = STEAL(j); /* join_call_closed() frees it */
    return 0;
}

void join_call_cancel(struct join_call *j)
{
    node_client_close(j->client, UV_ECANCELED, "this node is stopping");
}
