/* SPDX-License-Identifier: Apache-2.0 */
/* A migrated room's configuration, from the form that its former server stored.
 *
 * An option that is unknown or has an unsupported value gives a warning. A room is never more
 * open than it was: if the form does not say who may enter, only members may. */
#pragma once

#include "node/xmpp/import/import_migration.h"

/* xml: the form, or an element that contains it. Returns NULL after refusing the item. */
Store__RoomConfig *import_room_config_read(struct import_migration *m, const char *xml);
