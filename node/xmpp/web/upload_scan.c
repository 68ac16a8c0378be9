/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/web/upload_scan.h"

#include <stdio.h>

#include "admin/access/audit_trail.h"
#include "admin/admin_local_call.h"
#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/utf8.h"
#include "cluster/transfer/file_store.h"
#include "node/xmpp/core/upload_config.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/read/read_upload.h"
#include "replication/replica.h"

static const struct scan_outcome {
    const char *label; /* of the metric */
    int status;
    const char *text;
} scan_outcomes[] = {
    [ICAP_CLEAN] = {"clean", 0, ""},
    [ICAP_THREAT] = {"threat", 422, "The virus scanner has refused the file"},
    [ICAP_UNREADABLE] = {"unreadable", 422, "The virus scanner cannot read the file"},
    [ICAP_FAILED] = {"failed", 503, "The virus scanner is not available. Try again later"},
};

static struct metric *scan_metric(enum icap_verdict verdict)
{
    return metric_counter("upload_scans_total", "Scans of uploaded files, by result.", "result",
                          scan_outcomes[verdict].label);
}

void upload_scan_register_metrics(void)
{
    for (enum icap_verdict verdict = ICAP_CLEAN; verdict <= ICAP_FAILED; verdict++)
        (void)scan_metric(verdict);
}

static void scan_recorded(struct message *recorded, void *owner)
{
    struct upload_scan *scan = CONTAINER_OF(recorded, struct upload_scan, recorded);
    (void)owner;
    scan->decided(scan);
}

static void scan_lost(struct message *recorded)
{
    (void)recorded; /* embedded in the upload, whose loop has stopped */
}

/* One slot gets one verdict, so its holder cannot fill the audit trail. */
static void scan_close_slot(const struct upload_scan *scan, char *id)
{
    Store__UploadChange change = STORE__UPLOAD_CHANGE__INIT;

    change.action = STORE__UPLOAD_CHANGE__ACTION__REFUSE;
    change.ids = &id;
    change.n_ids = 1;
    commit_send(scan->place->replica, scan->loop,
                STORE_COMMAND(UPLOAD_CHANGE, upload_change, &change), NULL, NULL);
}

static void scan_audit(struct upload_scan *scan, const char *reason)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(scan->place->replica);
    char *id = arena_text(&arena, span_of(scan->draft->id, FILE_STORE_ID_SIZE));
    char *name = arena_text(&arena, scan->name);
    READ_OWNED Store__UploadRow *row = NULL;

    (void)read_upload(view, span_text(id), &row);
    utf8_repair(name);
    struct audit_trail_event event = {.operation = scan->status ? "Upload/Refuse"
                                                                : "Upload/AcceptUnscanned",
                                      .caller = {.name = "system"},
                                      .field = "name",
                                      .value = name,
                                      .users = read_upload_uploader(view, row, &arena),
                                      .message = reason};
    (void)snprintf(event.caller.address, sizeof(event.caller.address), "%s", scan->client);
    log_warn("upload: the scanner has not passed a file",
             LOG_STR("action", scan->status ? "refused" : "accepted"),
             LOG_SPAN("file", span_of(id, UPLOAD_CONFIG_LOGGED_ID)),
             LOG_STR("user", event.users), LOG_STR("why", reason));
    if (scan->status)
        scan_close_slot(scan, id);
    if (scan->admin)
        admin_local_call_record(scan->admin, &event, &scan->recorded);
    else
        loop_reply(scan->loop, &scan->recorded);
}

static void scan_ended(enum icap_verdict verdict, const char *reason, void *arg)
{
    struct upload_scan *scan = arg;
    const struct scan_outcome *outcome = &scan_outcomes[verdict];
    const bool is_down = verdict == ICAP_FAILED;
    const uint32_t choice = is_down ? scan->settings.down : scan->settings.unreadable;

    scan->running = NULL;
    scan->recorded = (struct message){.deliver = scan_recorded, .discard = scan_lost};
    if (verdict == ICAP_THREAT || choice == CLUSTER_SETTINGS_REFUSE || scan->is_cancelled)
        scan->status = outcome->status;
    (void)snprintf(scan->text, sizeof(scan->text), "%s%s%s.\n", outcome->text,
                   is_down ? "" : ": ", is_down ? "" : reason);
    if (!scan->is_cancelled)
        metric_add(scan_metric(verdict), 1);
    if (is_down && scan->status && !scan->is_cancelled)
        log_warn("upload: the scanner is down", LOG_STR("why", reason));
    if (verdict == ICAP_CLEAN || (is_down && scan->status))
        loop_reply(scan->loop, &scan->recorded);
    else
        scan_audit(scan, reason);
}

void upload_scan_start(struct upload_scan *scan)
{
    if (scan->settings.size_max && scan->draft->label.size > scan->settings.size_max) {
        scan_ended(ICAP_UNREADABLE, "it is too large", scan);
        return;
    }
    scan->running =
        file_scan_start(&(struct file_scan_config){.loop = scan->loop,
                                                   .url = scan->settings.url,
                                                   .name = scan->name,
                                                   .draft = scan->draft,
                                                   .timeout_ms = scan->settings.timeout_ms,
                                                   .done = scan_ended,
                                                   .arg = scan});
}

void upload_scan_cancel(struct upload_scan *scan)
{
    scan->is_cancelled = true;
    if (scan->running)
        file_scan_cancel(scan->running);
}
