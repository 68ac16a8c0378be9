/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of client stream negotiation, without I/O (RFC 6120, 4 to 7; XEP-0198 resumption;
 * XEP-0386; XEP-0388; XEP-0440; XEP-0478).
 *
 *     AWAIT_HEADER -> PLAIN -(starttls)-> AWAIT_TLS -(secured)-> AWAIT_HEADER
 *                  -> SIGN_IN -(success)-> AWAIT_HEADER -> BIND -(bound, resumed)-> READY
 *
 * If registration is offered, SIGN_IN also accepts it, without changing state.
 *
 * With SASL2 the client sends its bind or resume request inline. The owner handles it before
 * the success is sent, which carries all results: SIGN_IN -> READY in one round trip.
 *
 * Each call takes an event, appends bytes to `out` and returns the action that the owner takes
 * after queuing them. The owner passes no further element until it has answered an AUTH, BIND
 * or RESUME. Enforced here: only STARTTLS before TLS, no change of domain after authentication,
 * and no stanza before resource binding. Mechanisms, attempts and payloads belong to proto/auth
 * and pass through unchanged.
 *
 * Pure and single-threaded; the owner enforces timeouts (30 s to log in). */
#pragma once

#include "base/util/strbuf.h"
#include "proto/auth/sasl_condition.h"
#include "proto/xml/xml_reader.h"
#include "proto/xmpp/core/stanza_error.h"
#include "proto/xmpp/stream/sasl_stanza.h"
#include "proto/xmpp/stream/stream_error.h"

struct xmpp_stream; /* opaque */

/* The features offered for login. Everything is borrowed until the next call of the hook or the
 * end of the stream, whichever is first. */
struct xmpp_stream_offer {
    const char *const *mechanisms; /* in order of preference */
    size_t mechanism_count;
    const char *const *bindings; /* XEP-0440 */
    size_t binding_count;
    const char *const *tokens; /* mechanisms of XEP-0484 */
    size_t token_count;
    bool has_registration; /* in-band registration (XEP-0077) */
    const char *homes[2];  /* the claimed user's home host, then its backup */
    size_t home_count;
};

/* Implemented by the stream's owner. */
struct xmpp_stream_hooks {
    /* Whether this prepared, lower-case domain is served here. */
    bool (*serves)(struct span domain, void *arg);
    /* Mechanisms for the domain on this connection. */
    void (*offer)(struct span domain, struct xmpp_stream_offer *ret_offer, void *arg);
    /* Whether to redirect the client (see-other-host): appends host:port, or a URI on a framed
     * stream; nothing, to refuse it with system-shutdown. Called for each header before login.
     * NULL: never. */
    bool (*redirect)(struct strbuf *ret_host, void *arg);
};

struct xmpp_stream_config {
    const struct xmpp_stream_hooks *hooks;
    void *arg;             /* passed to the hooks */
    struct span domain;    /* `from` of an error if the client named no local domain */
    bool is_secured;       /* direct TLS */
    bool is_framed;        /* uses <open/> and <close/> (xmpp_framing.h) */
    size_t sign_in_max;    /* XEP-0478 max-bytes before login */
    size_t stanza_max;     /* the same after login */
    uint32_t idle_seconds; /* XEP-0478, 0: omitted */
    struct span caps_ver;  /* the server's XEP-0115 hash, or SPAN_NONE */
    struct span caps_node;
};

enum xmpp_stream_action {
    XMPP_STREAM_CONTINUE,   /* continue reading */
    XMPP_STREAM_START_TLS,  /* drop unread bytes, restart the reader, start TLS, then
                               xmpp_stream_secured() */
    XMPP_STREAM_AUTH_START, /* mechanism, payload (SPAN_NONE: no initial response); sasl2 */
    XMPP_STREAM_AUTH_NEXT,  /* payload of a <response/> */
    XMPP_STREAM_AUTH_ABORT, /* discard the exchange; the failure is already written */
    XMPP_STREAM_REGISTER,   /* username and password: create the account */
    XMPP_STREAM_RESTART,    /* restart the reader, keep unread bytes */
    XMPP_STREAM_BIND,       /* the requested resource (empty: choose one); sasl2 */
    XMPP_STREAM_RESUME,     /* previd and h */
    XMPP_STREAM_STANZA,     /* the stream is ready: pass the element to the session */
    XMPP_STREAM_CLOSE,      /* send the output, then close; no more input is accepted */
};

/* The arguments of the last action; borrowed from the element. */
struct xmpp_stream_request {
    struct span mechanism;
    struct span payload; /* base64, as received */
    /* For REGISTER, as received; the owner wipes the password. */
    struct span username, password;
    struct span resource; /* as requested, not prepared */
    struct span previd;
    uint32_t h;
    struct span from;                /* from the stream header, as received */
    const struct sasl_stanza *sasl2; /* the inline requests; NULL without SASL2 */
};

