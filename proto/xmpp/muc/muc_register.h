/* SPDX-License-Identifier: Apache-2.0 */
/* Registration with a room, to become a member with a reserved nick (XEP-0045, 7.10;
 * jabber:iq:register, XEP-0077). */
#pragma once

#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza_error.h"

enum muc_register_kind {
    MUC_REGISTER_FORM,   /* get */
    MUC_REGISTER_NICK,   /* set: reserve this nick */
    MUC_REGISTER_REMOVE, /* set: unregister */
    MUC_REGISTER_CANCEL,
};

struct muc_register {
    enum muc_register_kind kind;
    struct span nick; /* for NICK; prepared */
};

/* Reads the payload of an IQ. Returns 0; or ERR_PROTOCOL and the condition to answer. */
int muc_register_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                       struct muc_register *ret_register,
                       enum stanza_error_condition *ret_condition);

/* The answer to a get; nick SPAN_NONE: the requester is not registered. */
struct xml_node *muc_register_form(struct arena *arena, struct span nick);
