/* SPDX-License-Identifier: Apache-2.0 */
/* Test fixture: the cluster of imcluster.h, in which N1 has the real spool and can lose its
 * quorum. The nodes share one replica, so the others go on committing. */
#pragma once

#include "node/im/core/im_worker.h"
#include "node/im/spool/spool.h"
#include "replication/replica.h"
#include "tests/support/imcluster.h"

static inline struct spool *imspool_of(const struct test *t)
{
    return t->c.nodes[N1].im->config.spool;
}

static inline int imspool_setup(void **state)
{
    struct strbuf why = {0};
    imcluster_setup(state);
    const struct imworld *w = &((struct test *)*state)->c.nodes[N1];
    if (spool_open(w->dir.path, w->replica, &w->im->config.spool, &why) < 0)
        fail_msg("%s", why.data);
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        im_worker_at(w->im, i)->has_spool = true;
    return 0;
}

/* Puts N1's workers into degraded mode. Its spool commits nothing meanwhile. */
static inline void imspool_lose_quorum(struct test *t)
{
    const struct imworld *w = &t->c.nodes[N1];
    const struct impairment_verdict stalled = {.is_replica_stalled = true,
                                               .has_quorum_elsewhere = true};
    replica_status_set_health(w->replica, &stalled);
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        im_worker_at(w->im, i)->degraded.is_on = true;
}

static inline bool imspool_is_degraded(const struct test *t)
{
    for (unsigned i = 0; i < IMWORLD_WORKERS; i++)
        if (im_worker_at(t->c.nodes[N1].im, i)->degraded.is_on)
            return true;
    return spool_is_catching_up(imspool_of(t));
}

/* Returns when the spooled messages are committed. */
static inline void imspool_regain_quorum(struct test *t)
{
    replica_status_set_health(t->c.nodes[N1].replica, &(struct impairment_verdict){0});
    IMWORLD_UNTIL(&t->c.nodes[N1], !imspool_is_degraded(t));
}

static inline int imspool_teardown(void **state)
{
    struct test *t = *state;
    struct spool *spool = imspool_of(t);
    imworld_close_workers(&t->c.nodes[N1]);
    spool_halt(spool);
    imcluster_teardown(state);
    spool_free(spool);
    return 0;
}
