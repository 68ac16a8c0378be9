/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/backup/upload_repair.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "base/event/atomic_cell.h"
#include "base/event/loop.h"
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
#include "cluster/services/backup/upload_checksum.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_task.h"
#include "cluster/transfer/file_mark.h"
#include "cluster/transfer/file_remote.h"
#include "cluster/transfer/file_service.h"
#include "replication/replica.h"

enum {
    REPAIR_POLL_MS = 1000,
    REPAIR_COPY_RETRY_MAX_MS = 10000,
    REPAIR_RETRY_MAX_MS = 60000,
    REPAIR_ABSENCE_MS = 60000, /* a survey waits so long for an unreachable node */
    REPAIR_TURN_MS = 2000,     /* for one list, or for the survey, before the others continue */
    REPAIR_FAILURES_MAX = 16,  /* in one turn of a list */
    REPAIR_RATE = 50000000,    /* bytes per second */
    REPAIR_SLEEP_MS = 100,
    REPAIR_LISTS = FILE_MARK_UNCHECKED + 1,
};

struct repair_list {
    uint64_t version, due_ms, pause_ms;
    size_t skipped; /* entries that have failed; the next turn starts after them */
};

/* While a round runs, the pool's thread owns all but timer and is_closed. */
struct upload_repair {
    struct services_context *services;
    const char *data_dir;
    struct wheel_timer timer;
    struct services_task task;
    struct atomic_cell is_closed;

    struct upload_census census;
    struct token_bucket rate;
    struct repair_list lists[REPAIR_LISTS];
    uint64_t members, reachable; /* sums of the other nodes' ids, which are random */
    uint64_t sites;              /* see repair_sites() */
    uint64_t changed_ms;         /* when one of the two last changed */
    uint64_t survey_due_ms;
    unsigned folder; /* the survey's next one */
    bool has_more;   /* the round has left work that can be done now */
    uint64_t copied;
};

/* ---- One file, on the pool's thread ------------------------------------------------------ */

static void repair_pace(struct upload_repair *r, uint64_t size)
{
    const uint64_t until_ms =
        monoclock_ms() +
        token_bucket_charge(&r->rate, REPAIR_RATE, REPAIR_RATE, size, monoclock_ms());
    while (monoclock_ms() < until_ms && !atomic_cell_get(&r->is_closed))
        uv_sleep(REPAIR_SLEEP_MS);
}

static bool repair_is_remote(const struct upload_census *c, size_t node)
{
    return file_service_is_apart(c->nodes[0].site, c->nodes[node].site);
}

static bool repair_has_remote(const struct upload_census *c)
{
    for (size_t i = 1; i < c->node_count; i++)
        if (repair_is_remote(c, i))
            return true;
    return false;
}

/* Has the file copied to a node in another site, or else to one of the rest. */
static int repair_copy_to(struct upload_repair *r, bool is_remote, const char *id,
                          const struct file_store_label *label)
{
    uint64_t nodes[CLUSTER_NODES_MAX];
    size_t count = 0;
    int rc = ERR_CLOSED;
    for (size_t i = 1; i < r->census.node_count; i++)
        if (!r->census.nodes[i].is_missing && repair_is_remote(&r->census, i) == is_remote &&
            !(is_remote && r->census.nodes[i].is_down))
            nodes[count++] = r->census.nodes[i].id;
    file_service_order(span_text(id), nodes, count);
    for (size_t i = 0; rc < 0 && i < count && !atomic_cell_get(&r->is_closed); i++) {
        rc = file_remote_copy(cluster_files(r->services->cluster), nodes[i], id, label);
        if (rc == ERR_TIMEOUT && is_remote) /* a further copy would slow down this one */
            break;
    }
    if (rc == 0) {
        r->copied++;
        repair_pace(r, label->size);
    }
    return rc;
}

static int repair_copy(struct upload_repair *r, enum file_mark mark, const char *id,
                       const struct file_store_label *label)
{
    const bool has_remote = repair_has_remote(&r->census);
    int rc = has_remote ? repair_copy_to(r, true, id, label) : 0;
    if (mark == FILE_MARK_ONE_SITE || (has_remote && rc == 0) || r->census.node_count == 1)
        return rc;
    rc = repair_copy_to(r, false, id, label);
    if (rc == 0 && has_remote)
        rc = file_mark_set(r->data_dir, FILE_MARK_ONE_SITE, span_text(id));
    return MIN(rc, 0);
}

