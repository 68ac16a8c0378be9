/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/object/audit_row.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_status.h"
#include "replication/commit_send.h"
#include "replication/replica.h"

const Admin__AuditSyslog *audit_row_syslog(const struct statedb_view *view, struct arena *arena)
{
    const Admin__AuditSyslog *config = NULL;
    return object_store_version(view, &kinds_access_syslog) != 0 &&
                   OBJECT_READ(view, kinds_access_syslog, SPAN(OBJECT_SINGLETON_NAME), arena,
                               &config) == 1 &&
                   config->host[0]
               ? config
               : NULL;
}

struct audit_row_options audit_row_options(const struct statedb_view *view)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct cluster_settings settings;

    cluster_settings_get(&settings, view);
    return (struct audit_row_options){.retention_us = settings.audit_retention_ms * 1000,
                                      .has_syslog = audit_row_syslog(view, &arena) != NULL};
}

char *audit_row_name(uint64_t time_us, const char *origin, struct arena *arena)
{
    char *name = arena_zeroed(arena, AUDIT_ROW_NAME_SIZE);
    (void)snprintf(name, AUDIT_ROW_NAME_SIZE, "%016" PRIx64 "%s%s", UINT64_MAX - time_us,
                   *origin ? "-" : "", origin);
    return name;
}

void audit_row_stage(struct object_batch *batch, const Admin__AuditRecord *record,
                     struct audit_row_options options)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    Admin__AuditRecord copy = *record;

    object_batch_put(batch, &kinds_access_audit, record, OBJECT_BATCH_PUT)->row->expires_us =
        record->time_us + options.retention_us;
    if (!options.has_syslog)
        return;
    strbuf_printf(&name, "%0*" PRIx64 "%s", AUDIT_ROW_COPY_DIGITS, record->time_us,
                  record->name);
    copy.name = name.data;
    object_batch_put(batch, &kinds_access_unsent, &copy, OBJECT_BATCH_PUT)->row->expires_us =
        record->time_us + (uint64_t)AUDIT_ROW_COPY_DAYS * 86400 * 1000000;
}

void audit_row_send(struct replica *replica, struct loop *loop, const char *node,
                    const char *operation, const char *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    CLEANUP(strbuf_done) struct strbuf origin = {0};
    Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;

    strbuf_printf(&origin, "job-%s", node);
    record.time_us = wallclock_us();
    record.name = audit_row_name(record.time_us, origin.data, &batch.arena);
    record.caller = UNCONST("system");
    record.node = UNCONST(node);
    record.method = UNCONST(operation);
    record.request = UNCONST(request);
    record.code = UNCONST(rpc_status_name(RPC_STATUS_OK));
    audit_row_stage(&batch, &record, audit_row_options(replica_view(replica)));
    commit_send(replica, loop, object_batch_command(&batch), NULL, NULL);
}
