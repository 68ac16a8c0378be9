/* SPDX-License-Identifier: Apache-2.0 */
/* Messages sent to a room, and messages that a room generates (XEP-0045, 7.4 to 8.6;
 * XEP-0249). */
#pragma once

#include "proto/auth/address.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/muc/muc.h"

enum muc_message_kind {
    MUC_MESSAGE_TALK,    /* groupchat: to all occupants */
    MUC_MESSAGE_SUBJECT, /* groupchat with only a subject (8.1) */
    MUC_MESSAGE_INVITE,  /* 7.8.2 */
    MUC_MESSAGE_DECLINE,
    MUC_MESSAGE_ASK_VOICE,   /* 7.13: a visitor requests voice */
    MUC_MESSAGE_GRANT_VOICE, /* 8.6: a moderator's answer */
    MUC_MESSAGE_REFUSE_VOICE,
};

enum { MUC_MESSAGE_USERS_MAX = 100 }; /* invitees per message */

struct muc_message_user {
    struct address address; /* prepared; the invitee or the inviter */
    struct span reason;     /* or SPAN_NONE */
    bool is_continued;      /* continues a one-to-one chat (7.9) */
    struct span thread;     /* that chat's thread, or SPAN_NONE */
};

struct muc_message {
    enum muc_message_kind kind;
    struct span subject; /* for SUBJECT; empty clears the subject */
    struct muc_message_user *users;
    size_t person_count; /* DECLINE has one */
    struct span nick;    /* for GRANT_VOICE and REFUSE_VOICE */
};

/* Reads a message to a room's bare address. Returns 0; or ERR_PROTOCOL and the condition. */
int muc_message_parse(const struct stanza *message, struct arena *arena,
                      struct muc_message *ret_message,
                      enum stanza_error_condition *ret_condition);

/* Builds a mediated invitation from the room, naming the inviter; person has the reason and
 * continuation. password SPAN_NONE: none is needed. Also understood by XEP-0249 clients. */
void muc_message_add_invite(struct arena *arena, struct xml_node *message, struct span room,
                            struct span inviter, const struct muc_message_user *person,
                            struct span password);
/* Builds the declined invitation, for the inviter. */
void muc_message_add_decline(struct arena *arena, struct xml_node *message, struct span invited,
                             struct span reason);

/* Adds the voice request form for a moderator; address SPAN_NONE: hidden. */
void muc_message_add_voice(struct arena *arena, struct xml_node *message, struct span nick,
                           struct span address);

/* Adds only `<x><status/></x>`: a configuration change for all occupants (10.2.1), or an
 * affiliation change for a non-occupant (9.3, note). */
void muc_message_add_status(struct arena *arena, struct xml_node *message, unsigned status);

/* `<subject/>`, and no `<body/>`. */
void muc_message_add_subject(struct arena *arena, struct xml_node *message,
                             struct span subject);
