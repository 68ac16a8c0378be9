/* SPDX-License-Identifier: Apache-2.0 */
/* Server side of SASL authentication on one stream (RFC 6120, 6; RFC 4422).
 *
 *     init(offer) -> mechanisms, bindings for the stream features
 *     begin(mechanism, initial) / respond(text) / abort -> action
 *     begin_token(mechanism, initial): the same with a token in place of a password
 *     NEED_... -> the caller asks for credentials, however long that takes, then
 *     credentials(...), verdict(...) or token(...) -> action
 *
 * Each call returns an action. Its arguments stay in the struct until the next call: `output`
 * (base64, ready as element text), `user`, `password`, `condition`, `why`. Input from the
 * client is the element's base64 text.
 *
 * A mechanism that was not offered is refused. The authzid must be empty or the user's own bare
 * JID (three other servers had CVEs here). The offer's resolve() says whom a user name means.
 * Clients try several mechanisms, so a stream gets SASL_EXCHANGE_TRIES_MAX attempts;
 * only is_guess failures (a wrong password or proof) count as failed logins. Each request
 * (NEED_...) has a number, and answers to outdated ones are ignored.
 *
 * Pure, single-threaded. The struct points into itself, so do not copy or move it.
 * sasl_exchange_done() wipes and releases it. */
#pragma once

#include "base/util/strbuf.h"
#include "proto/auth/address.h"
#include "proto/auth/certificate_identity.h"
#include "proto/auth/hashed_token.h"
#include "proto/auth/sasl_condition.h"
#include "proto/auth/scram.h"

#define SASL_EXCHANGE_TRIES_MAX      16 /* slixmpp needs 7, a second password doubles that */
#define SASL_EXCHANGE_MECHANISMS_MAX 10
#define SASL_EXCHANGE_NONCE_SIZE     18 /* random bytes */

struct sockaddr_storage;

/* What can be offered on this stream. Without TLS, no mechanism is offered. */
struct sasl_exchange_offer {
    struct span domain; /* prepared; copied */
    bool is_tls;        /* every mechanism requires TLS */
    unsigned kinds;     /* SCRAM_VERIFIER_BIT()s that every account of the domain has */
    bool has_plain;     /* policy */
    bool has_oauth;     /* OAUTHBEARER */
    bool has_vtg;       /* CISCO-VTG-TOKEN */
    struct channel_binding_set bindings;            /* of this connection */
    const struct certificate_identity *certificate; /* NULL: none; borrowed until done() */
    /* Appends the bare JID that a login name means, or nothing for an invalid name. NULL: a
     * name is a local part, or a bare JID in this domain. */
    void (*resolve)(struct span name, struct span domain, struct strbuf *out, const void *arg);
    const void *resolve_arg;
    const struct sockaddr_storage *peer; /* for whoever answers the requests; borrowed */
};

enum sasl_exchange_action {
    SASL_EXCHANGE_WAIT,             /* do nothing: the answer was outdated */
    SASL_EXCHANGE_CHALLENGE,        /* send output */
    SASL_EXCHANGE_NEED_CREDENTIALS, /* find user's verifier of `kind`: _credentials() */
    SASL_EXCHANGE_NEED_PLAIN_CHECK, /* check user's password: _verdict() */
    SASL_EXCHANGE_NEED_EXTERNAL,    /* check that the account exists: _verdict() */
    SASL_EXCHANGE_NEED_TOKEN,       /* find the token for this proof: _token() */
    SASL_EXCHANGE_NEED_BEARER,      /* verify the token in `password`: _bearer() */
    SASL_EXCHANGE_SUCCESS,          /* authenticated; send output, which may be empty */
    SASL_EXCHANGE_FAILURE,          /* send condition and why; see is_exhausted */
};

enum sasl_exchange_verdict {
    SASL_EXCHANGE_RIGHT,
    SASL_EXCHANGE_WRONG,       /* wrong password, or no such user */
    SASL_EXCHANGE_DISABLED,    /* correct, but the account is disabled */
    SASL_EXCHANGE_UNAVAILABLE, /* cannot be checked now */
    SASL_EXCHANGE_EXPIRED,     /* a valid token that has expired */
};

enum sasl_exchange_state {
    SASL_EXCHANGE_IDLE,
    SASL_EXCHANGE_AWAITS_INITIAL, /* begun without an initial response */
    SASL_EXCHANGE_AWAITS_ANSWER,  /* waiting for the caller's answer */
    SASL_EXCHANGE_AWAITS_FINAL,   /* SCRAM's last message */
    SASL_EXCHANGE_AWAITS_ACK,     /* of OAUTHBEARER's error report */
    SASL_EXCHANGE_DONE,           /* authenticated */
};

struct sasl_exchange {
    struct sasl_exchange_offer offer;
    const char *mechanisms[SASL_EXCHANGE_MECHANISMS_MAX]; /* offered, strongest first */
    size_t mechanism_count;
    const char *tokens[HASHED_TOKEN_KINDS]; /* token mechanisms offered, strongest first */
    size_t token_count;
    const char *bindings[CHANNEL_BINDING_TYPES]; /* XEP-0440; none when no -PLUS is offered */
    size_t binding_count;

