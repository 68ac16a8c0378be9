/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_jobs.h"

#include <stdlib.h>

#include "base/sys/monoclock.h"
#include "base/util/mem.h"
#include "cluster/services/config/node_config.h"
#include "node/node_monitor.h"
#include "node/retention.h"
#include "node/ticket_keys.h"
#include "node/upload_expiry.h"

enum { JOBS_RETENTION_MS = 60000 }; /* delay before the first retention run */

struct node_jobs {
    struct node_monitor *watch;
    struct retention *retention;
    struct ticket_keys *tickets;
    struct upload_expiry *files;
    void (*closed)(void *arg);
    void *arg;
};

static void jobs_tickets_changed(const struct tls_context_ticket_key *current,
                                 const struct tls_context_ticket_key *previous, void *arg)
{
    const struct node_jobs *jobs = arg;
    node_monitor_set_tickets(jobs->watch, current, previous);
}

struct node_jobs *node_jobs_open(struct loop *loop, struct replica *replica,
                                 struct node_monitor *watch, const struct node_config *config)
{
    struct node_jobs *jobs = mem_zeroed(1, sizeof(*jobs));
    const struct retention_config retention = {.loop = loop,
                                               .replica = replica,
                                               .node = config->name,
                                               .first_ms = JOBS_RETENTION_MS,
                                               .now_us = monoclock_earliest_us};
    const struct ticket_keys_config tickets = {.loop = loop,
                                               .replica = replica,
                                               .now_us = monoclock_wall_us,
                                               .changed = jobs_tickets_changed,
                                               .arg = jobs};
    const struct upload_expiry_config files = {.loop = loop,
                                               .replica = replica,
                                               .data_dir = config->data_dir,
                                               .node = config->name,
                                               .first_ms = JOBS_RETENTION_MS,
                                               .now_us = monoclock_earliest_us};
    jobs->watch = watch;
    jobs->retention = retention_open(&retention);
    jobs->tickets = ticket_keys_open(&tickets);
    jobs->files = upload_expiry_open(&files);
    return jobs;
}

static void jobs_files_closed(void *arg)
{
    struct node_jobs *jobs = arg;
    jobs->closed(jobs->arg);
    free(jobs);
}

static void jobs_tickets_closed(void *arg)
{
    struct node_jobs *jobs = arg;
    upload_expiry_close(jobs->files, jobs_files_closed, jobs);
}

static void jobs_retention_closed(void *arg)
{
    struct node_jobs *jobs = arg;
    ticket_keys_close(jobs->tickets, jobs_tickets_closed, jobs);
}

void node_jobs_close(struct node_jobs *jobs, void (*closed)(void *arg), void *arg)
{
    if (!jobs) {
        closed(arg);
        return;
    }
    jobs->closed = closed;
    jobs->arg = arg;
    retention_close(jobs->retention, jobs_retention_closed, jobs);
}
