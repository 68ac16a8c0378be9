/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: backup schedules, their state and their lists of backups. */
#pragma once

#include "presenced/admin/v1/backup_schedule.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_BACKUP_SCHEDULE = 210,
    KINDS_BACKUP_STATE = 211,
    KINDS_BACKUP_CATALOG = 212,
    KINDS_BACKUP_RECORD = 213,
};

OBJECT_KIND_DECLARE(kinds_backup_schedule, Admin__BackupSchedule);
OBJECT_KIND_DECLARE(kinds_backup_state, Admin__BackupState);
OBJECT_KIND_DECLARE(kinds_backup_catalog, Admin__BackupCatalog);
OBJECT_KIND_DECLARE(kinds_backup_record, Admin__BackupRecord);

extern const struct object_kind_table kinds_backup_table;
