/* SPDX-License-Identifier: Apache-2.0 */
/* IQ requests that the server answers (RFC 6120, 8.2.3; RFC 6121, 8.5.1): those to the server,
 * to the user's own account or to another local account. A request to another account may come
 * from a remote domain (node/im/remote/remote_presence.h) and then has no front end or session.
 *
 * Every request ends in exactly one of xmpp_iq_result(), xmpp_iq_fail(), or a durable call of
 * node/im/session/session.h with xmpp_iq_ticket() and xmpp_iq_done(). The last replies after
 * the commit, on whichever stream the session has by then.
 *
 * Threads: the user's worker. */
#pragma once

#include <stdint.h>

#include "node/im/session/session.h"
#include "proto/auth/address.h"
#include "proto/xmpp/core/stanza.h"
#include "proto/xmpp/core/stanza_error.h"

struct statedb_view;
struct strbuf;
struct xmpp_session;

struct xmpp_iq {
    struct im_worker *worker;
    struct xmpp_session *xmpp;           /* NULL for a remote requester */
    const struct upload_config *uploads; /* only for a component */
    struct span requester;               /* the requester's bare JID */
    struct arena *arena;
    const struct stanza *stanza; /* a get or set */
    uint64_t n;                  /* its inbound stanza number */
    struct address to;           /* normalized, bare and local */
    struct span flagged_by;      /* of a message to a room: as in struct packet */
};

/* payload may be NULL: an empty result. */
void xmpp_iq_result(const struct xmpp_iq *iq, struct xml_node *payload);
void xmpp_iq_fail(const struct xmpp_iq *iq, enum stanza_error_condition condition);
/* The same with a complete `<error/>`. */
void xmpp_iq_fail_with(const struct xmpp_iq *iq, struct xml_node *error);
/* Answers that a wall forbids the request. */
void xmpp_iq_fail_walled(struct xmpp_iq *iq);

/* Writes a stanza to the client before the reply, such as an archive result. */
void xmpp_iq_write(const struct xmpp_iq *iq, const struct xml_node *stanza);

/* Builds the request context (ticket) for a done callback; and the default done callback. */
void xmpp_iq_ticket(const struct xmpp_iq *iq, struct strbuf *out);
void xmpp_iq_done(struct session *s, struct span ticket, int rc, const Store__Result *result);

/* The request that a ticket describes. Borrows from the ticket. */
struct xmpp_iq_asked {
    struct span id, to;
    struct span from; /* SPAN_NONE: the session */
};
struct xmpp_iq_asked xmpp_iq_ticket_read(struct span ticket);

/* For done callbacks that reply with a payload. payload may be NULL, and is sent only if the
 * request took effect. */
bool xmpp_iq_is_done(int rc, const Store__Result *result);
void xmpp_iq_answer(struct session *s, struct span ticket, int rc, const Store__Result *result,
                    struct xml_node *payload);

/* Answers a remote request from its ticket. A NULL payload gives resource-constraint. */
void xmpp_iq_answer_remote(struct im_worker *w, struct span ticket, struct xml_node *payload);

/* The same with an empty result, or with an `<error/>`. */
void xmpp_iq_settle_remote(struct im_worker *w, struct span ticket, struct xml_node *error);

/* Answer or refuse a request from its ticket. The caller must call session_handled(). */
void xmpp_iq_accept(struct session *s, struct span ticket, struct xml_node *payload);
void xmpp_iq_refuse(struct session *s, struct span ticket,
                    enum stanza_error_condition condition);
void xmpp_iq_refuse_with(struct session *s, struct span ticket, struct xml_node *error);

const struct statedb_view *xmpp_iq_view(const struct xmpp_iq *iq);
bool xmpp_iq_is_of_guest(const struct xmpp_iq *iq);
