/* SPDX-License-Identifier: Apache-2.0 */
/* What each client of a working day knows of its contacts and of its rooms' occupants. A status
 * is a number, which its client raises with each change; 0 is offline.
 *
 * Single-threaded. */
#pragma once

#include "tests/bench/load/load_day.h"

enum {
    LOAD_VIEWS_SEATS = 2 * LOAD_DAY_ROOM_SIZE
}; /* a layer's last room takes the remainder */

struct load_views_client {
    uint16_t status;
    uint64_t changed_us;            /* when it sent that status; 0: it is not timed */
    uint32_t counted;               /* see load_views_count_viewers() */
    uint32_t rooms[LOAD_DAY_ROOMS]; /* indexes into load_views.rooms */
    uint8_t seats[LOAD_DAY_ROOMS];  /* its position among each room's members */
    uint16_t occupants[LOAD_DAY_ROOMS][LOAD_VIEWS_SEATS];
    uint16_t *contacts; /* by position in its group, which includes itself */
};

struct load_views_room {
    uint32_t count, members[LOAD_VIEWS_SEATS];
    char name[32];
};

struct load_views {
    const struct load_world *world;
    struct load_views_client *clients;
    struct load_views_room *rooms;
    struct load_histogram latency; /* of the deliveries of timed statuses */
    uint32_t count_number;
};

void load_views_init(struct load_views *v, const struct load_world *w);
void load_views_done(struct load_views *v);

/* The client begins a new session. */
void load_views_forget(struct load_views *v, uint32_t client);

/* Records a presence stanza. Returns false if its sender is no contact or occupant. */
bool load_views_note(struct load_views *v, uint32_t client, struct span presence);

/* How many online clients see this client's status, including itself. */
uint32_t load_views_count_viewers(struct load_views *v, uint32_t client);

/* How many of the statuses that the client knows differ from the true ones. */
uint32_t load_views_wrong(const struct load_views *v, uint32_t client);
