/* SPDX-License-Identifier: Apache-2.0 */
/* FAST tokens (XEP-0484): verifies and issues login tokens. No password is hashed, and the
 * token rows are replicated to every node.
 *
 * A token is bound to one user, one user-agent id and one mechanism. Its first use and every
 * use with a counter go through the log, so the counter prevents replay on all nodes. Without a
 * leader, logins that have no counter still succeed. If a proof matches no local token, this
 * node may be lagging, so it waits for a read barrier and checks once more.
 *
 * Threads: one context per worker; call all functions on its loop. Callbacks are always
 * asynchronous. */
#pragma once

#include <stdint.h>

#include "proto/auth/sasl_exchange.h"

struct loop;
struct replica;
struct token_call; /* a request in progress */
struct fast_token;

enum {
    FAST_TOKEN_RENEW_DAYS = 3,
    /* The server is not notified when a password changes in an LDAP directory. The tokens of
     * such users therefore last at most this long, and only a password login issues a new
     * one. */
    FAST_TOKEN_LDAP_LIFETIME_S = 3600,
};

/* Whether to replace a token on use: it is older than FAST_TOKEN_RENEW_DAYS or half its
 * lifetime. */
bool fast_token_is_old(uint64_t created_us, uint64_t expires_us, uint64_t now_us);

struct fast_token *fast_token_new(struct replica *replica, struct loop *loop);

/* Call after the loop has ended. Accepts NULL. */
void fast_token_free(struct fast_token *tokens);

/* Whether tokens are enabled: auth.token_days is not 0. */
bool fast_token_is_open(const struct fast_token *tokens);

/* The current version of a user's credentials; 0 if there is no such user. user: bare JID. */
uint64_t fast_token_credentials(const struct fast_token *tokens, struct span user);

/* Whether a token login may renew the token of this user (bare JID). */
bool fast_token_is_renewable(const struct fast_token *tokens, struct span user);

/* The parameters that the client sent with its proof. */
struct fast_token_use {
    struct span user;    /* bare JID */
    struct span agent;   /* user-agent id */
    uint64_t count;      /* 0: none */
    bool is_invalidated; /* invalidate the token after this use */
    /* NULL, or gets the applied index at which the token was read; the node may first have to
     * catch up. Borrowed until the answer or the cancellation. */
    uint64_t *login_index;
};

/* next: the exchange's action. is_old: the token is due for renewal. */
typedef void (*fast_token_checked_fn)(enum sasl_exchange_action next, bool is_old, void *arg);

/* Serves the NEED_TOKEN action that the exchange has just returned. x is borrowed until the
 * answer or a cancel. */
struct token_call *fast_token_check(struct fast_token *tokens, struct sasl_exchange *x,
                                    const struct fast_token_use *use,
                                    fast_token_checked_fn checked, void *arg);

struct fast_token_grant {
    char text[HASHED_TOKEN_TEXT_SIZE];
    uint64_t expires_us;
};

/* grant is NULL if no token could be issued, which is harmless. Borrowed for the call. */
typedef void (*fast_token_issued_fn)(const struct fast_token_grant *grant, void *arg);

/* Issues a token. credentials: their version when the user authenticated; if it has changed
 * since, no token is issued. device_password: the ID of the one that the token ends with, or 0.
 */
struct token_call *fast_token_issue(struct fast_token *tokens, struct span user,
                                    struct span agent, enum hashed_token_kind kind,
                                    uint64_t credentials, uint64_t device_password,
                                    fast_token_issued_fn issued, void *arg);

/* Proposes to delete the tokens of one client, and awaits no result. agent: user_agent_key().
 * Needs no context, so call it on any loop. */
void fast_token_invalidate(struct replica *replica, struct loop *loop, const char *user,
                           struct span agent);

/* Cancels the request. Accepts NULL. */
void fast_token_cancel(struct token_call *call);