struct xmpp_stream *xmpp_stream_new(const struct xmpp_stream_config *config);
void xmpp_stream_free(struct xmpp_stream *s);

/* Handles the client's stream header (XML_READER_OPENED). stream_id: new and unguessable. */
enum xmpp_stream_action xmpp_stream_opened(struct xmpp_stream *s,
                                           const struct xml_reader_event *opened,
                                           struct span stream_id, struct strbuf *out);

/* Handles a top-level element. */
enum xmpp_stream_action xmpp_stream_element(struct xmpp_stream *s, struct xml_node *element,
                                            struct strbuf *out);
const struct xmpp_stream_request *xmpp_stream_request(const struct xmpp_stream *s);

/* The TLS handshake has completed. */
void xmpp_stream_secured(struct xmpp_stream *s);

/* Writes a SASL challenge (RFC 6120, 6.4). Payloads are already in base64. */
void xmpp_stream_challenge(struct xmpp_stream *s, struct span payload, struct strbuf *out);
/* SASL2 only: adds a FAST token to the success. Call before xmpp_stream_authenticated(). */
void xmpp_stream_grant(struct xmpp_stream *s, struct span token, uint64_t expires_us);
/* user: prepared bare JID of the authenticated user (copied). payload: empty if none. */
enum xmpp_stream_action xmpp_stream_authenticated(struct xmpp_stream *s, struct span user,
                                                  struct span payload, struct strbuf *out);
/* text may be NULL. The client may try again, unless is_exhausted, which ends the stream. */
enum xmpp_stream_action xmpp_stream_refused(struct xmpp_stream *s,
                                            enum sasl_condition condition, const char *text,
                                            bool is_exhausted, struct strbuf *out);

/* Answers REGISTER. refusal: STANZA_ERROR_CONDITIONS for success, else the error, with a text
 * or NULL. */
enum xmpp_stream_action xmpp_stream_registered(struct xmpp_stream *s,
                                               enum stanza_error_condition refusal,
                                               const char *text, struct strbuf *out);

/* Answers the bind request. enabled: with SASL2, the responses of the inline features. */
void xmpp_stream_bound(struct xmpp_stream *s, struct span full_address, struct span enabled,
                       struct strbuf *out);
enum xmpp_stream_action xmpp_stream_bind_refused(struct xmpp_stream *s,
                                                 enum stanza_error_condition condition,
                                                 struct strbuf *out);
/* Answers <resume/>; full_address is the session's. */
void xmpp_stream_resumed(struct xmpp_stream *s, struct span full_address, struct span previd,
                         uint32_t h, struct strbuf *out);
/* has_h: the session has ended, but its count of received stanzas is known. The client may then
 * bind, or has already requested that. */
enum xmpp_stream_action xmpp_stream_resume_refused(struct xmpp_stream *s,
                                                   enum stanza_error_condition condition,
                                                   bool has_h, uint32_t h, struct strbuf *out);

/* Answers the client's </stream:stream>. Also call it when the connection is lost. */
enum xmpp_stream_action xmpp_stream_ended(struct xmpp_stream *s, struct strbuf *out);

/* Ends the stream with see-other-host (RFC 6120, 4.9.3.19). */
enum xmpp_stream_action xmpp_stream_redirect(struct xmpp_stream *s, struct span host,
                                             struct strbuf *out);

/* Ends the stream with an error, after the header if that is not yet sent. text may be NULL.
 * Idempotent. */
enum xmpp_stream_action xmpp_stream_fail(struct xmpp_stream *s,
                                         enum stream_error_condition condition,
                                         const char *text, struct strbuf *out);
/* The same for a reader error. */
enum xmpp_stream_action xmpp_stream_reader_failed(struct xmpp_stream *s,
                                                  const struct xml_reader_event *failed,
                                                  struct strbuf *out);

bool xmpp_stream_is_ready(const struct xmpp_stream *s);
bool xmpp_stream_is_secured(const struct xmpp_stream *s);
bool xmpp_stream_is_authenticated(const struct xmpp_stream *s);
bool xmpp_stream_is_closed(const struct xmpp_stream *s);
/* The `from` of the client's last header; not authenticated. */
struct span xmpp_stream_from(const struct xmpp_stream *s);
/* SPAN_NONE while unknown. */
struct span xmpp_stream_domain(const struct xmpp_stream *s);
struct span xmpp_stream_user(const struct xmpp_stream *s);
struct span xmpp_stream_address(const struct xmpp_stream *s);
/* The header's xml:lang, which is the default for stanzas; SPAN_NONE if absent. */
struct span xmpp_stream_lang(const struct xmpp_stream *s);
