/* SPDX-License-Identifier: Apache-2.0 */
/* The state of lines on a telephony cluster. It is stored, so it survives a restart.
 *
 * Each source (the API, a PBX's publication, a central cluster's DND) has its own LineState
 * object, named "LINE-UUID/SOURCE". A line's state is the union of those that have not expired.
 * Threads: any. */
#pragma once

#include "cluster/services/telephony/phone/phone_line.h"

/* Bits; 0 is idle. Stored: never renumber. */
enum phone_state_flag {
    PHONE_STATE_RINGING = 1,
    PHONE_STATE_BUSY = 2,
    PHONE_STATE_UNREGISTERED = 4,
    PHONE_STATE_DND = 8, /* set on a phone */
    /* Set in an IM client. Devices show it, but it is never published back. */
    PHONE_STATE_CLIENT_DND = 16,
};

enum { PHONE_STATE_SOURCES_MAX = 24 }; /* of one line */

/* The SIP header of a PUBLISH that has the state of all the user's lines, and so replaces the
 * sender's earlier publications, also one whose entity tag it never learned. In a SUBSCRIBE
 * it asks for the dialogs inside the PIDF. */
#define PHONE_STATE_SCOPE_HEADER "Presenced-Scope"

#define PHONE_STATE_SOURCE_API "api"
#define PHONE_STATE_SOURCE_DND "dnd"

struct phone_state_sources {
    const Admin__LineState *at[PHONE_STATE_SOURCES_MAX];
    size_t count;
    uint32_t flags; /* the union */
};

struct phone_state_sources phone_state_sources(const struct statedb_view *view,
                                               const Admin__Line *line, struct arena *arena);

/* Combines the states of two lines; start with PHONE_STATE_UNREGISTERED. */
uint32_t phone_state_merge(uint32_t a, uint32_t b);
uint32_t phone_state_of_lines(const struct statedb_view *view, struct phone_line_list lines);

/* "idle", "ringing", "busy" or "unregistered". */
const char *phone_state_name(uint32_t flags);

/* The part of a LineState's name after the line. */
const char *phone_state_source(const Admin__LineState *state);

/* Add operations to a batch. value gives the fields from flags on. */
void phone_state_put(struct object_batch *batch, const Admin__Line *line, const char *source,
                     const Admin__LineState *value);
void phone_state_delete(struct object_batch *batch, const Admin__LineState *state);

/* Sets DND as the phone's key does. Clearing it also clears the DND that came from a client. */
void phone_state_set_dnd(struct object_batch *batch, const struct statedb_view *view,
                         const Admin__Line *line, bool is_on);

/* The target of a request to a telephony cluster: a user, a directory number or a device. */
struct phone_state_target {
    const char *key; /* the user's address, the number, or the device's name in lower case */
    bool is_user;
    bool is_published; /* false for a user without publish_phone_presence */
    bool is_ambiguous; /* phone_line_is_ambiguous(); there are then no lines */
    struct phone_line_list lines;
};

/* By the user part and host of a URI; or by a key, with an empty host. Without lines there is
 * no such target. A number's first line has users, if any of its lines has. */
struct phone_state_target phone_state_find(const struct statedb_view *view, struct span name,
                                           struct span host, struct arena *arena);
