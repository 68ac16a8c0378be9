/* SPDX-License-Identifier: Apache-2.0 */
/* Migration of rooms: configuration, subject, affiliations and the members' bookmarks.
 *
 * NAME@ANY-DOMAIN becomes NAME@conference.DOMAIN, or NAME-DIGEST@conference.DOMAIN if another
 * room has that name. The last 8 of the 32 bytes of a migrated room's secret are a digest of
 * its former address. A repeated migration finds the room by them, and so never adds members or
 * history to another room of the same name. */
#pragma once

#include "node/xmpp/import/import_migration.h"

struct import_room {
    char *former;  /* prepared */
    char *address; /* in this cluster */
    bool exists;   /* or will when the call's earlier commands are applied */
    bool is_removed, has_subject;
    bool is_changed; /* by somebody other than a migration */
};

void import_rooms_add(struct import_migration *m, const Admin__MigratedRoom *item);
void import_rooms_add_member(struct import_migration *m, const Admin__MigratedMember *item);

/* The room with this former address. Returns NULL after skipping or refusing the item. */
const struct import_room *import_rooms_find(struct import_migration *m, const char *former,
                                            bool is_planned);