/* This node has no room for the file, so two others must have it. */
static void repair_delegate(struct upload_repair *r, const char *id)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    struct file_service *files = cluster_files(r->services->cluster);
    const struct upload_census *c = &r->census;
    struct file_store_label label = {0};
    size_t holder = 0, count = 0;
    for (size_t i = 1; i < c->node_count; i++) {
        if (!c->nodes[i].is_missing &&
            file_remote_read(files, c->nodes[i].id, id, 0, &label, &bytes) == 0) {
            holder = i;
            count++;
        }
    }
    for (size_t i = 1; count == 1 && i < c->node_count; i++)
        count += i != holder && !c->nodes[i].is_missing &&
                 file_remote_copy(files, c->nodes[i].id, id, &label) == 0;
}

static int repair_damaged(struct upload_repair *r, const char *id)
{
    const int rc = file_remote_fetch(cluster_files(r->services->cluster), id);
    if (rc == ERR_NO_SPACE)
        repair_delegate(r, id);
    if (rc < 0 && !file_store_reinstate(r->data_dir, span_text(id)))
        return rc;
    log_info("files: a damaged upload is repaired",
             LOG_SPAN("file", span_of(id, FILE_MARK_SHOWN_ID)));
    return 0;
}

/* Returns 0 if the file can leave the list. */
static int repair_file(struct upload_repair *r, enum file_mark mark, const char *id)
{
    struct file_store_label label;
    CLEANUP(cleanup_close) int fd = -1;
    uint32_t crc = 0;
    int rc = file_store_open(r->data_dir, span_text(id), &label, &fd);
    if (rc == ERR_CORRUPT && mark == FILE_MARK_DAMAGED)
        return repair_damaged(r, id);
    if (rc < 0) /* it has expired, or is on the list of damaged files */
        return rc == ERR_NOT_FOUND || rc == ERR_CORRUPT ? 0 : rc;
    if (mark == FILE_MARK_SINGLE || mark == FILE_MARK_ONE_SITE)
        return repair_copy(r, mark, id, &label);
    if (mark == FILE_MARK_DAMAGED) { /* a replacement is in place, perhaps by hand */
        rc = file_store_sum(fd, 0, label.size, &crc);
        if (rc == 0 && label.has_checksum && crc != label.checksum)
            rc = ERR_CORRUPT;
        if (rc == ERR_CORRUPT)
            file_store_set_aside(r->data_dir, span_text(id), fd);
        else if (rc == 0)
            file_mark_clear(r->data_dir, mark, span_text(id));
    } else if (!label.has_checksum) {
        rc = upload_checksum_add(&r->census, id, fd, &label, &r->is_closed);
        repair_pace(r, label.size);
    }
    return rc;
}

/* ---- The lists --------------------------------------------------------------------------- */

static void repair_list_turn(struct upload_repair *r, enum file_mark mark)
{
    CLEANUP(strbuf_done) struct strbuf ids = {0};
    struct repair_list *list = &r->lists[mark];
    const uint64_t version = file_mark_version(r->data_dir, mark), began_ms = monoclock_ms();
    if (version == list->version && began_ms < list->due_ms)
        return;
    const size_t count = file_mark_list(r->data_dir, mark, &ids);
    size_t done = 0, failures = 0;
    /* Reading a long list takes time too, so its turn is longer. */
    for (; done < count && failures < REPAIR_FAILURES_MAX && !atomic_cell_get(&r->is_closed) &&
           monoclock_ms() - began_ms < REPAIR_TURN_MS + count / 100;
         done++) {
        char id[FILE_STORE_ID_SIZE + 1] = "";
        memcpy(id, ids.data + (list->skipped + done) % count * FILE_STORE_ID_SIZE,
               FILE_STORE_ID_SIZE);
        if (repair_file(r, mark, id) < 0) {
            failures++;
            continue;
        }
        if (mark == FILE_MARK_UNCHECKED)
            file_mark_clear(r->data_dir, FILE_MARK_DISPUTED, span_text(id));
        if (mark != FILE_MARK_DAMAGED) /* that entry may be the only copy again by now */
            file_mark_clear(r->data_dir, mark, span_text(id));
    }
    r->has_more |= done < count && failures < done;
    list->skipped += failures;
    list->version = version;
    list->pause_ms = backoff_next(failures < done ? 0 : list->pause_ms, REPAIR_POLL_MS,
                                  mark == FILE_MARK_SINGLE || mark == FILE_MARK_ONE_SITE
                                      ? REPAIR_COPY_RETRY_MAX_MS
                                      : REPAIR_RETRY_MAX_MS);
    list->due_ms = monoclock_ms() + list->pause_ms;
}

/* ---- The survey -------------------------------------------------------------------------- */

static uint64_t repair_reachable(const struct upload_census *c)
{
    uint64_t sum = 0;
    for (size_t i = 1; i < c->node_count; i++)
        sum += c->nodes[i].is_missing ? 0 : c->nodes[i].id;
    return sum;
}

