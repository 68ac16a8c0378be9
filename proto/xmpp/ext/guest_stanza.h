/* SPDX-License-Identifier: Apache-2.0 */
/* Requests about guests (docs/reference/protocol/guest-requests.md), and the form of the ad-hoc
 * command that invites one. Pure. */
#pragma once

#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* A room's feature for a requester who may invite, and the node of the ad-hoc command. */
#define GUEST_STANZA_INVITE XMPP_NS_GUEST "#invite"

enum { GUEST_STANZA_TEXT_MAX = 1024 }; /* bytes of a note, an ID or a secret */

enum guest_stanza_kind {
    GUEST_STANZA_LIST,
    GUEST_STANZA_STATUS,
    GUEST_STANZA_CREATE,
    GUEST_STANZA_REVOKE,
    GUEST_STANZA_ACCEPT,
    GUEST_STANZA_EXTEND,
    GUEST_STANZA_TAKE_OVER,
    GUEST_STANZA_END,
};

struct guest_stanza {
    enum guest_stanza_kind kind;
    /* In the arena. CREATE: the note, which may be empty. REVOKE: the ID. ACCEPT: the secret.
     * The last three: the guest's prepared bare address. */
    const char *text;
    uint64_t until_us; /* of CREATE and EXTEND; 0: not given */
};

/* Reads the payload of an IQ. Returns NULL, or the text of a bad-request. */
const char *guest_stanza_parse(const struct xml_node *payload, bool is_set, struct arena *arena,
                               struct guest_stanza *ret_request);

/* The form that asks for the note and the days. */
struct xml_node *guest_stanza_form(struct arena *arena, unsigned default_days);

/* Reads it as a CREATE. Returns as guest_stanza_parse(). */
const char *guest_stanza_parse_form(const struct xml_node *form, uint64_t now_us,
                                    struct arena *arena, struct guest_stanza *ret_request);
