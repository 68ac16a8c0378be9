/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_run.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <unistd.h>

#include "admin/core/admin_hooks.h"
#include "admin/system/admin_health.h"
#include "admin/system/admin_status.h"
#include "admin/system/check_certs.h"
#include "admin/system/check_dns.h"
#include "admin/system/check_endpoints.h"
#include "admin/system/check_reach.h"
#include "admin/system/check_sites.h"
#include "admin/system/cluster_health.h"
#include "admin/system/expiry_list.h"
#include "admin/system/retention_size.h"
#include "admin/system/scrub_module.h"
#include "base/event/pool.h"
#include "base/net/reach.h"
#include "base/sys/fd_budget.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"
#include "cluster/cluster.h"
#include "cluster/pki/node_file.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/node_keys.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_module.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/check_family.h"
#include "replication/read/read.h"
#include "replication/read/read_removal.h"
#include "replication/replica.h"

enum {
    CONNECT_MS = 1000,     /* timeout for connecting to our own ports */
    FSYNC_SLOW_MS = 100,   /* threshold for a synced write, which every commit needs */
    FSYNC_RETRY_MS = 1000, /* a slow write is repeated for this long */
    CLOCK_WARN_MS = 500,   /* between the clocks of two nodes */
    CLOCK_FAIL_MS = 2000,
    FILES_MIN = 4096, /* recommended minimum for the open files limit */
};

#define PASS CHECK_REPORT_PASS
#define WARN CHECK_REPORT_WARN
#define FAIL CHECK_REPORT_FAIL

/* One run. */
struct check_run {
    struct pool_job job;
    struct check_report report;
    check_run_set families;
    check_run_fn done;
    void *arg;
    char *domain; /* NULL: not initialised */
    struct admin_status_nodes all;
    struct cluster_health health;
};

static struct check_run *check_run_of(struct check_report *report)
{
    return CONTAINER_OF(report, struct check_run, report);
}

/* ---- config --------------------------------------------------------------------------- */

static void check_config(struct check_report *c)
{
    const struct node_config *node = c->services->node;
    struct node_config *fresh = NULL;
    CLEANUP(strbuf_done) struct strbuf faults = {0};
    if (node_config_read(node->file, &fresh, &faults) < 0) {
        check_report_add(c, "config.file", FAIL, "fix the file before the next start", "%.*s",
                         (int)strcspn(faults.data ? faults.data : "", "\n"),
                         faults.data ? faults.data : "");
    } else {
        CLEANUP(strbuf_done) struct strbuf then = {0};
        CLEANUP(strbuf_done) struct strbuf now = {0};
        node_keys_print(node, &then);
        node_keys_print(fresh, &now);
        if (span_equal(strbuf_span(&then), strbuf_span(&now)))
            check_report_add(c, "config.file", PASS, NULL,
                             "%s matches the running configuration", node->file);
        else
            check_report_add(c, "config.file", WARN, "restart the node to apply it",
                             "%s has changed since the node started", node->file);
    }
    node_config_free(fresh);

    struct stat info;
    if (!node->tls.key[0])
        return;
    if (stat(node->tls.key, &info) != 0)
        check_report_add(c, "config.key_mode", WARN, "restore the file before the next start",
                         "%s cannot be examined: %s", node->tls.key, strerror(errno));
    else if (info.st_mode & (S_IROTH | S_IWOTH))
        check_report_add(c, "config.key_mode", WARN, "chmod o-rwx the key file",
                         "%s is world-readable", node->tls.key);
    else
        check_report_add(c, "config.key_mode", PASS, NULL,
                         "the private key is not world-readable");
}

/* ---- ports ---------------------------------------------------------------------------- */

static void check_port(struct check_report *c, const char *id, const char *what,
                       const struct node_config_listener *listener, uint16_t port)
{
    if (!listener->is_enabled || port == 0)
        return;
    const char *address = strchr(listener->bind, ' ') ? listener->address : listener->bind;
    const int rc = -reach_tcp(address, port, CONNECT_MS);
    if (rc == 0)
        check_report_add(c, id, PASS, NULL, "%s answers on %s port %u", what, address, port);
    else
        check_report_add(
            c, id, FAIL, "check the log; ss -ltnp shows which process holds the port",
            "%s does not answer on %s port %u: %s", what, address, port, strerror(rc));
}

