/* SPDX-License-Identifier: Apache-2.0 */
/* Clients as they are on a working day: they announce capabilities, publish PEP items, join
 * rooms and confirm messages. Also one timed operation at a time, and the measured phases.
 *
 * Single-threaded. */
#pragma once

#include "tests/bench/load/load_report.h"

enum { LOAD_DAY_PEP_NODES = 3, LOAD_DAY_ROOMS = 8, LOAD_DAY_ROOM_SIZE = 30 };

struct load_day {
    char caps[192];  /* the <c/> of every presence */
    char marker[24]; /* a text that the present operation puts into its stanzas */
    uint32_t operation_count;
    const struct load_client *actor;
    /* The operation lasts until these have arrived: */
    uint32_t marked;     /* stanzas with the marker, at anyone */
    uint32_t presences;  /* other presences, at the actor */
    uint32_t events;     /* PEP events at the actor; a server may leave them out */
    uint64_t last_us;    /* when the last of them did */
    uint32_t entering;   /* joins and other requests of the preparation without an answer */
    bool is_configuring; /* a new room */
    bool keeps_rooms;    /* new rooms are persistent */
    struct load_day_phase {
        struct load_histogram latency;
        uint64_t cpu_us, stanzas, writes;
    } phase;
    uint64_t stanzas_before, writes_before;
};

/* The world's scenario is a load_day, followed by `extra` bytes for the caller. */
int load_day_init(struct load_world *w, const struct load_options *o, size_t extra);

/* The stanza callback that load_day_init() sets. */
void load_day_stanza(struct load_world *w, struct load_client *c, struct span name,
                     struct span stanza);

/* The client's room among those of one layer. Each layer orders the clients differently. */
uint32_t load_day_room(const struct load_world *w, uint32_t client, uint32_t layer);

/* Every client publishes its PEP items. load_day_await_entering() waits for the last ones. */
int load_day_publish(struct load_world *w);

/* Logs all clients in, as available, and with has_items publishes their PEP items. */
int load_day_appear(struct load_world *w, bool has_items);

/* Presence to a room, or with NULL to contacts. It carries the marker. */
void load_day_presence(struct load_client *c, const char *room, bool is_join);

/* The client creates the room and stays in it. */
int load_day_create(struct load_world *w, struct load_client *c, const char *room,
                    bool has_broadcast);
/* Joins, with at most --inflight joins unanswered. load_day_await_entering() ends a series. */
int load_day_enter(struct load_world *w, struct load_client *c, const char *room);
int load_day_await_entering(struct load_world *w, uint32_t left);

/* Begins an operation with a new marker; then set what it waits for. */
void load_day_next(struct load_world *w, const struct load_client *actor);
/* Waits for its end, and records the time from begun_us until its last stanza. */
int load_day_finish(struct load_world *w, uint64_t begun_us);

/* A phase has one or more windows. A window includes the work that follows its operations. */
void load_day_open_window(struct load_world *w);
int load_day_close_window(struct load_world *w);
/* Reports NAME_cpu_us, NAME_stanzas, NAME_writes and latencies, and begins the next phase. */
void load_day_report(struct load_world *w, const char *name, uint64_t operation_count);
