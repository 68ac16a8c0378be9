/* SPDX-License-Identifier: Apache-2.0 */
/* Packet: a message or a request/reply stanza without its protocol.
 *
 * The body is opaque bytes of the front end that made it; everything the IM core decides
 * by is a field. Immutable and shared by reference on one thread; who hands it to another
 * thread hands over a copy. All spans point into the packet's own memory, where a zero byte
 * follows each. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/span.h"
#include "presenced/store/v1/store.pb-c.h"

/* Stored in MessageRow.kind: never renumber. */
enum packet_kind {
    PACKET_NORMAL = 0,
    PACKET_CHAT = 1,
    PACKET_HEADLINE = 2,
    PACKET_GROUPCHAT = 3,
    PACKET_FAULT = 4,       /* an error that answers a message */
    PACKET_GET = 5,         /* request, reads */
    PACKET_SET = 6,         /* request, changes */
    PACKET_REPLY = 7,       /* answers a request */
    PACKET_REPLY_FAULT = 8, /* answers it with an error */
    PACKET_EVENT = 9,       /* of eventing.h, never stored: the body is a packed Store__FeedRow
                             * whose body is the payload of the item */
    PACKET_ROOM = 10,       /* what an occupant is told of a room (attendance.h), never stored:
                             * the body is a packed Store__FeedRow */
    PACKET_ANNOUNCEMENT = 11, /* of announcement.h, never stored: the body is a packed
                               * Store__Announce */
};
enum { PACKET_KINDS = 12 };

/* What happens to it when nobody is there (rules.md: M1). */
enum packet_class {
    PACKET_PASS,  /* live path, never in the log */
    PACKET_KEEP,  /* archive and inbox */
    PACKET_QUEUE, /* inbox only, erased when acknowledged */
};

/* How a copy is handed to a session: as it is, or as a carbon (XEP-0280). */
enum packet_wrap { PACKET_WRAP_NONE, PACKET_WRAP_CARBON_SENT, PACKET_WRAP_CARBON_RECEIVED };

enum { PACKET_SENDER_SIZE = 16 }; /* bytes of a session id */

struct packet {
    uint32_t ref_count;
    enum packet_kind kind;
    enum packet_class class;
    bool is_private;         /* no carbons, told by its sender */
    bool is_carbon_sent;     /* eligible as a `sent` carbon */
    bool is_carbon_received; /* eligible as a `received` carbon */
    bool is_important;       /* wakes an inactive client (XEP-0352) */
    struct span from;        /* full address, prepared */
    struct span to;          /* bare or full address, prepared */
    struct span id, lang, origin_id;
    /* It goes by way of this room (bare address), where its sender had the nick; SPAN_NONE: by
     * no room; nick SPAN_NONE: the room itself speaks. Who gets it sees room/nick as the
     * sender. Of a live request `to` is the real address, and origin_id the one it was sent to.
     */
    struct span room, nick;
    uint32_t only_role; /* from a client: for occupants of that Store__RoomRole; 0: for all */
    bool is_subject;    /* the room's subject from now on */
    bool is_own;        /* PACKET_ROOM: about who is told it */
    bool is_address_shown; /* PACKET_ROOM: to who is told it */
    struct span body;      /* opaque payload without the envelope */
    uint64_t index;        /* log index: the stable id of a kept message; 0 when live */
    uint64_t stamp_us;     /* of the log entry; 0 when live */
    /* Its identity: which stanza of which session it was; n 0: unknown. A live one that has it
     * is an early copy: it will be stored, too. */
    char sender_id[PACKET_SENDER_SIZE];
    uint64_t n;
    uint64_t former_n; /* of an early copy: which one to the same user comes before it; or 0 */
    uint64_t bound_index;  /* the same: log entry by which its sender's session began; or 0 */
    uint64_t event_number; /* of an event: FeedRow.item_number. Its origin_id is what it is
                            * about */
    struct span early; /* ids of sessions whose clients had such a copy, one after the other */
};

/* A packet with one reference, the fields and spans copied from `fields`. */
struct packet *packet_new(const struct packet *fields);

/* From a stored message, or from a live one of another node: that has no class there. */
struct packet *packet_of_row(const Store__MessageRow *row, uint64_t index);
/* The row of a live packet for another node. It borrows the packet's memory, and must not be
 * copied. */
struct packet_row {
    Store__MessageRow message;
    Store__RoomMessage room;
};
void packet_borrow_row(const struct packet *p, struct packet_row *ret_row);

/* Whether the client of a session had an early copy of the stored message. */
bool packet_was_early(const struct packet *p, struct span session_id);

struct packet *packet_ref(struct packet *p);
void packet_unref(struct packet *p); /* NULL is fine */

/* What MessagePut.kind holds: the kind and the eligibility flags. */
uint32_t packet_stored_kind(const struct packet *p);
/* Kind alone, of a stored value; PACKET_NORMAL for one that is not known. */
enum packet_kind packet_kind_of(uint32_t stored);

/* A text for a message of protobuf-c that is packed at once: none is empty there. */
static inline char *packet_borrowed(struct span text)
{
    return (char *)(uintptr_t)(span_is_none(text) ? "" : text.ptr);
}
/* And back. */
static inline struct span packet_optional(const char *text)
{
    return text && *text ? span_text(text) : SPAN_NONE;
}

static inline bool packet_is_request(const struct packet *p)
{
    return p->kind == PACKET_GET || p->kind == PACKET_SET;
}
static inline bool packet_is_message(const struct packet *p)
{
    return p->kind <= PACKET_FAULT;
}

/* The reason of front.h that another node has named; "service-unavailable" for any other word.
 */
const char *packet_reason(const char *word);
