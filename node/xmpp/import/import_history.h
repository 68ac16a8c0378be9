/* SPDX-License-Identifier: Apache-2.0 */
/* Migration of one message to the archives of its room, or of its parties who are users here.
 *
 * Each archive is checked on its own, so a later run can add a user's side of a conversation.
 * Times in an archive never decrease (read_archive.h): a message that an archive lacks, and
 * that is older than its last one, is refused rather than stored with a wrong time. */
#pragma once

#include "node/xmpp/import/import_migration.h"

void import_history_add(struct import_migration *m, const Admin__MigratedMessage *item);