static void check_ports(struct check_report *c)
{
    const struct node_config *node = c->services->node;
    if (node->role == NODE_CONFIG_FULL && !admin_health_admission(c->services).is_refusing) {
        check_port(c, "ports.xmpp", "XMPP", &node->listeners.xmpp,
                   (uint16_t)node->listeners.xmpp.port);
        check_port(c, "ports.xmpps", "XMPP over TLS", &node->listeners.xmpps,
                   (uint16_t)node->listeners.xmpps.port);
        check_port(c, "ports.web", "XMPP over WebSocket and BOSH", &node->listeners.web,
                   (uint16_t)node->listeners.web.port);
        check_port(c, "ports.public_web", "the listener of the public URL",
                   &node->listeners.public_web, (uint16_t)node->listeners.public_web.port);
    }
    check_port(c, "ports.admin", "administration", &node->listeners.admin,
               c->services->admin_port);
    if (c->services->cluster)
        check_port(c, "ports.link", "the link port", &node->listeners.link,
                   cluster_port(c->services->cluster));
}

/* ---- clock, disk, limits -------------------------------------------------------------- */

static void check_clock(struct check_report *c)
{
    const struct check_run *run = check_run_of(c);
    const struct cluster_node *worst = &run->all.nodes[0];
    for (size_t i = 1; i < run->all.count; i++)
        if (llabs(run->all.nodes[i].clock_ahead_ms) > llabs(worst->clock_ahead_ms))
            worst = &run->all.nodes[i];
    const long long apart_ms = llabs(worst->clock_ahead_ms);
    if (run->all.count > 1)
        check_report_add(c, "clock.nodes",
                         apart_ms > CLOCK_FAIL_MS   ? FAIL
                         : apart_ms > CLOCK_WARN_MS ? WARN
                                                    : PASS,
                         "run a time service such as chrony on every node",
                         "the node clocks differ by at most %lld ms (%s)", apart_ms,
                         worst->name);
}

static int64_t synced_write_ms(const char *directory)
{
    char path[NODE_CONFIG_PATH_SIZE + 32];
    (void)snprintf(path, sizeof(path), "%s/.check-%ld", directory, (long)getpid());
    (void)unlink(path); /* a killed process may have had this ID, as in a container */
    CLEANUP(cleanup_close)
    const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0)
        return -errno;
    static const char page[4096];
    const uint64_t before_ms = monoclock_ms();
    int64_t result = 0;
    if (write(fd, page, sizeof(page)) != (ssize_t)sizeof(page) || fdatasync(fd) != 0)
        result = errno ? -errno : -EIO;
    (void)unlink(path);
    return result < 0 ? result : (int64_t)(monoclock_ms() - before_ms);
}

/* For a disk that is nearly full. */
static void check_disk_waiting(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct retention_size_query query = {.view = replica_view(c->services->replica),
                                               .data_dir = c->services->node->data_dir};
    Admin__RetentionSize size;
    size_t removals = 0;

    READ_EACH (read_removal_list, it, query.view, 0, false, NULL)
        removals++;
    if (retention_size_count(&query, &arena, &size) == 0 && (size.summary[0] || removals))
        check_report_add(
            c, "disk.waiting", WARN,
            "presencectl deleted erase --all frees the space, and cannot be undone",
            "waiting for the end of the grace period: %s%s%zu removed users, rooms or teams",
            size.summary, size.summary[0] ? ", and " : "", removals);
}