/* A digest of the full nodes in other sites; 0 if there are none, or one names no site. */
static uint64_t repair_sites(const struct upload_census *c)
{
    uint64_t sum = 0;
    for (size_t i = 1; i < c->node_count; i++) {
        if (!c->nodes[i].site[0])
            return 0;
        sum += repair_is_remote(c, i) ? c->nodes[i].id : 0;
    }
    return sum;
}

static bool repair_is_spread(const struct upload_census *c, size_t first, size_t count)
{
    for (size_t i = first; i < first + count; i++)
        if (repair_is_remote(c, c->copies[i].node))
            return true;
    return false;
}

/* Puts the files of the next folder on the lists that they belong on. */
static int repair_survey_folder(struct upload_repair *r)
{
    struct upload_census *c = &r->census;
    int rc = 0;
    upload_census_list(c, r->folder);
    if (c->nodes[0].is_missing || repair_reachable(c) != r->reachable)
        return ERR_CLOSED;
    for (size_t i = 0, count = 0; i < c->count && rc >= 0; i += count) {
        const struct span id = span_text(c->copies[i].id);
        struct file_store_label label;
        CLEANUP(cleanup_close) int fd = -1;
        count = upload_census_group(c, i);
        if (atomic_cell_get(&r->is_closed))
            return ERR_CLOSED;
        if (c->copies[i].node != 0)
            continue;
        if (count == 1 && c->node_count > 1)
            rc = file_mark_set(r->data_dir, FILE_MARK_SINGLE, id);
        else if (r->sites && !repair_is_spread(c, i, count))
            rc = file_mark_set(r->data_dir, FILE_MARK_ONE_SITE, id);
        if (rc >= 0 && file_store_open(r->data_dir, id, &label, &fd) == 0 &&
            !label.has_checksum)
            rc = file_mark_set(r->data_dir, FILE_MARK_UNCHECKED, id);
    }
    return rc;
}

static uint64_t repair_members(const struct upload_census *c)
{
    uint64_t sum = 0;
    for (size_t i = 1; i < c->node_count; i++)
        sum += c->nodes[i].id;
    return sum;
}

/* Whether the last survey was of these nodes. If not, appends the file and the text that record
 * one. */
static bool repair_is_surveyed(const struct upload_census *c, struct strbuf *path,
                               struct strbuf *wanted)
{
    char recorded[32] = "";
    strbuf_printf(path, "%s/uploads", c->services->node->data_dir);
    if (access(path->data, F_OK) < 0)
        return true;
    strbuf_add_text(path, "/.members");
    /* The suffix makes a node survey once what a release without the lists has stored. */
    strbuf_printf(wanted, "%016" PRIx64 " 2\n", repair_members(c) + repair_sites(c));
    FILE *file = fopen(path->data, "re");
    if (file) {
        (void)!fgets(recorded, sizeof(recorded), file);
        (void)fclose(file);
    }
    return strcmp(recorded, wanted->data) == 0;
}

static void repair_survey_turn(struct upload_repair *r)
{
    CLEANUP(strbuf_done) struct strbuf path = {0}, wanted = {0};
    const uint64_t began_ms = monoclock_ms();
    if (repair_is_surveyed(&r->census, &path, &wanted)) {
        r->folder = FILE_STORE_FOLDERS;
        return;
    }
    for (; r->folder < FILE_STORE_FOLDERS && monoclock_ms() - began_ms < REPAIR_TURN_MS;
         r->folder++) {
        if (repair_survey_folder(r) < 0) {
            r->survey_due_ms = monoclock_ms() + REPAIR_COPY_RETRY_MAX_MS;
            return;
        }
    }
    r->has_more = true;
    FILE *file = r->folder == FILE_STORE_FOLDERS ? fopen(path.data, "we") : NULL;
    if (file) { /* if this is lost, the survey is repeated */
        (void)fputs(wanted.data, file);
        (void)fclose(file);
    }
}

static void repair_round(struct services_task *task)
{
    struct upload_repair *r = CONTAINER_OF(task, struct upload_repair, task);
    CLEANUP(strbuf_done) struct strbuf path = {0};
    const bool is_complete = r->reachable == r->members;
    strbuf_printf(&path, "%s/uploads", r->data_dir);
    if (access(path.data, F_OK) < 0)
        return;
    repair_list_turn(r, FILE_MARK_DAMAGED);
    if (is_complete || r->reachable != 0)
        repair_list_turn(r, FILE_MARK_SINGLE);
    if (is_complete || r->reachable != 0)
        repair_list_turn(r, FILE_MARK_ONE_SITE);
    if (is_complete)
        repair_list_turn(r, FILE_MARK_UNCHECKED);
    if (r->folder < FILE_STORE_FOLDERS && monoclock_ms() >= r->survey_due_ms &&
        (is_complete || monoclock_ms() - r->changed_ms >= REPAIR_ABSENCE_MS))
        repair_survey_turn(r);
    upload_census_done(&r->census);
}

