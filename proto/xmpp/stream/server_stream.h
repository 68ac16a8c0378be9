/* SPDX-License-Identifier: Apache-2.0 */
/* The negotiation of a server-to-server stream (RFC 6120; XEP-0178; XEP-0220): reads and writes
 * its header and its top-level elements other than stanzas. Pure. */
#pragma once

#include "proto/xmpp/stream/stream_header.h"

#define SERVER_STREAM_NS          "jabber:server"
#define SERVER_STREAM_NS_DIALBACK "jabber:server:dialback"

enum server_stream_kind {
    SERVER_STREAM_OTHER, /* a stanza, or unknown */
    SERVER_STREAM_FEATURES,
    SERVER_STREAM_ERROR,
    SERVER_STREAM_STARTTLS,
    SERVER_STREAM_PROCEED,
    SERVER_STREAM_TLS_FAILURE,
    SERVER_STREAM_AUTH,
    SERVER_STREAM_SUCCESS,
    SERVER_STREAM_SASL_FAILURE,
    SERVER_STREAM_DIALBACK_RESULT,
    SERVER_STREAM_DIALBACK_VERIFY,
};

enum server_stream_feature {
    SERVER_STREAM_HAS_STARTTLS = 1,
    SERVER_STREAM_HAS_EXTERNAL = 2,
    SERVER_STREAM_HAS_DIALBACK = 4,
};

/* A header or an element. Absent parts are SPAN_NONE; the others are in the arena. */
struct server_stream_element {
    enum server_stream_kind kind;
    unsigned features;    /* bit mask of enum server_stream_feature */
    struct span from, to; /* prepared domains; SPAN_NONE also if malformed */
    struct span id;
    struct span type; /* the dialback type, the AUTH mechanism or the error condition */
    struct span text; /* a dialback key; the decoded authorization identity; an error's text */
};

struct stream_header_fault server_stream_parse_header(const struct xml_reader_event *opened,
                                                      struct server_stream_element *ret_header);
struct server_stream_element server_stream_parse(const struct xml_node *node,
                                                 struct arena *arena);

/* Moves a stanza from jabber:server to jabber:client. False if it is in another namespace. */
bool server_stream_adopt(struct xml_node *node);

/* Uses the header's from, to and id. */
void server_stream_write_header(struct strbuf *out, const struct server_stream_element *header);
void server_stream_write_features(struct strbuf *out, unsigned features);
/* SASL EXTERNAL with this authorization identity. */
void server_stream_write_auth(struct strbuf *out, struct span domain);
/* A DIALBACK_RESULT or DIALBACK_VERIFY. With the type "error", text is a stanza error
 * condition. */
void server_stream_write_dialback(struct strbuf *out, const struct server_stream_element *e);