/* The databases that a node has kept when it joined again (node/node_rejoin.h). */
static void check_disk_former(struct check_report *c)
{
    const char *directory = c->services->node->data_dir;
    DIR *all = opendir(directory);
    for (const struct dirent *e; all && (e = readdir(all));) {
        CLEANUP(strbuf_done) struct strbuf path = {0}, reason = {0}, why = {0};
        strbuf_printf(&path, "%s/%s", directory, e->d_name);
        if (span_has_prefix(span_text(e->d_name), SPAN("former-")) &&
            node_file_read(path.data, "keep", &reason, &why) == 1)
            check_report_add(
                c, "disk.former", WARN,
                "delete them, unless the other node was started from old data, or messages are "
                "missing; see \"Kept files\" in the manual's pair.md",
                "old databases are kept in %s: %.*s", path.data,
                SPAN_ARG(span_of(reason.data, strcspn(strbuf_span(&reason).ptr, "\n"))));
    }
    if (all)
        (void)closedir(all);
}

static void check_disk(struct check_report *c)
{
    const char *directory = c->services->node->data_dir;
    struct replica_status status;
    replica_status(c->services->replica, &status);
    const bool is_low = status.disk_free < status.free_space_min;
    const bool is_near = status.disk_free < status.free_space_min * 2;
    check_report_add(c, "disk.free",
                     is_low    ? FAIL
                     : is_near ? WARN
                               : PASS,
                     "enlarge the disk, delete old data, or lower replication.disk_reserve",
                     "%llu MiB free, messages are refused below %llu MiB",
                     (unsigned long long)status.disk_free >> 20,
                     (unsigned long long)status.free_space_min >> 20);
    if (is_near && status.health.reason != IMPAIRMENT_DISK_HUNG)
        check_disk_waiting(c);

    if (status.health.reason == IMPAIRMENT_DISK_HUNG) { /* a write would hang this check too */
        check_report_add(c, "disk.write", FAIL, impairment_text(IMPAIRMENT_DISK_HUNG)->hint,
                         "a synced write to %s does not complete", directory);
        return;
    }
    check_disk_former(c);
    int64_t took_ms = synced_write_ms(directory);
    /* One write can be slow on a good disk, for example behind a compaction. */
    for (int64_t spent_ms = took_ms; took_ms > FSYNC_SLOW_MS && spent_ms < FSYNC_RETRY_MS;
         spent_ms += took_ms)
        took_ms = synced_write_ms(directory);
    if (took_ms < 0)
        check_report_add(c, "disk.write", FAIL, "check the owner and mode of data_dir",
                         "%s cannot be written: %s", directory, strerror((int)-took_ms));
    else
        check_report_add(c, "disk.write", took_ms > FSYNC_SLOW_MS ? WARN : PASS,
                         "every write waits this long: use a faster disk",
                         "a synced write takes %lld ms", (long long)took_ms);

    struct statfs fs;
    const bool is_known = statfs(directory, &fs) == 0;
    if (is_known && (fs.f_type == TMPFS_MAGIC || fs.f_type == NFS_SUPER_MAGIC))
        check_report_add(c, "disk.kind", WARN, "put data_dir on a local disk",
                         "data_dir is on %s", fs.f_type == TMPFS_MAGIC ? "tmpfs" : "NFS");
    else if (!is_known)
        check_report_add(c, "disk.kind", WARN, "check the owner and mode of data_dir",
                         "the file system of data_dir is unknown: %s", strerror(errno));
    else
        check_report_add(c, "disk.kind", PASS, NULL, "data_dir is on a disk");
}

static void check_limits(struct check_report *c)
{
    const bool is_short = fd_budget_was_short();
    struct rlimit files = {0};
    (void)getrlimit(RLIMIT_NOFILE, &files);
    check_report_add(c, "limits.files", files.rlim_cur < FILES_MIN || is_short ? WARN : PASS,
                     "raise LimitNOFILE in the unit",
                     "%llu open files allowed, of which clients may have %u%s",
                     (unsigned long long)files.rlim_cur, fd_budget_max(FD_BUDGET_CLIENT),
                     is_short ? "; connections were refused in the last ten minutes" : "");
}

/* ---- raft, node: on the admin loop ---------------------------------------------------- */

