/* SPDX-License-Identifier: Apache-2.0 */
/* Outbound stanza queue of a session (XEP-0198): order and sequence numbers.
 *
 * Pure: no store, no clock, no rendering; an item carries what the session renders it from.
 * Items wait in the backlog, are numbered, are written, and stay until the client confirms
 * them. Rules (rules.md: M11, M13):
 * - A message to a resumable client is written after its send mark is in the log. Its number is
 *   reserved meanwhile, and nothing later is written first.
 * - The next number can be reserved for a message that is not stored yet (send_marks.h).
 * Nothing is numbered meanwhile.
 * - At most OUTBOUND_QUEUE_MESSAGES_MAX messages and OUTBOUND_QUEUE_OTHERS_NUMBERED_MAX other
 * stanzas are numbered and unconfirmed. The rest wait in the backlog, in order.
 * - Deferrable stanzas are held for an inactive client (XEP-0352). An urgent stanza flushes
 *   everything queued before it. So does a long backlog of room events.
 * - The backlog keeps only the newest status per sender or occupant (occupancy.h), and the
 *   newest event per item (pep_notify.h). A room's join, leave or status code is never
 * replaced.
 * - After a resume, stanzas that the client lacks are renumbered from its count and get new
 *   marks, and a delay stamp if their time is known. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"
#include "node/im/core/packet.h"
#include "node/im/core/presence.h"

struct receipt_relay_origin;

enum {
    OUTBOUND_QUEUE_MESSAGES_MAX = 256,
    OUTBOUND_QUEUE_OTHERS_NUMBERED_MAX = 2500,
    /* Room events are counted separately, with limits raised by these factors, because joining
     * a large room causes a burst. The same applies to room messages in the backlog. */
    OUTBOUND_QUEUE_ROOMS_FACTOR = 20,
    OUTBOUND_QUEUE_ROOMS_BYTES_FACTOR = 8,
    OUTBOUND_QUEUE_GROUPCHAT_FACTOR = 10,
    OUTBOUND_QUEUE_BOUNCES_MAX =
        32768, /* bounces with an inbox row; beyond it the session ends */
    /* backlog messages held in memory; the rest keep only their index */
    OUTBOUND_QUEUE_PACKETS_MAX = 256,
};

/* Configured limits. Exceeding one ends the session. */
struct outbound_queue_limits {
    size_t count_max; /* stanzas other than messages, numbered or waiting */
    size_t size_max;  /* their bytes */
};

struct outbound_queue_item {
    struct outbound_queue_item *next, *previous;
    struct outbound_queue_item *next_news;
    uint64_t subject_hash; /* 0: it is not in `news` */
    uint64_t number;       /* insertion order */
    uint64_t seq;          /* 0: in the backlog */
    uint64_t message;      /* log index of an inbox row to delete on confirmation, or 0 */
    uint64_t stored;       /* log index to load the packet from if packet is NULL, or 0 */
    uint64_t refused_n; /* of the client's stanza, for a bounce that is not in the log; or 0 */
    struct packet *packet;
    enum packet_wrap wrap;
    const char *bounce; /* if set, packet is rendered as an error with this reason */
    struct presence *presence;
    char *contact;    /* roster push; rendered from the store when written */
    uint64_t version; /* roster version */
    uint8_t *change;  /* a block list push: packed Store__FeedRow */
    size_t change_size;
    char *wire; /* rendered bytes, or NULL */
    size_t wire_size;
    size_t weight;                        /* bytes charged while unconfirmed */
    uint64_t event_number;                /* PEP events only */
    struct early_delivery_copy *early;    /* early copies only; owned by the session */
    struct receipt_filter_entry *receipt; /* relayed receipts only; owned by the session */
    struct receipt_relay_origin *origin;  /* a relayed receipt whose sender awaits an answer */
    bool is_delayed;                      /* add a delay stamp */
    bool is_from_inbox; /* from the login flush: skip if another device has it */
    bool can_wait;      /* CSI may hold it */
    bool is_room;       /* a room event */
    bool is_groupchat;  /* a room message */
    bool is_mirrored;   /* its send mark is in the session's mirrors, not in the log */
    bool is_mark_asked, is_marked, is_mark_waived, is_written;
};

struct outbound_queue_list {
    struct outbound_queue_item *head, *tail;
    size_t count;
};

struct outbound_queue {
    struct outbound_queue_list sent;       /* numbered, ascending */
    struct outbound_queue_list backlog;    /* not numbered */
    struct outbound_queue_list former;     /* written before acknowledgements were enabled */
    struct outbound_queue_item *unwritten; /* first unwritten item in sent, or NULL */
    /* The backlog's replaceable items, chained by the hash of their sender or event item. It is
     * freed when it is empty. */
    struct outbound_queue_item **news;
    uint32_t news_count, news_capacity;
    uint64_t last_seq, written_seq, acked_seq;
    size_t message_count; /* messages in sent */
    size_t unasked_count; /* messages in sent whose mark is not yet requested */
    size_t packet_count;  /* message packets held in the backlog */
    size_t bounce_count;  /* items with both bounce and message, in all lists */
    size_t other_count;   /* items other than messages, in all lists */
    size_t other_sent_count;
    size_t other_size; /* their weight */
    size_t room_count; /* the room events among them */
    size_t room_size;
    size_t groupchat_count; /* room messages in the backlog */
    size_t groupchat_size;  /* bytes of those that are stored for this session alone */
    uint64_t added_count;
    uint64_t released_to; /* items up to this number go even to an inactive client */
    bool has_acks, has_marks;
    bool is_reserved; /* last_seq + 1 is */
    bool is_inactive; /* CSI */
    bool is_frozen;   /* no stream, or a resume is in progress or awaits the client */
};

