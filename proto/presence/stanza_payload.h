/* SPDX-License-Identifier: Apache-2.0 */
/* The payload of messages and presence inside the server and in the store: the children of an
 * XMPP stanza, as XML in the jabber:client namespace. This module converts it for the code that
 * does not speak XMPP (RFC 7572, RFC 8048).
 *
 * Pure. Text that is parsed lives in the arena. A malformed payload reads as an empty one. */
#pragma once

#include "base/util/arena.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "proto/presence/presence_state.h"

/* Sets the tuple's activities, note and language from <show/>, <status/> and RPID's
 * <activities/>. lang: of the stanza. */
void stanza_payload_read_presence(struct span payload, struct span lang, struct arena *arena,
                                  struct presence_state_tuple *tuple);

/* Appends the person's state. A call or a meeting without a note gets a status text. */
void stanza_payload_write_presence(const struct presence_state *s, struct strbuf *out);
/* The same with priority -1, for a resource that takes no messages. */
void stanza_payload_write_published(const struct presence_state *s, struct strbuf *out);

/* The value of <show/>, or "available". Static. */
const char *stanza_payload_show(struct span payload);

/* Appends the payload with the <show/>, <status/> and <activities/> of `state`, another
 * payload. A state without a status keeps the payload's. The payload's own "dnd" outranks the
 * state, and only gains its status, unless is_forced. Returns false, and appends nothing, if
 * nothing changes. */
bool stanza_payload_compose(struct span payload, struct span state, bool is_forced,
                            struct strbuf *out);

/* Appends the payload with the <show/>, <status/> and <activities/> of another. */
void stanza_payload_adopt(struct span payload, struct span other, struct strbuf *out);

/* Appends an element that holds the payload's <show/>, <status/> and <activities/>. If a
 * payload has that element, stanza_payload_restore() appends it as it was before, and returns
 * true. */
void stanza_payload_save(struct span payload, struct strbuf *out);
bool stanza_payload_restore(struct span payload, struct strbuf *out);

/* Appends the payload without its request to join a room (XEP-0045, 7.2). */
void stanza_payload_without_join(struct span payload, struct strbuf *out);

/* If the payload repeats the <show/> and <status/> of a state that has both, appends it with
 * those of `former` instead, and returns true. */
bool stanza_payload_decompose(struct span payload, struct span state, struct span former,
                              struct strbuf *out);

/* XEP-0085, reduced to the states of RFC 3994. */
enum stanza_payload_typing {
    STANZA_PAYLOAD_TYPING_UNKNOWN,
    STANZA_PAYLOAD_TYPING_ACTIVE,
    STANZA_PAYLOAD_TYPING_IDLE,
};

/* Empty spans are absent elements. The text must be UTF-8. */
struct stanza_payload_message {
    struct span text, subject, thread;
    struct span lang; /* of the text, if it has its own; only read */
    enum stanza_payload_typing typing;
    bool wants_receipt, is_markable;       /* XEP-0184, XEP-0333 */
    struct span received_id, displayed_id; /* the answers to those */
};

void stanza_payload_read_message(struct span payload, struct arena *arena,
                                 struct stanza_payload_message *ret_message);
void stanza_payload_write_message(const struct stanza_payload_message *m, struct strbuf *out);
