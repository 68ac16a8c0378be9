/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/pgfeed/pgfeed_probe.h"

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_probe.h"
#include "cluster/services/pgfeed/pgfeed_schema.h"
#include "proto/rpc/object/kinds_feed.h"

enum { PROBE_SILENCE_MS = 12000 }; /* longer than the wait for a lock */

static bool probe_open(struct object_probe *p, struct pgfeed_conn *c)
{
    const Admin__Feed *feed = p->object;
    const struct {
        const char *name, *text;
    } steps[PGFEED_CONN_OPEN] = {
        [PGFEED_CONN_RESOLVE] = {"resolve", "the host has an address"},
        [PGFEED_CONN_CONNECT] = {"connect", "the server accepts the connection"},
        [PGFEED_CONN_TLS] = {"tls", feed->plaintext ? "not used: messages travel in clear text"
                                                    : "the server's certificate is trusted"},
        [PGFEED_CONN_LOGIN] = {"login", "the server accepts the role"},
    };

    (void)pgfeed_conn_open(c, feed);
    for (enum pgfeed_conn_step step = 0; step < PGFEED_CONN_OPEN; step++)
        if (!object_probe_step(p, steps[step].name, step < c->step, "%s",
                               step < c->step ? steps[step].text : strbuf_span(&c->error).ptr))
            return false;
    return true;
}

static void probe_work(struct object_probe *probe)
{
    CLEANUP(pgfeed_conn_done)
    struct pgfeed_conn c = {.cancel = &probe->services->check_cancel,
                            .silence_ms = PROBE_SILENCE_MS};
    struct pgfeed_schema schema;

    if (!probe_open(probe, &c))
        return;
    if (pgfeed_conn_run(&c, "cannot begin", PGFEED_CONN_BEGIN) &&
        pgfeed_schema_prepare(&c, &schema))
        (void)object_probe_step(probe, "tables", true, "%s",
                                schema.created_count ? "the missing tables can be created"
                                                     : "the tables are usable");
    else
        (void)object_probe_step(probe, "tables", false, "%s", strbuf_span(&c.error).ptr);
}

void pgfeed_probe_test(struct rpc_call *call, const Admin__FeedRequest *request)
{
    struct object_probe *probe = object_probe_begin(call, &kinds_feed);

    (void)request;
    if (!probe)
        return;
    probe->server = ((const Admin__Feed *)probe->object)->host;
    object_probe_run(probe, probe_work);
}
