/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/log_salvage.h"

#include <dirent.h>

#include "base/sys/dir_tree.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/err.h"
#include "replication/log/log_mark.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/raft/membership.h"
#include "replication/read/read_node.h"
#include "replication/read/read_time.h"
#include "replication/startup_image.h"
#include "replication/state/statedb.h"

struct log_salvage {
    struct raftdb *former, *draft; /* former is NULL if it does not open */
    struct statedb *state;
    uint64_t aside; /* where that state is (statedb_dir.h) */
};

static void log_salvage_done(struct log_salvage *s)
{
    statedb_close(s->state);
    raftdb_close(s->draft);
    raftdb_close(s->former);
}

/* Opens the newest state. Only the log knew whether that is a staged one. */
static int log_salvage_open_state(struct log_salvage *s, const char *data_dir,
                                  struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, ignored = {0};
    const struct span prefix = SPAN("statedb-");
    strbuf_printf(&path, "%s/statedb", data_dir);
    const int rc = statedb_open(path.data, false, &s->state, why);
    DIR *dir = opendir(data_dir);
    for (const struct dirent *e; dir && (e = readdir(dir)) != NULL;) {
        const struct span name = span_text(e->d_name);
        struct statedb *staged = NULL;
        uint64_t index = 0;
        if (!span_has_prefix(name, prefix) ||
            decimal_u64(span_from(name, prefix.size), &index) < 0 ||
            index <= (s->state ? statedb_get_applied(s->state)->index : 0))
            continue;
        strbuf_clear(&path);
        strbuf_printf(&path, "%s/%s", data_dir, e->d_name);
        if (statedb_open(path.data, false, &staged, &ignored) < 0)
            continue;
        statedb_close(s->state);
        s->state = staged;
        s->aside = index;
    }
    if (dir)
        (void)closedir(dir);
    return s->state ? 0 : rc;
}

bool log_salvage_is_needed(const struct raftdb_config *log, const char *data_dir)
{
    CLEANUP(log_salvage_done) struct log_salvage s = {0};
    CLEANUP(startup_image_done) struct startup_image image = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    uint64_t aside = 0;
    const int rc = raftdb_open(log, &s.former, &why);
    if (rc < 0)
        return rc == ERR_CORRUPT || rc == ERR_NOT_FOUND;
    if (log_mark_check(s.former, &why) == 0 && raftdb_get_aside(s.former, &aside) == 0 &&
        log_salvage_open_state(&s, data_dir, &why) == 0 && s.aside == aside)
        (void)startup_image_load(s.former, s.state, &image, &why);
    return raftdb_is_lost(s.former);
}

/* Starts the draft after the state's last entry. */
static int log_salvage_begin(struct log_salvage *s, uint64_t node_id,
                             struct log_salvage_report *report)
{
    const struct statedb_applied *applied = statedb_get_applied(s->state);
    CLEANUP(strbuf_done) struct strbuf configuration = {0};
    READ_OWNED Store__TimeRow *time = NULL;
    struct membership members = {.count = 0};
    int rc = 0;

    (void)membership_set(&members, node_id, MEMBERSHIP_VOTER);
    READ_EACH (read_node_table, it, statedb_view(s->state), &rc)
        if (!it.row->is_removed && !it.row->takeover)
            (void)membership_set(&members, it.row->node_id, MEMBERSHIP_VOTER);
    membership_format(&members, &configuration);
    report->has_members |= members.count > 1;
    report->last_index = applied->index;
    report->stamp_us = read_time(statedb_view(s->state), &time) == 1 ? time->recorded_us : 0;
    if (rc < 0 || applied->index == 0)
        return rc;
    rc = raftdb_compact(s->draft, &(struct log_record_snapshot){
                                      .index = applied->index,
                                      .term = applied->term,
                                      .configuration_index = applied->configuration_index,
                                      .first_index = applied->index + 1,
                                      .stamp_us = report->stamp_us,
                                      .configuration = strbuf_span(&configuration)});
    return rc < 0 ? rc : raftdb_set_aside(s->draft, s->aside);
}

/* After a crash, the state lacks the newest entries. */
static int log_salvage_copy_tail(struct log_salvage *s, struct log_salvage_report *report)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    uint64_t term = statedb_get_applied(s->state)->term;
    struct log_record record;
    struct command_header header;

    while (s->former && raftdb_read(s->former, report->last_index + 1, &buffer, &record) == 0 &&
           record.term >= term) {
        raftdb_batch_put(s->draft, ++report->last_index, &record);
        term = record.term;
        if (record.type == CONSENSUS_COMMAND &&
            command_parse_header(record.payload, &header) == 0)
            report->stamp_us = header.stamp_us;
    }
    const int rc = raftdb_batch_commit(s->draft);
    return rc < 0 ? rc
                  : raftdb_write_vote(s->draft, &(struct log_record_vote){.term = term + 1});
}

int log_salvage_write(const struct raftdb_config *log, const char *data_dir, const char *draft,
                      struct log_salvage_report *report, struct strbuf *why)
{
    CLEANUP(log_salvage_done) struct log_salvage s = {0};
    CLEANUP(strbuf_done) struct strbuf ignored = {0};
    struct raftdb_config former = *log, fresh = *log;
    former.is_salvage = fresh.may_create = true;
    fresh.path = draft;

    (void)raftdb_open(&former, &s.former, &ignored);
    int rc = log_salvage_open_state(&s, data_dir, why);
    if (rc == 0)
        rc = dir_tree_remove(draft);
    if (rc == 0)
        rc = raftdb_open(&fresh, &s.draft, why);
    if (rc == 0)
        rc = log_salvage_begin(&s, log->node_id, report);
    if (rc == 0)
        rc = log_salvage_copy_tail(&s, report);
    if (rc == 0 && report->last_index == 0) {
        strbuf_add_text(why, "the Raft log is lost, and the state is empty");
        return ERR_CORRUPT;
    }
    if (rc == 0)
        rc = log_mark_reset(s.draft, report->has_members);
    return rc < 0 ? rc : dir_tree_sync(draft);
}
