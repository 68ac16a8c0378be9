/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_rejoin.h"

#include <errno.h>
#include <glob.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/event/pool.h"
#include "base/sys/dir_tree.h"
#include "base/sys/faults.h"
#include "base/sys/log.h"
#include "base/sys/restart.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "cluster/join/rejoin.h"
#include "cluster/pki/node_file.h"
#include "cluster/services/config/node_config.h"
#include "node/node_cluster.h"
#include "node/node_dir.h"
#include "node/node_identity.h"
#include "node/node_recovery.h"
#include "node/presence_node.h"
#include "replication/former_log.h"
#include "replication/replica.h"

enum { NODE_REJOIN_FAILURES_MAX = 3 }; /* logs lost in a row: the disk is at fault */

static void node_rejoin_path(struct strbuf *path, const char *data_dir, uint64_t id)
{
    strbuf_printf(path, "%s/former-%016" PRIx64, data_dir, id);
}

/* Lists the paths in data_dir that match the wildcard. Release the list with globfree(). */
static void node_rejoin_list(const char *data_dir, const char *wildcard, glob_t *ret_found)
{
    CLEANUP(strbuf_done) struct strbuf pattern = {0};
    for (const char *c = data_dir; *c; c++)
        strbuf_printf(&pattern, "%s%c", strchr("*?[\\", *c) ? "\\" : "", *c);
    strbuf_printf(&pattern, "/%s", wildcard);
    *ret_found = (glob_t){0};
    (void)glob(pattern.data, 0, NULL, ret_found);
}

/* Tests end the process between two steps. */
static void node_rejoin_step_done(void)
{
    if (FAULT("rejoin.crash"))
        _exit(PRESENCE_NODE_EXIT_STORE_FAILED);
}

void node_rejoin_begin(const struct node_config *config, const char *why)
{
    CLEANUP(strbuf_done) struct strbuf dir = {0}, error = {0};
    CLEANUP(globfree) glob_t earlier;
    uint64_t id = 0;
    node_rejoin_list(config->data_dir, "former-*/cluster/reason", &earlier);
    if (!config->listeners.link.is_enabled || !rejoin_has_members(config->data_dir)) {
        log_error(
            "node: the Raft log is lost, and no other node has a copy", LOG_STR("why", why),
            LOG_STR(
                "hint",
                "`presenced --salvage FILE` begins a new log from the state; if that fails, "
                "move data_dir away, start the node, and run `presencectl cluster restore`"));
        return;
    }
    int rc = node_identity_load(config->data_dir, &id, &error);
    node_rejoin_path(&dir, config->data_dir, id);
    if (rc == 0 && earlier.gl_pathc >= NODE_REJOIN_FAILURES_MAX) {
        strbuf_add_text(&error, "that has happened three times in a row");
        rc = ERR_STORAGE;
    }
    if (rc == 0)
        rc = node_dir_make(dir.data, 0700, &error);
    if (rc == 0)
        rc = node_file_write(dir.data, "reason", span_text(why), &error);
    if (rc == 0)
        rc = dir_tree_sync(dir.data);
    if (rc == 0)
        rc = dir_tree_sync(config->data_dir);
    if (rc < 0) {
        log_error("node: the Raft log is lost, and the node cannot join again",
                  LOG_STR("why", why), LOG_STR("cause", strbuf_span(&error).ptr), LOG_RC(rc),
                  LOG_STR("hint", "repair or replace the disk, and replace the node"));
        return;
    }
    log_error("node: the Raft log is lost or outdated, restarting to join again under a new id",
              LOG_STR("why", why));
    node_rejoin_step_done();
    restart_process(config->file);
}

static void node_rejoin_waiting(const char *why)
{
    static char logged[CLUSTER_TEXT_SIZE];
    if (strncmp(logged, why, sizeof(logged) - 1) != 0)
        log_info("node: waiting to join again", LOG_STR("why", why));
    (void)snprintf(logged, sizeof(logged), "%s", why);
    if (sd_watchdog_enabled(0, NULL) > 0)
        (void)sd_notify(0, "WATCHDOG=1");
}

