/* SPDX-License-Identifier: Apache-2.0 */
/* In-band registration (XEP-0077): password change and account removal for authenticated users,
 * and account creation for unauthenticated clients, which xmpp_stream.h handles. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza_error.h"

enum register_stanza_request {
    REGISTER_STANZA_PASSWORD, /* username and password, as elements or in a form */
    REGISTER_STANZA_REMOVE,
    REGISTER_STANZA_MALFORMED,
};

struct register_stanza {
    enum register_stanza_request request;
    struct span username;     /* a local part, not normalized */
    struct span password;     /* in the arena or node: the caller wipes what it copies */
    struct span old_password; /* likewise; empty unless the request is a form */
};

/* Reads the `<query/>` of an IQ set. */
void register_stanza_parse(const struct xml_node *query, struct arena *arena,
                           struct register_stanza *ret_register);

/* The `<query/>` that answers an IQ get from the logged-in user with this local part. */
struct xml_node *register_stanza_form(struct arena *arena, struct span username);

/* The `<query/>` with the form that asks for the current password (XEP-0077, 3.3). */
struct xml_node *register_stanza_change_form(struct arena *arena, struct span username);

/* ---- Before authentication ------------------------------------------------------------- */

enum register_stanza_kind {
    REGISTER_STANZA_OTHER,      /* not a registration request */
    REGISTER_STANZA_GET_FIELDS, /* requests the registration fields */
    REGISTER_STANZA_INCOMPLETE,
    REGISTER_STANZA_ACCOUNT, /* has username and password, borrowed from the element */
};
enum register_stanza_kind register_stanza_read(const struct xml_node *iq,
                                               struct span *ret_username,
                                               struct span *ret_password);

/* Responses to the request with this id: the required fields; success; an error, with a text or
 * NULL. */
void register_stanza_offer(struct strbuf *out, struct span id);
void register_stanza_accept(struct strbuf *out, struct span id);
void register_stanza_refuse(struct strbuf *out, struct span id,
                            enum stanza_error_condition condition, const char *text);
