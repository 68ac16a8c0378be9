/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/joincall.h"

#include "base/net/tlsctx.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/link/nodeclient.h"

/* The order of the callbacks:
 *
 *     start -> opened -> answered -> closed */
struct joincall {
    struct tlsctx *tls;
    struct nodeclient *client;
    struct nodecall *question; /* NULL once started */
    nodecall_done_fn done;
    void *arg;
};

static void joincall_answered(const struct nodecall_answer *answer, void *arg)
{
    struct joincall *j = arg;
    j->done(answer, j->arg);
    if (!j->question) /* otherwise the connection closed before the call started */
        nodeclient_close(j->client, UV_ECANCELED, "the call is complete");
}

static void joincall_opened(const struct node_subject *name, void *arg)
{
    struct joincall *j = arg;
    (void)name; /* any node of the cluster will do */
    nodecall_start(STEAL(j->question), j->client);
}

static void joincall_closed(int rc, const char *why, void *arg)
{
    struct joincall *j = arg;
    (void)rc;
    if (j->question)
        nodecall_fail(j->question, span_text(why));
    tlsctx_free(j->tls);
    free(j);
}

int joincall_start(const struct joincall_config *config, nodecall_done_fn done, void *arg,
                   struct joincall **ret_call)
{
    static const struct nodeclient_events events = {.opened = joincall_opened,
                                                    .closed = joincall_closed};
    const struct tlspem pem = {.ca_fingerprint = config->fingerprint};
    const struct tlsctx_config tls = {.pem = &pem,
                                      .alpn = {"h2"},
                                      .session_id_context = "presenced-link",
                                      .is_tls13_only = true,
                                      .side = TLSCTX_CLIENT};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(mem_release) struct joincall *j = mem_zeroed(1, sizeof(*j));
    int rc = tlsctx_new(&tls, &j->tls, &why);
    if (rc < 0)
        return rc;
    const struct nodeclient_config client = {.loop = config->loop,
                                             .tls = j->tls,
                                             .addresses = config->addresses,
                                             .address_count = config->address_count,
                                             .port = config->port,
                                             .events = &events,
                                             .arg = j};
    rc = nodeclient_open(&client, &j->client);
    if (rc < 0) {
        tlsctx_free(j->tls);
        return rc;
    }
    j->done = done;
    j->arg = arg;
    j->question = nodecall_new(config->loop, config->path, config->request, config->deadline_ms,
                               joincall_answered, j);
    *ret_call = STEAL(j); /* joincall_closed() frees it */
    return 0;
}

void joincall_cancel(struct joincall *j)
{
    nodeclient_close(j->client, UV_ECANCELED, "this node is stopping");
}