static void node_rejoin_stopped(int number)
{
    (void)number;
    _exit(PRESENCE_NODE_EXIT_STOPPED);
}

/* Steps 2 and 3. */
static int node_rejoin_ask(const struct node_config *config, const char *version,
                           const char *dir, struct strbuf *why, struct strbuf *hint)
{
    CLEANUP(strbuf_done) struct strbuf certificate = {0};
    const char *addresses[NODE_CONFIG_ADDRESSES_MAX];
    struct cluster_formation formation = {0};
    node_cluster_formation(config, &formation);
    const struct join_client_self self = {.data_dir = dir,
                                          .seeds = formation.seeds,
                                          .seed_count = formation.seed_count,
                                          .node_id = node_identity_make(),
                                          .node_name = config->name,
                                          .addresses = addresses,
                                          .address_count =
                                              node_config_link_addresses(config, addresses),
                                          .port = (uint16_t)config->listeners.link.port,
                                          .is_witness = config->role == NODE_CONFIG_WITNESS,
                                          .kind = node_config_kind_name(config),
                                          .version = version};
    int rc = rejoin_run(config->data_dir, self, node_rejoin_waiting, why, hint);
    if (rc == ERR_FOREIGN) {
        log_warn("node: it was removed from the cluster, so it starts empty and keeps its "
                 "spool and uploads",
                 LOG_STR("hint",
                         "`presencectl node token` on a member, `presencectl node join` here"));
        strbuf_printf(&certificate, "%s/cluster/node.pem", dir); /* of an earlier attempt */
        rc = dir_tree_remove(certificate.data);
    }
    if (rc < 0)
        return rc;
    strbuf_clear(why);
    strbuf_clear(hint);
    node_rejoin_step_done();
    return node_identity_save(dir, self.node_id, why);
}

static int node_rejoin_move(const char *data_dir, const char *wildcard, const char *dir,
                            struct strbuf *why)
{
    CLEANUP(globfree) glob_t found;
    node_rejoin_list(data_dir, wildcard, &found);
    for (size_t i = 0; i < found.gl_pathc; i++) {
        CLEANUP(strbuf_done) struct strbuf target = {0};
        strbuf_printf(&target, "%s%s", dir, strrchr(found.gl_pathv[i], '/'));
        if (rename(found.gl_pathv[i], target.data) < 0)
            return node_dir_failed("cannot move", found.gl_pathv[i], why);
    }
    node_rejoin_step_done();
    const int rc = dir_tree_sync(dir);
    return rc < 0 ? rc : dir_tree_sync(data_dir);
}

/* Steps 4 and 5. */
static int node_rejoin_install(const char *data_dir, const char *dir, struct strbuf *why)
{
    CLEANUP(node_cert_done) struct node_cert cert = {0};
    uint64_t id = 0;
    node_rejoin_step_done();
    int rc = node_identity_load(dir, &id, why);
    if (rc == 0)
        rc = node_rejoin_move(data_dir, "raftdb*", dir, why);
    if (rc == 0)
        rc = node_rejoin_move(data_dir, "statedb*", dir, why);
    if (rc == 0)
        rc = node_cert_load(dir, &cert, why);
    if (rc == 1)
        rc = node_cert_save(data_dir, &cert, why);
    node_rejoin_step_done();
    return rc < 0 ? rc : node_identity_save(data_dir, id, why);
}

