/* SPDX-License-Identifier: Apache-2.0 */
/* Migration of one message to the archives of its room, or of its parties who are users here,
 * and to the compliance record.
 *
 * Each of these places is checked on its own, so a later run can add a user's side of a
 * conversation. */
#pragma once

#include "node/xmpp/import/import_migration.h"

void import_history_add(struct import_migration *m, const Admin__MigratedMessage *item);
