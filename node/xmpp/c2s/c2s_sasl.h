/* SPDX-License-Identifier: Apache-2.0 */
/* SASL authentication of one client stream (RFC 6120, 6; XEP-0388). Combines the exchange
 * (proto/auth), stored credentials (node/auth/credentials.h), FAST tokens
 * (node/auth/fast_token.h), the connection's TLS state (channel binding, client certificate)
 * and the failed-login throttle (node/auth/auth_penalty.h).
 *
 * Threads: the connection's loop. Events are always delivered asynchronously. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "cluster/services/login/login_event.h"
#include "node/xmpp/core/xmpp_login.h"
#include "proto/auth/sasl_condition.h"

struct bytestream;
struct credentials_context;
struct auth_penalty;
struct loop;
struct c2s_sasl;
struct directory_home;
struct fast_token;
struct fast_token_grant;
struct replica;
struct xmpp_metrics;
struct xmpp_stream_offer;

/* Shared by a worker's connections; everything is borrowed. */
struct c2s_sasl_service {
    struct loop *loop;
    struct replica *replica;
    struct credentials_context *credentials;
    struct fast_token *tokens; /* NULL disables FAST tokens */
    struct auth_penalty *penalty;
    const struct xmpp_metrics *metrics;
};

/* Callbacks of the connection. Strings are borrowed for the call. */
struct c2s_sasl_events {
    void (*challenged)(void *arg, struct span payload);
    /* user: bare JID. payload: additional data, or SPAN_NONE. grant: a new FAST token, or
     * NULL. */
    void (*succeeded)(void *arg, struct span user, struct span payload,
                      const struct fast_token_grant *grant);
    /* text may be NULL. is_exhausted: no attempts are left. */
    void (*refused)(void *arg, enum sasl_condition condition, const char *text,
                    bool is_exhausted);
    /* Instead of `refused`, if the user's home is a peer cluster. */
    void (*referred)(void *arg, const struct directory_home *home, bool is_exhausted);
};

/* stream is queried for its TLS state on demand and must outlive this object. domain:
 * normalized; copied. Over WebSocket and BOSH, browsers cannot do channel binding.
 * Some clients pick the strongest mechanism regardless, so none with binding is offered. */
struct c2s_sasl *c2s_sasl_new(const struct c2s_sasl_service *service, struct bytestream *stream,
                              struct span domain, const struct sockaddr_storage *peer,
                              enum login_event_protocol protocol,
                              const struct c2s_sasl_events *events, void *arg);

/* No events follow. Accepts NULL. */
void c2s_sasl_free(struct c2s_sasl *s);

/* What this stream can offer; borrowed for the lifetime of s. */
void c2s_sasl_offer(struct c2s_sasl *s, struct xmpp_stream_offer *ret_offer);

/* Additional parameters of an authentication request (XEP-0388, XEP-0484). */
struct c2s_sasl_options {
    struct span from;    /* from the stream header; may be empty */
    struct span agent;   /* user-agent id; may be empty */
    struct span request; /* mechanism of a requested token; may be empty */
    uint64_t count;      /* the token's use counter; 0: none */
    bool is_invalidated; /* invalidate the token used for this login */
};

/* payload: initial response, or SPAN_NONE. options: copied; NULL for RFC 6120 SASL, which has
 * no tokens. Exactly one event follows. */
void c2s_sasl_start(struct c2s_sasl *s, struct span mechanism, struct span payload,
                    const struct c2s_sasl_options *options);
void c2s_sasl_next(struct c2s_sasl *s, struct span payload);

/* The client aborted the exchange. No event follows. */
void c2s_sasl_abort(struct c2s_sasl *s);

/* The applied index before the credentials were last read, for read_is_login_outdated(). */
uint64_t c2s_sasl_login_index(const struct c2s_sasl *s);

/* After a success: whether the client's token comes from a single sign-on login. */
bool c2s_sasl_is_sso(const struct c2s_sasl *s);

/* After a success: how the client has authenticated as user (bare JID). */
struct xmpp_login c2s_sasl_login(const struct c2s_sasl *s, struct span user);