/* Checks that there is a quorum, and that it would survive one more failure. */
static void check_quorum(struct check_report *c)
{
    const struct check_run *run = check_run_of(c);
    const size_t voters = run->health.voter_count, up = run->health.voters_up;
    if (!run->domain || voters == 0)
        return;
    const size_t needed = voters / 2 + 1;
    if (up >= needed && run->health.is_quorum_lost) { /* a pair waits */
        check_report_add(c, "raft.quorum", FAIL, run->health.worst.hint, "%s",
                         run->health.worst.text);
        return;
    }
    check_report_add(c, "raft.quorum",
                     up < needed                  ? FAIL
                     : up == needed && voters > 2 ? WARN
                                                  : PASS,
                     up < needed
                         ? run->health.worst.hint
                         : "one more failure loses the quorum: restart the nodes that are down",
                     "%zu of %zu voters are up, the quorum is %zu", up, voters, needed);
    if (run->health.one_copy.text[0])
        check_report_add(c, "raft.copies", WARN, run->health.one_copy.hint, "%s",
                         run->health.one_copy.text);
    if (run->all.count == 2 && up >= needed && !run->health.one_copy.text[0])
        check_report_note(c, "raft.failover",
                          "add a third node, or a witness: presencectl node token",
                          CLUSTER_HEALTH_PAIR_TEXT);
}

static void check_spool(struct check_report *c)
{
    const double count = metric_sum("presenced_spool_messages");
    if (count > 0)
        check_report_add(c, "raft.spool", WARN,
                         "keep this node's data_dir until the quorum has returned",
                         "%.0f messages (%.1f MiB) are only in this node's spool", count,
                         metric_sum("presenced_spool_bytes") / (1 << 20));
}

static void check_raft(struct check_report *c)
{
    const struct check_run *run = check_run_of(c);
    struct replica_status status;
    replica_status(c->services->replica, &status);
    if (status.is_failed)
        check_report_add(c, "raft.store", FAIL,
                         "check the log, repair the disk, restart the node",
                         "the store has failed");
    check_report_add(c, "raft.leader", status.is_ready ? PASS : FAIL, run->health.worst.hint,
                     "%s",
                     status.is_ready ? "there is a leader" : "no leader: changes are refused");
    if (!run->domain && run->all.is_joined)
        check_report_add(c, "raft.cluster", FAIL, run->health.worst.hint,
                         "this node is waiting for the cluster's data");
    else if (!run->domain && c->services->node->formation.secret_file[0])
        check_report_add(
            c, "raft.cluster", FAIL, run->health.worst.hint,
            "this node is waiting for its seeds; presencectl cluster status says why");
    else
        check_report_add(c, "raft.cluster", run->domain ? PASS : FAIL,
                         "presencectl cluster init --domain DOMAIN", "%s%s",
                         run->domain ? "the cluster serves " : "the cluster is not initialised",
                         run->domain ? run->domain : "");
    const struct node_config *node = c->services->node;
    if (node->formation.secret_file[0] && node->seed_count < run->all.count)
        check_report_add(c, "raft.seeds", WARN, "list every node in seeds, on every node",
                         "only %zu of the %zu nodes are seeds; if those lost their data, they "
                         "would found a second cluster",
                         node->seed_count, run->all.count);
    scrub_module_check(c);
    check_quorum(c);
    check_sites_quorum(c, &run->all);
    check_spool(c);
}

static void check_others(struct check_report *c)
{
    const struct check_run *run = check_run_of(c);
    const char *version = c->services->version;
    size_t healthy = 0;
    for (size_t i = 0; i < run->all.count; i++) {
        const struct cluster_node *node = &run->all.nodes[i];
        const struct cluster_health_node *health = &run->health.nodes[i];
        if (health->state == CLUSTER_HEALTH_OK)
            healthy++;
        else if (!node->is_self || node->has_diverged)
            check_report_add(c, "node.others",
                             health->state == CLUSTER_HEALTH_DOWN || node->has_diverged ? FAIL
                                                                                        : WARN,
                             health->why.hint, "%s: %s", node->name, health->why.text);
        if (node->report.version[0] && strcmp(node->report.version, c->services->version) != 0)
            version = node->report.version;
    }
    if (run->all.count < 2)
        return;
    if (healthy == run->all.count)
        check_report_add(c, "node.others", PASS, NULL, "all %zu nodes are healthy", healthy);
    if (version == c->services->version)
        check_report_add(c, "node.versions", PASS, NULL, "all nodes run %s", version);
    else
        check_report_add(c, "node.versions", WARN,
                         "finish the upgrade: run one version on all nodes",
                         "%s runs %s, another node runs %s", c->services->node->name,
                         c->services->version, version);
}