int node_rejoin_run(const struct node_config *config, const char *version)
{
    CLEANUP(strbuf_done)
    struct strbuf dir = {0}, id_path = {0}, reason = {0}, why = {0}, hint = {0};
    uint64_t id = 0;
    if (node_identity_load(config->data_dir, &id, &why) < 0)
        return 0; /* the start reports it */
    node_rejoin_path(&dir, config->data_dir, id);
    int rc = node_file_read(dir.data, "reason", &reason, &why);
    if (rc == 0)
        return 0;
    (void)signal(SIGTERM, node_rejoin_stopped);
    (void)sd_notify(0, "READY=1\nSTATUS=joining again: its Raft log is lost or outdated");
    strbuf_printf(&id_path, "%s/node-id", dir.data);
    if (rc > 0 && access(id_path.data, F_OK) != 0)
        rc = node_rejoin_ask(config, version, dir.data, &why, &hint);
    if (rc >= 0)
        rc = node_rejoin_install(config->data_dir, dir.data, &why);
    if (rc == 0) {
        log_info("node: it has a new id", LOG_STR("old_files", dir.data));
        return 0;
    }
    log_error("node: the Raft log is lost, and the node cannot join again",
              LOG_STR("why", strbuf_span(&reason).ptr), LOG_STR("cause", strbuf_span(&why).ptr),
              LOG_STR("hint", strbuf_span(&hint).ptr), LOG_RC(rc));
    return rc == ERR_DENIED ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                            : PRESENCE_NODE_EXIT_CANNOT_START;
}

int node_rejoin_confirm(const struct node_config *config)
{
    CLEANUP(strbuf_done) struct strbuf dir = {0}, reason = {0}, why = {0};
    uint64_t id = 0;
    int rc = node_recovery_begin(config, &id, &why);
    node_rejoin_path(&dir, config->data_dir, id);
    if (rc == 0)
        rc = node_file_read(dir.data, "reason", &reason, &why);
    if (rc == 0)
        strbuf_add_text(&why, "this node is not waiting to join again");
    if (rc != 1 || node_file_write(dir.data, JOIN_CLIENT_CONFIRMED, SPAN(""), &why) < 0) {
        (void)fprintf(stderr, "presenced: %s\n", why.data);
        return PRESENCE_NODE_EXIT_CANNOT_START;
    }
    (void)printf("This node may take the place of %s. Start it, unless it is running.\n",
                 config->name);
    return PRESENCE_NODE_EXIT_STOPPED;
}

/* ---- The old files ----------------------------------------------------------------------- */

#define NODE_REJOIN_DAMAGED  "another node's state was damaged"
#define NODE_REJOIN_UNSHARED "they may have changes that the cluster lacks"

/* `check disk` shows the reason. */
static void node_rejoin_keep(const char *dir, const char *reason)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    int rc = node_file_write(dir, "keep", span_text(reason), &why);
    if (rc < 0)
        log_error("node: cannot mark the old files as kept", LOG_STR("path", dir), LOG_RC(rc));
}

void node_rejoin_look(struct node_rejoin *r, const char *data_dir, enum cluster_damage damage)
{
    if (damage && !atomic_cell_get(&r->is_over) && !atomic_cell_get(&r->is_kept)) {
        CLEANUP(globfree) glob_t found;
        node_rejoin_list(data_dir, "former-*/statedb", &found);
        for (size_t i = 0; i < found.gl_pathc; i++) {
            char *dir = found.gl_pathv[i];
            log_warn(
                "node: another node's state is damaged, so the old state is kept",
                LOG_STR("path", dir),
                LOG_STR("hint", "it may be the only intact copy: try it before a salvage"));
            *strrchr(dir, '/') = '\0';
            node_rejoin_keep(dir, NODE_REJOIN_DAMAGED);
            (void)snprintf(r->hint, sizeof(r->hint),
                           "its old state in data_dir%.32s/statedb may be intact; before a "
                           "salvage, see \"The last copy\" in the manual's damage.md",
                           strrchr(dir, '/'));
        }
        atomic_cell_set(found.gl_pathc > 0 ? &r->is_kept : &r->is_over, true);
    }
    atomic_cell_set(&r->is_blocked, damage == CLUSTER_DAMAGE_ALL &&
                                        atomic_cell_get(&r->is_kept) &&
                                        !atomic_cell_get(&r->is_over));
}

