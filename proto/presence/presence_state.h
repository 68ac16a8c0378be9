/* SPDX-License-Identifier: Apache-2.0 */
/* Presence state in the data model of RFC 4479, independent of any wire format: a person's
 * activities and note, and one tuple for each service or device. It describes both what one
 * source published and the composed state of a user.
 *
 * A state made by presence_state_new() is immutable and may be shared between threads. Its
 * spans are never SPAN_NONE and are NUL-terminated. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/event/shared_ref.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "proto/presence/presence_dialog.h"

enum {
    PRESENCE_STATE_TUPLES_MAX = 32, /* further tuples are dropped */
    PRESENCE_STATE_ID_MAX = 256,    /* bytes of an id, contact or language; the rest is cut */
    PRESENCE_STATE_RICH_MAX = 8192, /* bytes of `rich`; a longer one is dropped */
    PRESENCE_STATE_NOTE_MAX = 1024, /* bytes of a note; the rest is cut */
};

/* Bits, in ascending order of precedence. Nodes exchange them: never renumber. */
enum presence_state_activity {
    PRESENCE_STATE_AVAILABLE = 1 << 0, /* set explicitly; from a phone it clears DND */
    PRESENCE_STATE_CHAT = 1 << 1,      /* XMPP's "chat" */
    PRESENCE_STATE_IDLE = 1 << 2,
    PRESENCE_STATE_AWAY = 1 << 3,
    PRESENCE_STATE_EXTENDED_AWAY = 1 << 4, /* XMPP's "xa"; vacation, permanent-absence */
    PRESENCE_STATE_ALERTING = 1 << 5,      /* ringing; does not change the summary */
    PRESENCE_STATE_BUSY = 1 << 6,
    PRESENCE_STATE_MEETING = 1 << 7,
    PRESENCE_STATE_ON_THE_PHONE = 1 << 8,
    PRESENCE_STATE_DND = 1 << 9,
};

/* Service capabilities (RFC 5196), as bits. */
enum presence_state_capability {
    PRESENCE_STATE_TEXT = 1 << 0,
    PRESENCE_STATE_AUDIO = 1 << 1,
    PRESENCE_STATE_VIDEO = 1 << 2,
};

struct presence_state_tuple {
    struct span id; /* any text; a PIDF renderer must make an XML ID of it */
    struct span contact, note, lang;
    struct span rich; /* further content for SIP watchers (pidf_rich.h); usually empty */
    uint32_t activities, capabilities;
    uint32_t priority; /* of the contact, in thousandths; only with has_priority */
    bool has_priority;
    bool is_open;
    uint64_t stamp_us; /* wall clock; 0: unknown */
};

struct presence_state {
    struct shared_ref_value ref;
    uint32_t activities;    /* of the person */
    struct span note, lang; /* of the person or the whole document */
    struct span rich;       /* of the person; see the tuple's */
    const struct presence_state_tuple *tuples;
    size_t tuple_count;                    /* composed: 0 if the user is offline */
    const struct presence_dialog *dialogs; /* their texts are cut like an id */
    size_t dialog_count;
};

/* Copies `fields` with its tuples and text into one allocation, with one reference. */
struct presence_state *presence_state_new(const struct presence_state *fields);
struct presence_state *presence_state_ref(struct presence_state *s);
void presence_state_unref(struct presence_state *s); /* accepts NULL */

/* A copy of the state that has these dialogs instead of its own. */
struct presence_state *presence_state_with_dialogs(const struct presence_state *s,
                                                   const struct presence_dialog *dialogs,
                                                   size_t count);

/* Compares everything but the time stamps. */
bool presence_state_equal(const struct presence_state *a, const struct presence_state *b);

/* Whether any tuple is open. */
bool presence_state_is_open(const struct presence_state *s);

/* The activity of the highest precedence among the bits; PRESENCE_STATE_AVAILABLE if none. */
enum presence_state_activity presence_state_summary(uint32_t activities);

/* "offline", or the summary of the person's activities: "available", "chat", "idle", "away",
 * "extended-away", "busy", "meeting", "on-the-phone" or "dnd". */
const char *presence_state_name(const struct presence_state *s);

/* Encode as a presenced.live.v1.State, and decode; decoding returns NULL for invalid input. */
void presence_state_pack(const struct presence_state *s, struct strbuf *out);
struct presence_state *presence_state_unpack(struct span bytes);
