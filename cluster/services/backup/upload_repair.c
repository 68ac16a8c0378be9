/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_repair.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
#include "base/event/pool.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/sys/token_bucket.h"
#include "base/util/backoff.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/cluster.h"
#include "cluster/services/backup/upload_census.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_remote.h"
#include "cluster/transfer/file_service.h"

enum {
    REPAIR_POLL_MS = 500,
    REPAIR_RETRY_MAX_MS = 600000,
    REPAIR_RATE = 50000000, /* bytes per second */
    REPAIR_SLEEP_MS = 100,
};

struct upload_repair {
    struct pool_job job;
    struct services_context *services;
    struct wheel_timer timer;
    struct pool *pool; /* exists during a pass */
    uint64_t done_members, pause_ms;
    struct atomic_cell is_closed;

    /* Of a pass, which owns them. */
    struct upload_census census;
    struct token_bucket rate;
    uint64_t members, copied;
    int rc;
};

/* ---- One pass, on the pool's thread ------------------------------------------------------ */

static int repair_file(struct upload_repair *r, const char *id)
{
    uint64_t nodes[CLUSTER_NODES_MAX];
    struct file_store_label label;
    const size_t count = r->census.node_count - 1;
    int fd = -1, rc = ERR_NOT_FOUND;
    if (file_store_open(r->services->node->data_dir, span_text(id), &label, &fd) < 0)
        return 0; /* expired or damaged */
    (void)close(fd);
    for (size_t i = 0; i < count; i++)
        nodes[i] = r->census.nodes[i + 1].id;
    file_service_order(span_text(id), nodes, count);
    for (size_t i = 0; rc < 0 && i < count && !atomic_cell_get(&r->is_closed); i++)
        rc = file_remote_copy(cluster_files(r->services->cluster), nodes[i], id, &label);
    r->copied += rc == 0;
    const uint64_t until_ms =
        monoclock_ms() +
        token_bucket_charge(&r->rate, REPAIR_RATE, REPAIR_RATE, label.size, monoclock_ms());
    while (monoclock_ms() < until_ms && !atomic_cell_get(&r->is_closed))
        uv_sleep(REPAIR_SLEEP_MS);
    return rc;
}

/* Continues after a file that cannot be copied, but not without a node's list. */
static void repair_folders(struct upload_repair *r)
{
    struct upload_census *c = &r->census;
    for (unsigned folder = 0; folder < FILE_STORE_FOLDERS; folder++) {
        bool must_stop = atomic_cell_get(&r->is_closed);
        upload_census_list(c, folder);
        for (size_t i = 0; i < c->node_count; i++)
            must_stop = must_stop || c->nodes[i].is_missing;
        for (size_t i = 0, count = 0; i < c->count && !must_stop; i += count) {
            count = upload_census_group(c, i);
            const int rc =
                count == 1 && c->copies[i].node == 0 ? repair_file(r, c->copies[i].id) : 0;
            r->rc = rc < 0 ? rc : r->rc;
            must_stop = atomic_cell_get(&r->is_closed);
        }
        if (must_stop) {
            r->rc = ERR_CLOSED;
            return;
        }
    }
}

static void repair_pass(struct pool_job *job)
{
    struct upload_repair *r = CONTAINER_OF(job, struct upload_repair, job);
    CLEANUP(strbuf_done) struct strbuf path = {0};
    char wanted[32], recorded[sizeof(wanted)] = "";
    strbuf_printf(&path, "%s/uploads", r->services->node->data_dir);
    if (access(path.data, F_OK) < 0)
        return;
    strbuf_add_text(&path, "/.members");
    (void)snprintf(wanted, sizeof(wanted), "%016" PRIx64 "\n", r->members);
    FILE *file = fopen(path.data, "re");
    if (file) {
        (void)!fgets(recorded, sizeof(recorded), file);
        (void)fclose(file);
    }
    if (strcmp(recorded, wanted) == 0)
        return;
    repair_folders(r);
    upload_census_done(&r->census);
    file = r->rc == 0 ? fopen(path.data, "we") : NULL;
    if (file) { /* if this is lost, the pass is repeated */
        (void)fputs(wanted, file);
        (void)fclose(file);
    }
}

/* ---- The admin loop ---------------------------------------------------------------------- */

static void repair_later(struct upload_repair *r, uint64_t ms)
{
    struct loop *loop = r->services->loop;
    if (!atomic_cell_get(&r->is_closed))
        loop_timer_after(loop, &r->timer, ms);
}

static void repair_returned(struct message *self, void *owner)
{
    struct upload_repair *r = CONTAINER_OF(self, struct upload_repair, job.done);
    (void)owner;
    pool_free(STEAL(r->pool));
    if (r->copied > 0)
        log_info("files: uploads copied to a second node", LOG_U64("count", r->copied));
    if (r->rc < 0 && r->pause_ms == REPAIR_RETRY_MAX_MS)
        log_warn("files: some uploads have no second copy", LOG_RC(r->rc));
    r->done_members = r->rc == 0 ? r->members : 0;
    r->pause_ms =
        backoff_next(r->rc == 0 ? 0 : r->pause_ms, REPAIR_POLL_MS, REPAIR_RETRY_MAX_MS);
    repair_later(r, r->pause_ms);
    services_context_release(r->services);
}

static void repair_kept(struct message *self)
{
    (void)self; /* the module's state */
}

static void repair_poll(struct wheel_timer *timer, void *arg)
{
    struct upload_repair *r = arg;
    bool is_complete = true;
    (void)timer;
    upload_census_init(&r->census, r->services);
    r->members = 0;
    for (size_t i = 1; i < r->census.node_count; i++) {
        r->members += r->census.nodes[i].id; /* ids are random */
        is_complete = is_complete && !r->census.nodes[i].is_missing;
    }
    r->rc = 0;
    r->copied = 0;
    r->rate.at_ms = monoclock_ms();
    r->job = (struct pool_job){.done = {.deliver = repair_returned, .discard = repair_kept},
                               .work = repair_pass,
                               .home = r->services->loop};
    if (r->census.node_count > 1 && is_complete && r->members != r->done_members &&
        pool_new(1, 1, &r->pool) == 0 && pool_submit(r->pool, &r->job) == 0) {
        services_context_hold(r->services);
        return;
    }
    pool_free(STEAL(r->pool));
    repair_later(r, REPAIR_POLL_MS);
}

static void *repair_open(struct services_context *services)
{
    struct upload_repair *r = mem_zeroed(1, sizeof(*r));
    r->services = services;
    r->pause_ms = REPAIR_POLL_MS;
    r->timer = (struct wheel_timer){.expired = repair_poll, .arg = r};
    if (services->cluster && services->node->role == NODE_CONFIG_FULL)
        repair_later(r, REPAIR_POLL_MS);
    return r;
}

static void repair_close(void *state)
{
    struct upload_repair *r = state;
    atomic_cell_set(&r->is_closed, true);
    wheel_cancel(loop_wheel(r->services->loop), &r->timer);
}

const struct services_module upload_repair_module = {
    .open = repair_open, .close = repair_close, .free = free};