struct outbound_queue_item *outbound_queue_item_new(void);
/* Frees the item and its members. Accepts NULL. */
void outbound_queue_item_free(struct outbound_queue_item *item);

/* Frees all items. A zeroed struct is valid. */
void outbound_queue_done(struct outbound_queue *o);

/* Takes ownership of item. */
void outbound_queue_add(struct outbound_queue *o, struct outbound_queue_item *item);

enum outbound_queue_action {
    OUTBOUND_QUEUE_NOTHING,
    OUTBOUND_QUEUE_AGAIN, /* an item was numbered; check the next candidate */
    OUTBOUND_QUEUE_MARK,  /* propose a mark for the item, which has its seq */
    OUTBOUND_QUEUE_WRITE, /* render it unless wire is set, and write it */
};
/* Returns the next action; call until OUTBOUND_QUEUE_NOTHING. The item is borrowed. */
enum outbound_queue_action outbound_queue_step(struct outbound_queue *o,
                                               struct outbound_queue_item **ret_item);

/* Releases the messages that wait for their send marks, without marks. Returns whether there
 * were any. */
bool outbound_queue_waive_marks(struct outbound_queue *o);

/* Whether the message with this log index is in the queue, written or not. */
bool outbound_queue_has_message(const struct outbound_queue *o, uint64_t message);
/* Whether it has an early copy, or a message or carbon with a lower log index. */
bool outbound_queue_has_message_before(const struct outbound_queue *o, uint64_t index);
/* The lowest log index of a queued message, or 0. */
uint64_t outbound_queue_oldest_message(const struct outbound_queue *o);

/* The item that the next step would number, or NULL. The caller may discard it if another
 * device already has it. */
struct outbound_queue_item *outbound_queue_candidate(const struct outbound_queue *o);
void outbound_queue_discard(struct outbound_queue *o);
/* Attaches the packet to a candidate that kept only its index. Takes over the reference. */
void outbound_queue_load(struct outbound_queue *o, struct packet *packet);

/* The mark for seq was applied. Unknown numbers are ignored. */
void outbound_queue_marked(struct outbound_queue *o, uint64_t seq);
/* The mark for seq was refused: request it again. */
void outbound_queue_unmarked(struct outbound_queue *o, uint64_t seq);

/* Reserves the next number if nothing waits to be written. Returns it, or 0. */
uint64_t outbound_queue_reserve(struct outbound_queue *o);
/* Ends the reservation. item: the backlog item that gets the number, or NULL. The mark of a
 * message counts as requested. */
void outbound_queue_unreserve(struct outbound_queue *o, struct outbound_queue_item *item);

/* All requested marks were lost: request them again. */
void outbound_queue_ask_again(struct outbound_queue *o);

/* Enables acknowledgements; numbering restarts at 1. The first acknowledgement also confirms
 * earlier writes, because the client received them before the reply to its request. */
void outbound_queue_enable(struct outbound_queue *o, bool has_marks);

/* Continues from another node's state, where the client has h stanzas. Starts frozen. */
void outbound_queue_restore(struct outbound_queue *o, uint64_t h);
/* Between a resume and the thaw: renumbers all items to follow h, which counts stanzas of an
 * earlier stream. Nothing is confirmed, so a wrong h loses nothing. */
void outbound_queue_skip(struct outbound_queue *o, uint64_t h);

/* Expands a count modulo 2^32 to the full count. UINT64_MAX if the client cannot have it. */
uint64_t outbound_queue_full_count(const struct outbound_queue *o, uint32_t h);

/* Confirms items up to seq, at most those written. The caller frees the returned list. */
struct outbound_queue_item *outbound_queue_confirm(struct outbound_queue *o, uint64_t seq);

/* Resumes on a new stream: confirms h stanzas and renumbers the rest from h. The queue stays
 * frozen until outbound_queue_thaw(). */
struct outbound_queue_item *outbound_queue_resume(struct outbound_queue *o, uint64_t h);
/* Between a resume and the thaw: drops the errors for the client's stanzas after this one,
 * because it will resend them. */
void outbound_queue_drop_refusals(struct outbound_queue *o, uint64_t after);
void outbound_queue_freeze(struct outbound_queue *o);
void outbound_queue_thaw(struct outbound_queue *o);

void outbound_queue_set_active(struct outbound_queue *o, bool is_active);

/* Whether the queue exceeds its limits because the client reads too slowly. */
bool outbound_queue_is_over(const struct outbound_queue *o,
                            const struct outbound_queue_limits *limits);

/* Removes and returns all unconfirmed items, in order. */
struct outbound_queue_item *outbound_queue_take_all(struct outbound_queue *o);
