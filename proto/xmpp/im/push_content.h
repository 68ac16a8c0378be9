/* SPDX-License-Identifier: Apache-2.0 */
/* Classifies a message for push notifications: whether it should wake a device, and as what.
 * Pure; results borrow from the message or the arena. */
#pragma once

#include "proto/xml/xml_node.h"

enum push_content_kind {
    PUSH_CONTENT_NONE, /* nothing for the user, such as a receipt */
    PUSH_CONTENT_MESSAGE,
    PUSH_CONTENT_CALL,        /* XEP-0353, XEP-0482 */
    PUSH_CONTENT_MISSED_CALL, /* the caller has given up */
    PUSH_CONTENT_INVITATION,  /* to a room: XEP-0045, 7.8.2; XEP-0249 */
    /* The caller knows these from the envelope. */
    PUSH_CONTENT_ROOM,    /* a message to all occupants */
    PUSH_CONTENT_MENTION, /* such a message that names the user */
    PUSH_CONTENT_REQUEST, /* a presence subscription request */
};

struct push_content {
    enum push_content_kind kind;
    struct span text; /* the body; SPAN_NONE if there is none, or it is a fallback */
    bool is_encrypted;
};

/* message: the element that holds the stanza's children. */
struct push_content push_content_of(const struct xml_node *message, struct arena *arena);

/* The message's element of XEP-0353 with this name, or NULL. */
const struct xml_node *push_content_signal(const struct xml_node *message, const char *name);

/* The kind's name in a notification. */
const char *push_content_name(enum push_content_kind kind);
