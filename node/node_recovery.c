/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_recovery.h"

#include <errno.h>
#include <grp.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/node_config.h"
#include "node/node_identity.h"
#include "node/node_rejoin.h"
#include "node/node_store.h"
#include "node/presence_node.h"
#include "replication/recovery.h"
#include "replication/replica.h"

enum { DOMAIN_SIZE = 1026 };

static void node_recovery_free(struct recovery **r)
{
    recovery_close(*r);
}

static int recovery_failed(const struct node_config *config, int rc, const struct strbuf *why)
{
    (void)fprintf(stderr, "presenced: %s cannot be recovered: %s\n", config->name,
                  why->data ? why->data : err_name(rc));
    return node_store_is_unusable(rc) ? PRESENCE_NODE_EXIT_STORE_DAMAGED
                                      : PRESENCE_NODE_EXIT_CANNOT_START;
}

static void recovery_print(const struct node_config *config,
                           const struct recovery_report *report)
{
    char time[UTC_TIME_SIZE];
    (void)utc_time_format(report->stamp_us, UTC_TIME_SQL, time);
    (void)fprintf(
        stderr, "%s would continue as the only node of the cluster %s.\n\nRemoved permanently:",
        config->name, report->domain);
    for (size_t i = 0; i < report->lost_count; i++)
        (void)fprintf(stderr, " %s", report->lost[i]);
    (void)fprintf(
        stderr,
        "%s\n"
        "Last log entry on %s:  entry %" PRIu64 " of term %" PRIu64 ", %s UTC\n\n"
        "WHAT MAY BE LOST: messages and changes that the other nodes acknowledged\n"
        "and this node did not receive. If another node survives too, run this there first\n"
        "without confirming, and recover the one with the higher term, then the higher "
        "entry.\n\n"
        "WHAT MUST NOT HAPPEN: do not start the removed nodes again. They would form a second\n"
        "cluster of the same name until they reach this node, and then stop permanently.\n"
        "Empty their data_dir and join them as new nodes.\n\n",
        report->lost_count ? "" : " none", config->name, report->last_index, report->last_term,
        time);
    if (report->has_handed_over)
        (void)fprintf(
            stderr,
            "WHAT IS LOST: %s has handed its vote to its partner. All that the partner\n"
            "has acknowledged since %s UTC exists only there. If its disk is\n"
            "intact, start the partner instead.\n\n",
            config->name, time);
    if (report->dropped_count > 0)
        (void)fprintf(stderr,
                      "WHAT IS DROPPED: entry %" PRIu64
                      " and all later ones, although they may have been\nacknowledged. Copy "
                      "data_dir first. They are, starting with that entry's kind:\n%s\n",
                      report->last_index + 1, report->dropped);
}

/* Whether the operator confirmed with the domain, as an argument or at the prompt. If not,
 * prints a hint. */
static bool recovery_is_confirmed(const char *domain, const char *given)
{
    char typed[DOMAIN_SIZE] = "";
    if (!given && isatty(STDIN_FILENO) == 1) {
        (void)fputs("Type the domain of the cluster to confirm: ", stderr);
        if (fgets(typed, sizeof(typed), stdin))
            typed[strcspn(typed, "\r\n")] = '\0';
        given = typed;
    }
    if (given && strcmp(given, domain) == 0)
        return true;
    (void)fprintf(stderr, "presenced: not confirmed, nothing was changed\nhint: --confirm %s\n",
                  domain);
    return false;
}

/* Files that root wrote could be unreadable for the service's user. */
static int recovery_become_owner(const char *data_dir, struct strbuf *why)
{
    struct stat owner;
    if (geteuid() != 0 || stat(data_dir, &owner) < 0 || owner.st_uid == 0)
        return 0;
    if (setgroups(0, NULL) == 0 && setgid(owner.st_gid) == 0 && setuid(owner.st_uid) == 0)
        return 0;
    const int rc = -errno;
    strbuf_printf(why, "cannot act as the owner of %s: %s", data_dir, err_name(rc));
    return rc;
}

int node_recovery_begin(const struct node_config *config, uint64_t *ret_node_id,
                        struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf log_path = {0};
    strbuf_printf(&log_path, "%s/raftdb", config->data_dir);
    if (access(log_path.data, F_OK) != 0) {
        strbuf_printf(why, "there is no %s", log_path.data);
        return ERR_NOT_FOUND;
    }
    const int rc = recovery_become_owner(config->data_dir, why);
    return rc < 0 ? rc : node_identity_load(config->data_dir, ret_node_id, why);
}

int node_recovery_run(const struct node_config *config, const char *domain, uint64_t before)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(node_recovery_free) struct recovery *recovery = NULL;
    struct replica_config replica = {.data_dir = config->data_dir, .node_name = config->name};
    struct recovery_report report;
    int rc = node_recovery_begin(config, &replica.node_id, &why);
    if (rc == 0)
        rc = recovery_open(&replica, before, &recovery, &why);
    if (rc < 0)
        return recovery_failed(config, rc, &why);
    recovery_describe(recovery, &report);
    recovery_print(config, &report);
    if (!recovery_is_confirmed(report.domain, domain))
        return PRESENCE_NODE_EXIT_CONFIG;
    rc = recovery_commit(recovery, &why);
    if (rc < 0)
        return recovery_failed(config, rc, &why);
    node_rejoin_cancel(config, replica.node_id);
    (void)printf("%s is now the only node of the cluster %s. Start it%s\n", config->name,
                 report.domain,
                 config->formation.secret_file[0]
                     ? "; empty nodes then join by themselves."
                     : ", then join new nodes:\n    presencectl node token");
    return PRESENCE_NODE_EXIT_STOPPED;
}