static void check_node(struct check_report *c)
{
    const struct check_run *run = check_run_of(c);
    const Admin__ClusterNote *deferral = admin_status_deferral(c->services, &c->arena);
    if (deferral)
        check_report_add(c, "node.upgrade", WARN, deferral->hint, "%s", deferral->text);
    check_others(c);
    check_sites_nodes(c, &run->all);
    for (size_t i = 0; i < run->all.count; i++) {
        const struct cluster_node *node = &run->all.nodes[i];
        char fix[CLUSTER_TEXT_SIZE];
        (void)snprintf(fix, sizeof(fix), "presencectl node fallback %s", node->name);
        if (failover_is_taken_out(node->state))
            check_report_add(c, "node.drained", WARN, fix, "%s is drained: it serves no users",
                             node->name);
        if (node->is_self && node->report.impairment)
            check_report_add(c, "node.impaired", FAIL, node->report.hint, "%s: %s", node->name,
                             node->report.trouble);
        if (node->name_trouble[0])
            check_report_add(
                c, "node.name", WARN,
                "correct the record in DNS or /etc/hosts, or the resolver; restart a node "
                "that still listens on its former address",
                "the host name of %s: %s", node->name, node->name_trouble);
        if (node->report.duplicate[0] && node->silent_ms <= CLUSTER_HEALTH_SILENT_MS)
            check_report_add(c, "node.duplicate", FAIL,
                             "stop the copy, and empty its data_dir; if the refused node is "
                             "the original, stop the other one and restart it",
                             "%s refuses a duplicate of %s", node->name,
                             node->report.duplicate);
        if (node->report.removed[0] && node->silent_ms <= CLUSTER_HEALTH_SILENT_MS)
            check_report_add(c, "node.removed", WARN,
                             "stop that node: messages of its clients are not delivered",
                             "the removed node %s still runs, and calls %s",
                             node->report.removed, node->name);
    }
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *all = cluster_nodes(c->services->cluster);
    if (all && all->seed_trouble[0])
        check_report_add(c, "node.seeds", WARN,
                         "correct the record in DNS or /etc/hosts, or `seeds` in the node file",
                         "the seed %s", all->seed_trouble);
    if (run->health.ungrouped.text[0])
        check_report_add(c, "node.groups", WARN, run->health.ungrouped.hint, "%s",
                         run->health.ungrouped.text);
    static const char *const fix = "check the log; restart the node if this persists";
    struct admin_hooks_check rows[ADMIN_HOOKS_CHECKS_MAX] = {0};
    const struct admin_hooks *hooks = c->services->hooks;
    const size_t count =
        hooks->checks ? hooks->checks(rows, ADMIN_HOOKS_CHECKS_MAX, hooks->arg) : 0;
    for (size_t i = 0; i < count; i++)
        check_report_add(c, "node.health", rows[i].is_ok ? PASS : FAIL, fix, "%s: %s",
                         rows[i].name, rows[i].text[0] ? rows[i].text : "ok");
}

/* ---- Running -------------------------------------------------------------------------- */

static const struct check_report_family families[] = {
    {"raft", check_raft, true},
    {"node", check_node, true},
    {"config", check_config, false},
    {"certs", check_certs_run, false},
    {"ports", check_ports, false},
    {"dns", check_dns_run, false},
    {"clock", check_clock, false},
    {"disk", check_disk, false},
    {"limits", check_limits, false},
    {"credentials", expiry_list_check_cluster, false},
    {"endpoints", check_endpoints_run, false},
};
enum { FAMILY_COUNT = COUNT_OF(families) };

