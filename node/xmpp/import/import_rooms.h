/* SPDX-License-Identifier: Apache-2.0 */
/* Migration of rooms: their addresses, configuration and subject.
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
    bool is_removed;
    bool is_changed; /* by somebody other than a migration */
    bool is_done;    /* the call has had its row of tc_rooms */
};

/* The value of a KEYSPACE_SOURCE_MEMBERS row if each affiliation that was migrated has its row.
 */
enum { IMPORT_ROOMS_ALL_KNOWN = 1 };

void import_rooms_add(struct import_migration *m, const Admin__MigratedRoom *item);

/* Adds a RoomChange to the item's commands, and a step to it. */
enum { IMPORT_ROOMS_STEPS_MAX = 32 };
Store__RoomChange *import_rooms_change(struct import_migration *m,
                                       const struct import_room *room);
Store__RoomStep *import_rooms_step(struct import_migration *m, Store__RoomChange *change,
                                   char *address, Store__RoomAffiliation affiliation);

/* The room with this former address. Returns NULL after skipping or refusing the item. */
const struct import_room *import_rooms_find(struct import_migration *m, const char *former,
                                            bool is_planned);