/* ---- Checks ------------------------------------------------------------------------------ */

static void repair_check(struct check_report *report)
{
    static const struct {
        enum file_mark mark;
        Admin__Finding__State state;
        const char *id;
        const char *problem, *fix;
    } rows[] = {
        {FILE_MARK_DAMAGED, CHECK_REPORT_FAIL, "disk.uploads",
         "damaged uploads that no intact copy has replaced",
         "start the nodes that are down and free up disk space; if no node has the file, "
         "delete it "
         "from uploads/damaged in data_dir"},
        {FILE_MARK_DISPUTED, CHECK_REPORT_FAIL, "disk.uploads",
         "uploads without a checksum whose copies differ",
         "compare the nodes' copies, and move the wrong one to uploads/damaged in its "
         "data_dir"},
        {FILE_MARK_SINGLE, CHECK_REPORT_WARN, "disk.upload_copies",
         "uploads without a second copy",
         "start the nodes that are down, or free up disk space on them"},
        {FILE_MARK_ONE_SITE, CHECK_REPORT_WARN, "disk.upload_sites",
         "uploads that would not survive the loss of this node's site",
         "they are copied once a node of another site is up and has disk space"},
    };
    CLEANUP(strbuf_done) struct strbuf path = {0}, wanted = {0};
    struct upload_census census;

    upload_census_init(&census, report->services);
    /* First, because the survey adds to the lists. */
    if (census.node_count > 1 && !repair_is_surveyed(&census, &path, &wanted))
        check_report_note(
            report, "disk.upload_survey", "wait for it before you remove a node",
            "the nodes have changed, and the copies of uploads are being counted");
    for (size_t i = 0; i < COUNT_OF(rows); i++) {
        CLEANUP(strbuf_done) struct strbuf ids = {0};
        const size_t count =
            file_mark_list(report->services->node->data_dir, rows[i].mark, &ids);
        if (count > 0)
            check_report_add(report, rows[i].id, rows[i].state, rows[i].fix,
                             "%s: %zu, such as %.*s*", rows[i].problem, count,
                             FILE_MARK_SHOWN_ID, ids.data);
    }
}

/* ---- The admin loop ---------------------------------------------------------------------- */

static void repair_later(struct upload_repair *r, uint64_t ms)
{
    struct loop *loop = r->services->loop;
    if (!atomic_cell_get(&r->is_closed))
        loop_timer_after(loop, &r->timer, ms);
}

static void repair_returned(struct services_task *task)
{
    struct upload_repair *r = CONTAINER_OF(task, struct upload_repair, task);
    if (r->copied > 0)
        log_info("files: uploads copied to a second node", LOG_U64("count", r->copied));
    repair_later(r, r->has_more ? 0 : REPAIR_POLL_MS);
}

static void repair_note_nodes(struct upload_repair *r)
{
    upload_census_init(&r->census, r->services);
    const uint64_t members = repair_members(&r->census);
    const uint64_t reachable = repair_reachable(&r->census);
    const uint64_t sites = repair_sites(&r->census);
    if (members == r->members && reachable == r->reachable && sites == r->sites)
        return;
    if (members != r->members || sites != r->sites)
        r->folder = 0;
    r->sites = sites;
    r->members = members;
    r->reachable = reachable;
    r->changed_ms = monoclock_ms();
    r->survey_due_ms = 0;
    memset(r->lists, 0, sizeof(r->lists));
}

static void repair_poll(struct wheel_timer *timer, void *arg)
{
    struct upload_repair *r = arg;
    struct replica_status status;
    (void)timer;
    replica_status(r->services->replica, &status);
    repair_note_nodes(r);
    r->copied = 0;
    r->has_more = false;
    /* Until the node is ready, its table of nodes may be empty. */
    if ((!status.is_ready && r->reachable == 0) ||
        services_task_start(&r->task, r->services, repair_round, repair_returned) < 0)
        repair_later(r, REPAIR_POLL_MS);
}

static void *repair_open(struct services_context *services)
{
    struct upload_repair *r = mem_zeroed(1, sizeof(*r));
    r->services = services;
    r->data_dir = services->node->data_dir;
    r->rate.at_ms = monoclock_ms();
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

static void repair_free(void *state)
{
    services_task_done(&((struct upload_repair *)state)->task);
    free(state);
}

static const struct check_report_family repair_checks[] = {
    {.name = "disk", .run = repair_check}};

const struct services_module upload_repair_module = {SERVICES_CHECKS(repair_checks),
                                                     .open = repair_open, .close = repair_close,
                                                     .free = repair_free};
