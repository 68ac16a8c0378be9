/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/im_commit.h"

#include "base/util/mem.h"
#include "node/im/core/im_worker.h"

struct im_commit {
    struct im_worker *worker;
    commit_send_fn done;
    void *arg;
};

static void im_commit_answered(int rc, const Store__Result *result, void *arg)
{
    struct im_commit *c = arg;
    struct im_worker *w = c->worker;
    if (c->done)
        c->done(rc, result, c->arg);
    free(c);
    w->pending--;
    im_worker_settled(w);
}

void im_commit(struct im_worker *w, const Store__Command *command, commit_send_fn done,
               void *arg)
{
    struct im_commit *c = mem_zeroed(1, sizeof(*c));

    *c = (struct im_commit){.worker = w, .done = done, .arg = arg};
    w->pending++;
    commit_send(im_replica(w->im), w->loop, command, im_commit_answered, c);
}
