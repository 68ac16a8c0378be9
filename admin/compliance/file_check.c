/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/compliance/file_check.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/transfer/file_scan.h"
#include "replication/read/read.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { FILE_CHECK_SCANNER_MS = 4000 };

static void file_check_answered(enum icap_verdict verdict, const char *reason, void *arg)
{
    struct check_report *report = arg;
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(report->services->replica));
    if (verdict == ICAP_CLEAN)
        check_report_add(report, "files.scanner", CHECK_REPORT_PASS, NULL, "%s answers%s%s",
                         settings.scanner.url, reason[0] ? " as " : "", reason);
    else
        check_report_add(report, "files.scanner", CHECK_REPORT_FAIL,
                         "start the scanner, or correct the setting upload.scanner",
                         "uploads are %s, because %s fails: %s",
                         settings.scanner.down == CLUSTER_SETTINGS_ACCEPT ? "not scanned"
                                                                          : "refused",
                         settings.scanner.url, reason);
    check_report_release(report);
}

static void file_check_peers(struct check_report *report,
                             const struct cluster_settings *settings)
{
    const struct statedb_view *view = replica_view(report->services->replica);
    const struct read_peer_list peers = read_peer_all(view, &report->arena);
    READ_OWNED Store__ClusterRow *cluster = NULL;

    for (size_t i = 0; i < peers.count && (cluster || read_cluster(view, &cluster) == 1); i++) {
        const Store__PeerRow *peer = peers.rows[i];
        if (peer->is_removing)
            continue;
        if (settings->has_private_files && !read_peer_has_private_files(peer))
            check_report_add(
                report, "files.private", CHECK_REPORT_WARN,
                "at that peer: presencectl setting set upload.private true",
                "the peer %s serves files without a login, so it gets no further ones "
                "of this cluster",
                peer->name);
        if (settings->scanner.url[0] && !read_peer_scans_files(peer) &&
            read_peer_serves(peer, span_text(cluster->domain)))
            check_report_add(report, "files.peers", CHECK_REPORT_WARN,
                             "at that peer: presencectl setting set upload.scanner URL",
                             "the peer %s has no scanner, so its users' files are not scanned, "
                             "and it takes no uploads for this cluster",
                             peer->name);
    }
}

static void file_check_run(struct check_report *report)
{
    struct cluster_settings settings;

    if (report->services->node->kind == NODE_CONFIG_TELEPHONY)
        return;
    cluster_settings_get(&settings, replica_view(report->services->replica));
    file_check_peers(report, &settings);
    if (settings.has_private_files && !settings.has_web_chat)
        check_report_add(report, "files.login", CHECK_REPORT_WARN,
                         "presencectl setting set webchat.enabled true",
                         "downloads need a login, which only the web client offers");
    if (!settings.scanner.url[0])
        return;
    check_report_hold(report);
    (void)file_scan_start(&(struct file_scan_config){.loop = report->services->loop,
                                                     .url = settings.scanner.url,
                                                     .timeout_ms = FILE_CHECK_SCANNER_MS,
                                                     .done = file_check_answered,
                                                     .arg = report});
}

static const struct check_report_family file_check_families[] = {
    {.name = "files", .run = file_check_run, .is_on_loop = true}};

const struct services_module file_check_module = {SERVICES_CHECKS(file_check_families)};
