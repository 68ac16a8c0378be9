/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_report.h"

#include <stdio.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/net/tls_context.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "node/worker_set.h"
#include "replication/read/read.h"
#include "replication/replica.h"

void node_report_status(struct node_report *report, const struct node_config *config,
                        struct replica *replica, const char *domain, bool is_voting)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct replica_status status;
    READ_OWNED Store__ClusterRow *cluster = NULL;
    replica_status(replica, &status);
    const bool has_cluster = read_cluster(replica_view(replica), &cluster) > 0;
    const char *quorum = status.is_ready ? "" : ", no quorum";

    if (status.health.reason)
        strbuf_printf(&text, "impaired: %s", impairment_text(status.health.reason)->trouble);
    else if (domain)
        strbuf_printf(&text, "serving %s%s", domain, quorum);
    else if (is_voting)
        strbuf_printf(&text, "witness%s", quorum);
    else if (!status.is_ready && status.last_index > 0) /* the log may not be applied yet */
        strbuf_add_text(&text, "waiting for a quorum");
    else if (has_cluster)
        strbuf_add_text(&text, "starting");
    else if (config->formation.secret_file[0])
        strbuf_add_text(&text, "waiting for its seeds; presencectl cluster status says why");
    else
        strbuf_add_text(&text, "waiting for presencectl cluster init or node join");
    if (strcmp(report->status, text.data) == 0)
        return;
    (void)snprintf(report->status, sizeof(report->status), "%s", text.data);
    (void)sd_notifyf(0, "READY=1\nSTATUS=%s", report->status);
}

void node_report_configure_log(const struct node_config *config, struct replica *replica)
{
    const bool is_terminal = isatty(STDERR_FILENO) == 1;
    /* Both enums have the same order. */
    enum log_level level = (enum log_level)config->log.level;
    if (replica)
        level = cluster_settings_log_level(replica_view(replica), level);
    (void)log_set_level(NULL, level);
    log_set_format(config->log.format == 2 || (config->log.format == 0 && !is_terminal)
                       ? LOG_JSON
                       : LOG_LOGFMT);
}

void node_report_dump(struct replica *replica, const struct worker_set *workers, int phase)
{
    struct replica_status status;
    uint64_t client_count = 0;
    replica_status(replica, &status);
    log_info("node: state", LOG_INT("phase", phase),
             LOG_U64("sessions", worker_set_session_count(workers, &client_count)),
             LOG_U64("applied", status.applied_index), LOG_U64("last", status.last_index),
             LOG_BOOL("leader", status.is_leader),
             LOG_U64("in_flight", status.in_flight_count));
}

void node_report_expiry(const struct node_config *config, struct tls_context *tls)
{
    const int64_t not_after_s = tls_context_not_after(tls);
    if (not_after_s <= (int64_t)(wallclock_us() / 1000000))
        log_warn("tls: the certificate has expired, so clients will refuse it",
                 LOG_STR("file", config->tls.cert), LOG_U64("not_after_seconds", not_after_s));
}
