/* SPDX-License-Identifier: Apache-2.0 */
/* The mails of an export: one for each conversation and day. A conversation is a room, two
 * addresses, or one user's file transfers. Threads: one that runs no loop. */
#pragma once

#include "admin/compliance/compliance_query.h"
#include "admin/compliance/export_file.h"
#include "admin/compliance/export_groups.h"

struct export_mail {
    const struct compliance_query *query;
    struct export_file *file;
    int utc_offset_minutes;
};

/* Equal for the messages of one mail. */
struct export_groups_entry export_mail_entry(const struct export_mail *mail,
                                             const recorded_message *m);

/* Writes the mail of such entries. Returns the number of messages that have been deleted since,
 * which it names in the manifest. */
size_t export_mail_write(const struct export_mail *mail,
                         const struct export_groups_entry *entries, size_t count);
