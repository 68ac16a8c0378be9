/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/startup_image.h"

#include <inttypes.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "replication/log/raftdb.h"
#include "replication/raft/command.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_damage.h"

static void add_entry(uint64_t index, const struct log_record *r, void *arg)
{
    struct startup_image *image = arg;
    struct consensus_entry e = {.term = r->term, .type = (enum consensus_entry_type)r->type};

    if (e.type == CONSENSUS_CHANGE) {
        e.payload = arena_copy(&image->arena, r->payload);
        if (index <= image->boot.applied) {
            image->configuration = e.payload;
            image->configuration_index = index;
        }
    } else if (e.type == CONSENSUS_COMMAND) {
        struct command_header header;
        if (command_parse_header(r->payload, &header) == 0 && header.stamp_us)
            image->stamp_us = header.stamp_us;
    }
    if (index == image->boot.applied)
        image->term_at_applied = r->term;
    if (image->entry_count == image->entry_capacity) {
        image->entry_capacity = image->entry_capacity ? image->entry_capacity * 2 : 1024;
        image->entries =
            mem_resized(image->entries, image->entry_capacity, sizeof(*image->entries));
    }
    image->entries[image->entry_count++] = e;
}

static int check_against_state(const struct raftdb *raftdb, struct startup_image *image,
                               const struct raftdb_boot *log,
                               const struct statedb_applied *applied, struct strbuf *why)
{
    if (log->last_index < applied->index) {
        strbuf_printf(why,
                      "the log ends at entry %" PRIu64 " but the state has entry %" PRIu64
                      ": the log has lost synced entries",
                      log->last_index, applied->index);
        raftdb_note_lost(raftdb);
        return ERR_CORRUPT;
    }
    if (applied->index + 1 < log->first_index ||
        (log->snapshot.index && applied->index < log->snapshot.index)) {
        strbuf_printf(why,
                      "the state ends at entry %" PRIu64
                      ", before the log's snapshot at %" PRIu64 ": the state was lost",
                      applied->index, log->snapshot.index);
        return ERR_CORRUPT;
    }
    if (applied->index == log->snapshot.index)
        image->term_at_applied = log->snapshot.term;
    if (image->term_at_applied != applied->term) {
        strbuf_printf(why,
                      "entry %" PRIu64 " has term %" PRIu64 " in the log and %" PRIu64
                      " in the state: they do not belong together",
                      applied->index, image->term_at_applied, applied->term);
        raftdb_note_lost(raftdb);
        return ERR_CORRUPT;
    }
    return 0;
}

/* Finds the run of entries that starts at first and ends before end, by binary search: terms
 * never decrease. */
static int find_term_run(const struct raftdb *raftdb, uint64_t first, uint64_t end,
                         struct consensus_term_run *ret_run)
{
    CLEANUP(strbuf_done) struct strbuf buffer = {0};
    struct log_record record = {0};
    int rc = raftdb_read(raftdb, first, &buffer, &record);
    *ret_run = (struct consensus_term_run){.term = record.term, .last_index = first};
    while (rc == 0 && end - ret_run->last_index > 1) {
        const uint64_t middle = ret_run->last_index + (end - ret_run->last_index) / 2;
        rc = raftdb_read(raftdb, middle, &buffer, &record);
        if (record.term == ret_run->term)
            ret_run->last_index = middle;
        else
            end = middle;
    }
    return rc;
}

static int add_older(const struct raftdb *raftdb, const struct raftdb_boot *log,
                     struct startup_image *image, struct strbuf *why)
{
    struct consensus_boot *boot = &image->boot;
    boot->older_index = log->first_index;
    for (uint64_t index = log->first_index; index < log->loaded_index;) {
        image->older = mem_resized(image->older, boot->older_count + 1, sizeof(*image->older));
        boot->older = image->older;
        struct consensus_term_run *run = &image->older[boot->older_count++];
        const int rc = find_term_run(raftdb, index, log->loaded_index, run);
        if (rc < 0) {
            strbuf_printf(why, "the log is damaged before entry %" PRIu64, log->loaded_index);
            return rc;
        }
        index = run->last_index + 1;
    }
    return 0;
}

int startup_image_load(struct raftdb *raftdb, const struct statedb *statedb,
                       struct startup_image *image, struct strbuf *why)
{
    const struct statedb_applied *applied = statedb_get_applied(statedb);
    struct raftdb_boot log;
    const bool is_placeholder = statedb_damage_total_cause(statedb_view(statedb)) != NULL;
    image->boot.applied = applied->index;
    int rc = raftdb_load(raftdb, add_entry, image, &log, why);
    if (rc == 0 && is_placeholder) /* nothing is applied until it is replaced */
        image->boot.applied = log.snapshot.index;
    else if (rc == 0)
        rc = check_against_state(raftdb, image, &log, applied, why);
    if (rc == 0)
        rc = add_older(raftdb, &log, image, why);
    if (rc < 0)
        return rc;

    image->boot.term = log.vote.term;
    image->boot.voted_for = log.vote.voted_for;
    image->boot.start_index = log.loaded_index;
    image->boot.entries = image->entries;
    image->boot.entry_count = image->entry_count;
    if (log.snapshot.index) {
        image->boot.has_snapshot = true;
        image->boot.snapshot = (struct consensus_snapshot){
            .index = log.snapshot.index,
            .term = log.snapshot.term,
            .configuration_index = log.snapshot.configuration_index,
            .configuration = arena_copy(&image->arena, log.snapshot.configuration)};
        if (image->stamp_us == 0)
            image->stamp_us = log.snapshot.stamp_us;
        if (log.snapshot.configuration_index > image->configuration_index) {
            image->configuration = image->boot.snapshot.configuration;
            image->configuration_index = log.snapshot.configuration_index;
        }
    }
    return 0;
}

void startup_image_done(struct startup_image *image)
{
    free(image->entries);
    free(image->older);
    arena_done(&image->arena);
}
