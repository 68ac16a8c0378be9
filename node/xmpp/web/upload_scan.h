/* SPDX-License-Identifier: Apache-2.0 */
/* Applies the upload.scanner* settings to one upload: has it scanned, decides whether it is
 * stored, and records a refusal or an exception. Threads: the connection's loop. */
#pragma once

#include "base/event/mailbox.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/transfer/file_scan.h"

struct admin_server;
struct upload_config;

/* Embed it zeroed, and fill in the first group of fields. */
struct upload_scan {
    struct loop *loop;
    const struct upload_config *place;
    struct admin_server *admin; /* for the audit trail; may be NULL */
    struct cluster_settings_scanner settings;
    struct span name;
    const char *client;
    const struct file_store_draft *draft;
    void (*decided)(struct upload_scan *scan); /* once, and not from upload_scan_start() */

    int status;                        /* of the HTTP response; 0: the file may be stored */
    char text[ICAP_REASON_SIZE + 100]; /* for the sender */
    struct file_scan *running;
    struct message recorded;
    bool is_cancelled;
};

/* Makes the counters appear before the first scan. Any thread. */
void upload_scan_register_metrics(void);

void upload_scan_start(struct upload_scan *scan);

/* Has a scan that is in progress refuse the file soon. */
void upload_scan_cancel(struct upload_scan *scan);
