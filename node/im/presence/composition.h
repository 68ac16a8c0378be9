/* SPDX-License-Identifier: Apache-2.0 */
/* Presence composition (RFC 4479, 6): merges a user's sessions and publications into the one
 * state that watchers see. A pure function, so all nodes reach the same result.
 *
 * - The result has the open tuples of all inputs. An id has meaning only within its input (RFC
 *   3903, 10.4), so equal ones get a suffix. An input replaces the earlier ones with its key.
 * - It has the current dialogs of all inputs, also while the user is signed out. An input that
 *   reports a call without a dialog gets one.
 * - From a phone, "closed" with "busy" means on the phone, and "closed" alone means that the
 *   phone is not registered. A phone's "available" clears the DND of earlier phone state.
 * - Phones and calendars count only while the user is signed in, unless is_always_shown.
 * - The person is as reachable as the most reachable client (available before away), but DND,
 *   a call, a meeting or "busy" from any source is kept.
 * - A calendar's "away" makes the person at least away.
 * - A registration counts as a client, but only while no session or client has a tuple.
 * - An override alone decides the person's activities; of several, the latest does. It counts
 *   only while the user is signed in.
 * - Rich presence passes only from clients; the person's is that of the last one.
 * - The note comes from the last input that has one and agrees with the person's summary. */
#pragma once

#include <stddef.h>

#include "proto/presence/presence_state.h"

/* Nodes exchange these numbers: never renumber. */
enum composition_origin {
    COMPOSITION_CLIENT = 0, /* the user's own client or an application acting for the user */
    COMPOSITION_PHONE = 1,  /* a trunk, gateway or PBX */
    COMPOSITION_CALENDAR = 2,
    COMPOSITION_SESSION = 3,      /* an XMPP session; not for publications */
    COMPOSITION_OVERRIDE = 4,     /* a state that the user has set manually */
    COMPOSITION_REGISTRATION = 5, /* a registered SIP device */
};

struct composition_input {
    enum composition_origin origin;
    const struct presence_state *state;
    struct span key; /* may be empty */
};

struct composition {
    struct presence_state *state; /* the caller's reference */
    /* The publications alone; also the caller's reference. NULL if they carry no information,
     * like an idle phone. */
    struct presence_state *published;
    /* `published` applies to all sessions (occupation.h). */
    enum composition_occupation {
        COMPOSITION_UNOCCUPIED,
        COMPOSITION_BELOW_DND, /* a session's own DND stays */
        COMPOSITION_ABOVE_DND, /* an override has made the user available or away */
    } occupation;
    bool is_signed_in;  /* a session or client is open */
    bool is_client_dnd; /* and one of them has set DND */
};

enum { COMPOSITION_INPUTS_MAX = 80 }; /* further inputs are ignored */

/* inputs: publications in the order of their last change, and then sessions. */
struct composition composition_merge(const struct composition_input *inputs, size_t count,
                                     bool is_always_shown);