    const char *mechanism; /* last tried, one of the lists above; NULL: unknown name */
    uint64_t request_id;   /* number of the last NEED_... */
    enum sasl_exchange_action asked; /* its action */
    enum sasl_exchange_state state;
    unsigned tries;

    /* Results. */
    enum scram_verifier_kind kind; /* with NEED_CREDENTIALS */
    struct span user;              /* prepared local part; borrowed from user_text */
    struct span user_domain;       /* the user's, which may differ from the stream's */
    struct strbuf name;            /* the user name as the client sent it; may be empty */
    struct strbuf output;
    struct strbuf password;               /* with NEED_PLAIN_CHECK; wiped by the next call */
    enum hashed_token_kind token;         /* with NEED_TOKEN, and for sasl_exchange_proves() */
    uint8_t proof[HASHED_TOKEN_KEY_SIZE]; /* likewise */
    const char *why;                      /* constant sentence, or NULL */
    enum sasl_condition condition;
    bool is_guess;     /* this FAILURE was a wrong password or proof: count it */
    bool is_exhausted; /* this FAILURE was the last try: close the stream, policy-violation */
    bool is_vtg;       /* with NEED_BEARER: the token may be a one-time password */
    /* With SUCCESS: the ID of the device password that was proved, or 0. SCRAM takes it from
     * scram_accept(); for the other mechanisms the caller sets it before its answer. */
    uint64_t device_password;

    enum sasl_exchange_verdict refusal; /* to send once the error report is acknowledged */
    const char *refusal_reason;
    bool is_account_disabled;
    struct scram scram;
    struct address_part domain;
    struct address_text user_text;
    struct strbuf from; /* see sasl_exchange_expect() */
};

void sasl_exchange_init(struct sasl_exchange *x, const struct sasl_exchange_offer *offer);
void sasl_exchange_done(struct sasl_exchange *x);

/* <auth/>. initial: the element's text; empty or SPAN_NONE is no initial response, "=" an
 * empty one (RFC 6120, 6.4.2). */
enum sasl_exchange_action sasl_exchange_begin(struct sasl_exchange *x, struct span mechanism,
                                              struct span initial);
/* The same for a token mechanism (XEP-0484). */
enum sasl_exchange_action sasl_exchange_begin_token(struct sasl_exchange *x,
                                                    struct span mechanism, struct span initial);

/* Sets the stream's `from` (XEP-0388, 2.1); only that user may then log in. Empty: any user.
 * Copied; applies to all later attempts. */
void sasl_exchange_expect(struct sasl_exchange *x, struct span from);

/* <response/> */
enum sasl_exchange_action sasl_exchange_respond(struct sasl_exchange *x, struct span text);
/* <abort/> */
enum sasl_exchange_action sasl_exchange_abort(struct sasl_exchange *x);

/* Answers NEED_CREDENTIALS number `request_id`. verdict: RIGHT or DISABLED with a verifier of
 * x->kind (for an unknown user a fake one, scram_verifier_fake()), or UNAVAILABLE with NULL.
 * nonce: fresh random bytes. */
enum sasl_exchange_action sasl_exchange_credentials(
    struct sasl_exchange *x, uint64_t request_id, enum sasl_exchange_verdict verdict,
    const struct scram_verifier *verifier, const uint8_t nonce[SASL_EXCHANGE_NONCE_SIZE]);

/* Answers NEED_PLAIN_CHECK or NEED_EXTERNAL number `request_id`. */
enum sasl_exchange_action sasl_exchange_verdict(struct sasl_exchange *x, uint64_t request_id,
                                                enum sasl_exchange_verdict verdict);

/* Answers NEED_BEARER number `request_id`. With that action x->user is empty if the client gave
 * no name. user: the token's bare address if the verdict is RIGHT. why: a constant sentence for
 * the client otherwise, or NULL. */
enum sasl_exchange_action sasl_exchange_bearer(struct sasl_exchange *x, uint64_t request_id,
                                               enum sasl_exchange_verdict verdict,
                                               struct span user, const char *why);

/* With NEED_TOKEN: whether the proof matches a token with this key. */
bool sasl_exchange_proves(const struct sasl_exchange *x,
                          const uint8_t key[HASHED_TOKEN_KEY_SIZE]);

/* Answers NEED_TOKEN number `request_id`. key: the token's key if the verdict is RIGHT. */
enum sasl_exchange_action sasl_exchange_token(struct sasl_exchange *x, uint64_t request_id,
                                              enum sasl_exchange_verdict verdict,
                                              const uint8_t key[HASHED_TOKEN_KEY_SIZE]);

/* Appends the base64 downgrade protection hash of this stream's offer (XEP-0474, 5.1). */
void sasl_exchange_downgrade_hash(const struct sasl_exchange *x, enum scram_verifier_kind kind,
                                  struct strbuf *out);