struct node_rejoin_cleanup {
    struct pool_job job;
    glob_t found;
    bool is_kept;
    const char *node_name;
    struct replica *replica;
};

/* NULL if the directory may be deleted. */
static const char *node_rejoin_why_keep(const struct node_rejoin_cleanup *cleanup,
                                        const char *dir)
{
    if (cleanup->is_kept)
        return NODE_REJOIN_DAMAGED;
    return former_log_is_needed(dir, strtoull(strrchr(dir, '-') + 1, NULL, 16),
                                cleanup->node_name, replica_view(cleanup->replica),
                                replica_applied(cleanup->replica))
               ? NODE_REJOIN_UNSHARED
               : NULL;
}

static void node_rejoin_delete(struct pool_job *job)
{
    const struct node_rejoin_cleanup *cleanup =
        CONTAINER_OF(job, struct node_rejoin_cleanup, job);
    for (size_t i = 0; i < cleanup->found.gl_pathc; i++) {
        CLEANUP(strbuf_done) struct strbuf mark = {0}, reason = {0}, why = {0};
        const char *dir = cleanup->found.gl_pathv[i];
        const bool is_marked = node_file_read(dir, "keep", &mark, &why) != 0;
        const char *cause =
            is_marked ? strbuf_span(&mark).ptr : node_rejoin_why_keep(cleanup, dir);
        if (!cause) {
            const int rc = dir_tree_remove(dir);
            log_info("node: joined again, deleted the old files", LOG_STR("path", dir),
                     LOG_RC(rc));
            continue;
        }
        if (!is_marked)
            node_rejoin_keep(dir, cause);
        strbuf_printf(&reason, "%s/cluster/reason", dir);
        (void)unlink(reason.data);
        log_warn("node: the old files are kept", LOG_STR("why", cause), LOG_STR("path", dir),
                 LOG_STR("hint", "delete them if no data was lost"));
    }
}

static void node_rejoin_discard(struct message *done)
{
    struct node_rejoin_cleanup *cleanup =
        CONTAINER_OF(done, struct node_rejoin_cleanup, job.done);
    globfree(&cleanup->found);
    free(cleanup);
}

static void node_rejoin_deleted(struct message *done, void *owner)
{
    (void)owner;
    node_rejoin_discard(done);
}

void node_rejoin_finish(struct node_rejoin *r, const struct node_config *config,
                        struct replica *replica, struct pool *pool, struct loop *home)
{
    struct replica_status status;
    replica_status(replica, &status);
    struct node_rejoin_cleanup *cleanup = mem_zeroed(1, sizeof(*cleanup));
    cleanup->job = (struct pool_job){
        .done = {.deliver = node_rejoin_deleted, .discard = node_rejoin_discard},
        .work = node_rejoin_delete,
        .home = home};
    atomic_cell_set(&r->is_over, true);
    cleanup->node_name = config->name;
    cleanup->replica = replica;
    cleanup->is_kept = atomic_cell_get(&r->is_kept);
    CLEANUP(strbuf_done) struct strbuf own = {0};
    node_rejoin_list(config->data_dir, "former-*", &cleanup->found);
    node_rejoin_path(&own, config->data_dir, status.node_id);
    /* With a directory for its present id, the node is about to restart. */
    if (cleanup->found.gl_pathc == 0 || access(own.data, F_OK) == 0 ||
        pool_submit(pool, &cleanup->job) < 0)
        node_rejoin_discard(&cleanup->job.done);
}

void node_rejoin_cancel(const struct node_config *config, uint64_t node_id)
{
    CLEANUP(strbuf_done) struct strbuf dir = {0};
    node_rejoin_path(&dir, config->data_dir, node_id);
    (void)dir_tree_remove(dir.data);
}