/* The nth part of a family, those of the modules last; NULL after the last. */
static const struct check_report_family *check_part_at(size_t n, bool is_witness)
{
    if (n < FAMILY_COUNT)
        return &families[n];
    n -= FAMILY_COUNT;
    for (size_t i = 0; services_module_at(i); i++) {
        if (is_witness && !services_module_at(i)->checks_witness)
            continue;
        if (n < services_module_at(i)->check_count)
            return &services_module_at(i)->checks[n];
        n -= services_module_at(i)->check_count;
    }
    return NULL;
}

check_run_set check_run_family(const char *name)
{
    for (size_t n = 0; check_family_at(n); n++)
        if (strcmp(check_family_at(n)->name, name) == 0)
            return UINT64_C(1) << n;
    return 0;
}

check_run_set check_run_all(void)
{
    check_run_set set = 0;
    for (size_t n = 0; check_family_at(n); n++)
        set |= UINT64_C(1) << n;
    return set;
}

check_run_set check_run_cluster_wide(void)
{
    check_run_set set = 0;
    for (size_t n = 0; check_family_at(n); n++)
        set |= (check_run_set)check_family_at(n)->is_cluster_wide << n;
    return set;
}

static void check_run_those(struct check_run *run, bool is_on_loop)
{
    const bool is_witness = run->report.services->node->role == NODE_CONFIG_WITNESS;
    const struct check_report_family *part = NULL;
    for (size_t i = 0;
         (part = check_part_at(i, is_witness)) && (i < FAMILY_COUNT || run->domain); i++) {
        assert(check_run_family(part->name)); /* add it to check_family.h */
        if (part->is_on_loop == is_on_loop && (run->families & check_run_family(part->name)))
            check_report_run(&run->report, part);
    }
}

static void check_work(struct pool_job *job)
{
    struct check_run *run = CONTAINER_OF(job, struct check_run, job);
    check_run_those(run, false);
    check_reach_run(&run->report);
}

static void check_free(struct message *message)
{
    struct check_run *run = CONTAINER_OF(message, struct check_run, job.done);
    arena_done(&run->report.arena);
    free(run);
}

static void check_finish(struct check_run *run, int rc)
{
    struct services_context *services = run->report.services;
    run->done(rc, &run->report, run->arg);
    check_free(&run->job.done);
    services_context_release(services);
}

static void check_worked(struct message *message, void *owner)
{
    (void)owner;
    check_finish(CONTAINER_OF(message, struct check_run, job.done), 0);
}

/* The families on the loop have finished; the others run on the check thread. */
static void check_submit(struct check_report *report)
{
    struct check_run *run = check_run_of(report);
    const int rc = pool_submit(report->services->check_pool, &run->job);
    if (rc < 0)
        check_finish(run, rc);
}

void check_run_start(struct services_context *services, check_run_set wanted, check_run_fn done,
                     void *arg)
{
    struct check_run *run = mem_zeroed(1, sizeof(*run));
    READ_OWNED Store__ClusterRow *cluster = NULL;

    run->job.done = (struct message){.deliver = check_worked, .discard = check_free};
    run->job.work = check_work;
    run->job.home = services->loop;
    run->report.services = services;
    run->report.released = check_submit;
    run->families = wanted;
    run->done = done;
    run->arg = arg;
    const int rc = read_cluster(replica_view(services->replica), &cluster);
    if (rc < 0) /* the modules' families are left out */
        check_report_add_unreadable(&run->report, "node");
    if (rc == 1)
        run->domain = arena_text(&run->report.arena, span_text(cluster->domain));
    admin_status_collect_nodes(services, &run->report.arena, &run->all);
    cluster_health_judge(run->all.nodes, run->all.count, run->all.leader_id != 0, &run->health);
    services_context_hold(services);
    check_report_hold(&run->report);
    check_run_those(run, true);
    check_report_release(&run->report);
}
