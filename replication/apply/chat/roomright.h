/* SPDX-License-Identifier: Apache-2.0 */
/* Room privileges: the tables of XEP-0045, 5 and 8 to 10. Pure.
 *
 * An affiliation belongs to a user and persists; a role belongs to an occupant and ends on
 * leaving. Higher values have more privileges, except for outcasts, who are never occupants. */
#pragma once

#include <stdbool.h>

#include "presenced/store/v1/store.pb-c.h"

/* The values of both, in short. */
#define ROOMRIGHT_NONE        STORE__ROOM_AFFILIATION__AFFILIATION_NONE
#define ROOMRIGHT_OUTCAST     STORE__ROOM_AFFILIATION__AFFILIATION_OUTCAST
#define ROOMRIGHT_MEMBER      STORE__ROOM_AFFILIATION__AFFILIATION_MEMBER
#define ROOMRIGHT_ADMIN       STORE__ROOM_AFFILIATION__AFFILIATION_ADMIN
#define ROOMRIGHT_OWNER       STORE__ROOM_AFFILIATION__AFFILIATION_OWNER
#define ROOMRIGHT_OUTSIDE     STORE__ROOM_ROLE__ROLE_NONE
#define ROOMRIGHT_VISITOR     STORE__ROOM_ROLE__ROLE_VISITOR
#define ROOMRIGHT_PARTICIPANT STORE__ROOM_ROLE__ROLE_PARTICIPANT
#define ROOMRIGHT_MODERATOR   STORE__ROOM_ROLE__ROLE_MODERATOR

/* An occupant, or an owner outside the room (role OUTSIDE). */
struct roomright {
    Store__RoomAffiliation affiliation;
    Store__RoomRole role;
};

static inline struct roomright roomright_of(const Store__RoomOccupantRow *row)
{
    return (struct roomright){row->affiliation, row->role};
}

/* The initial role on entering. OUTSIDE: entry is refused. */
Store__RoomRole roomright_role(Store__RoomAffiliation affiliation,
                               const Store__RoomConfig *config);

/* An occupant's role after an affiliation change. A promotion never revokes voice and a
 * demotion never grants it. */
Store__RoomRole roomright_role_after(struct roomright former,
                                     Store__RoomAffiliation affiliation,
                                     const Store__RoomConfig *config);

/* Whether `by` may give the affiliation `to` to a user who has `from`. */
bool roomright_may_affiliate(struct roomright by, Store__RoomAffiliation from,
                             Store__RoomAffiliation to);

/* Whether `by` may give the role to an occupant; OUTSIDE is a kick. */
bool roomright_may_set_role(struct roomright by, struct roomright of, Store__RoomRole role);

bool roomright_may_invite(struct roomright by, const Store__RoomConfig *config);
bool roomright_may_set_subject(struct roomright by, const Store__RoomConfig *config);
/* A message to a single occupant. */
bool roomright_may_whisper(struct roomright by, struct roomright to,
                           const Store__RoomConfig *config);
