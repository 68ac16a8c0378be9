/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_salvage.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/sys/dir_tree.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utc_time.h"
#include "cluster/join/rejoin.h"
#include "cluster/services/config/node_config.h"
#include "node/node_identity.h"
#include "node/node_recovery.h"
#include "node/presence_node.h"
#include "replication/log/raftdb.h"
#include "replication/log/rocks.h"
#include "replication/log_salvage.h"
#include "replication/state/salvage.h"
#include "replication/state/statedb_dir.h"

struct node_salvage {
    struct raftdb *raftdb; /* its lock keeps the node from running */
    struct strbuf target;  /* the database to replace */
    struct strbuf draft, original, why;
    struct salvage_report report;
    uint64_t snapshot_index;
    bool is_log_whole, is_log_lost;
    struct log_salvage_report log;
};

static void node_salvage_done(struct node_salvage *s)
{
    raftdb_close(s->raftdb);
    strbuf_done(&s->target);
    strbuf_done(&s->draft);
    strbuf_done(&s->original);
    strbuf_done(&s->why);
    strbuf_done(&s->report.gaps);
}

/* Opening the log requires a callback for its records; salvage needs none of them. */
static void node_salvage_skip(uint64_t index, const struct log_record *record, void *arg)
{
    (void)index, (void)record, (void)arg;
}

static int node_salvage_open(struct node_salvage *s, const struct node_config *config)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, log_fault = {0};
    struct raftdb_boot boot;
    strbuf_printf(&path, "%s/raftdb", config->data_dir);
    struct raftdb_config log = {.path = path.data, .node_name = config->name};
    int rc = node_recovery_begin(config, &log.node_id, &s->why);
    s->is_log_lost = rc == 0 && log_salvage_is_needed(&log, config->data_dir);
    strbuf_printf(&s->target, "%s/%s", config->data_dir, s->is_log_lost ? "raftdb" : "statedb");
    strbuf_printf(&s->draft, "%s-salvage", s->target.data);
    if (s->is_log_lost) {
        s->log.has_members = rejoin_has_members(config->data_dir);
        return log_salvage_write(&log, config->data_dir, s->draft.data, &s->log, &s->why);
    }
    if (rc == 0)
        rc = raftdb_open(&log, &s->raftdb, &s->why);
    if (rc == 0)
        rc = raftdb_get_snapshot_index(s->raftdb, &s->snapshot_index, &s->why);
    s->is_log_whole = rc == 0 && s->snapshot_index == 0 &&
                      raftdb_load(s->raftdb, node_salvage_skip, NULL, &boot, &log_fault) == 0;
    return rc < 0 ? rc : statedb_dir_settle(config->data_dir, s->raftdb, &s->why);
}

/* The exchange is atomic, so a crash leaves one of the two databases in place. */
static int node_salvage_exchange(struct node_salvage *s, const char *data_dir)
{
    if ((s->is_log_whole && mkdir(s->draft.data, 0700) != 0) ||
        rename(s->draft.data, s->original.data) != 0 ||
        renameat2(AT_FDCWD, s->original.data, AT_FDCWD, s->target.data, RENAME_EXCHANGE) != 0) {
        strbuf_printf(&s->why, "%s cannot be replaced: %s", s->target.data, strerror(errno));
        return ERR_STORAGE;
    }
    return dir_tree_sync(data_dir);
}

static void node_salvage_print_log(const struct node_salvage *s)
{
    char time[UTC_TIME_SIZE];
    (void)printf("Began a new Raft log from the state. It ends at entry %" PRIu64,
                 s->log.last_index);
    if (s->log.stamp_us)
        (void)printf(", of about %s UTC", utc_time_format(s->log.stamp_us, UTC_TIME_SQL, time));
    (void)printf(
        ".\nIf the node had stopped cleanly, nothing is lost; otherwise later changes are.\n"
        "The original is kept in %s; delete it when you no longer need it.\n%s\n",
        s->original.data,
        s->log.has_members
            ? "If no other node has its log, go on with presenced --recover-lost-majority."
            : "Start this node.");
}

static void node_salvage_print(const struct node_salvage *s)
{
    if (s->is_log_whole)
        (void)printf("Nothing is lost: the next start rebuilds the state from the log.\n");
    else if (s->report.gap_count == 0)
        (void)printf("Copied all %" PRIu64 " rows; nothing is lost.\n", s->report.row_count);
    else
        (void)printf("Copied %" PRIu64 " rows. Some or all of the following are lost:\n\n%s\n",
                     s->report.row_count, s->report.gaps.data);
    (void)printf("The original is kept in %s; delete it when you no longer need it.\n"
                 "Start this node. Other nodes with a damaged state then copy it from here.\n",
                 s->original.data);
}

int node_salvage_run(const struct node_config *config)
{
    CLEANUP(node_salvage_done) struct node_salvage s = {0};
    char time[UTC_TIME_SIZE];
    strbuf_printf(&s.original, "%s/damaged-%s", config->data_dir,
                  utc_time_format(monoclock_wall_us(), UTC_TIME_NAME, time));
    int rc = node_salvage_open(&s, config);
    if (rc == 0 && !s.is_log_whole && !s.is_log_lost)
        rc = salvage_copy(s.target.data, s.draft.data, s.snapshot_index, &s.report, &s.why);
    if (rc == 0)
        rc = node_salvage_exchange(&s, config->data_dir);
    if (rc == 0) {
        (s.is_log_lost ? node_salvage_print_log : node_salvage_print)(&s);
        return PRESENCE_NODE_EXIT_STOPPED;
    }
    if (s.raftdb || s.is_log_lost)
        (void)dir_tree_remove(s.draft.data);
    (void)fprintf(stderr, "presenced: %s cannot be salvaged: %s\n%s", config->name,
                  s.why.size ? s.why.data : err_name(rc),
                  rc == ERR_CORRUPT ? "hint: restore a backup\n" : "");
    return rc == ERR_CORRUPT ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                             : PRESENCE_NODE_EXIT_CANNOT_START;
}

static int node_salvage_verify_one(const char *path)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    const int rc = rocks_verify_file(path, &why);
    if (rc == 0)
        return PRESENCE_NODE_EXIT_STOPPED;
    (void)fprintf(stderr, "presenced: %s\n", why.data);
    return rc == ERR_CORRUPT ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                             : PRESENCE_NODE_EXIT_CANNOT_START;
}

int node_salvage_verify_table(const char *path)
{
    char line[PATH_MAX];
    if (strcmp(path, "-") != 0)
        return node_salvage_verify_one(path);
    for (int status = 0; printf("%d\n", status) > 0 && fflush(stdout) == 0 &&
                         fgets(line, sizeof(line), stdin);) {
        line[strcspn(line, "\n")] = '\0';
        status = node_salvage_verify_one(line);
    }
    return PRESENCE_NODE_EXIT_STOPPED;
}
