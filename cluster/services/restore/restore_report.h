/* SPDX-License-Identifier: Apache-2.0 */
/* Describes a restored cluster's state for the API, `cluster status` and `check`.
 *
 * Results live in the arena. Threads: any. */
#pragma once

#include "cluster/services/restore/restore_record.h"
#include "presenced/admin/v1/restore.pb-c.h"

/* RestoreReport.state. */
const char *restore_report_state(const Store__RestoreRecord *record);

/* Without the credentials. */
Admin__RestoreReport *restore_report_make(const struct statedb_view *view,
                                          const Store__RestoreRecord *record,
                                          struct arena *arena);
