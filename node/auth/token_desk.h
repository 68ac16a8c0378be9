/* SPDX-License-Identifier: Apache-2.0 */
/* Token desk: tells a sign-in whose token it was shown, and gives out new ones (XEP-0484).
 * No password is hashed for it, and the store has its rows on every node.
 *
 * A token is for one client of one user, by its user-agent id, and for one mechanism. Its first
 * use, and each with a count, is a command: so a count holds against copies on all nodes. Where
 * no node leads, who does not count comes in all the same. A proof that fits no token here may
 * be of one that this node has not applied yet: then the desk asks how far the log is, waits
 * for that, and looks once more.
 *
 * One for a worker, on its loop: all functions on that loop's own thread. Answers come later,
 * never from inside a call. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "proto/auth/sasl_exchange.h"

struct loop;
struct replica;
struct token_call; /* a question under way */
struct token_desk;

enum {
    TOKEN_DESK_RENEW_DAYS = 3,
    /* The server does not learn when a password changes in an LDAP directory. So the tokens of
     * such users last this long at most, and only the password gets them a new one. */
    TOKEN_DESK_LDAP_LIFETIME_S = 3600,
};

/* A token older than that, or than half its life, is replaced when it is used. */
bool token_desk_is_old(uint64_t created_us, uint64_t expires_us, uint64_t now_us);

struct token_desk *token_desk_new(struct replica *replica, struct loop *loop);

/* When the loop has ended. NULL is fine. */
void token_desk_free(struct token_desk *desk);

/* Whether tokens are given and taken: the setting auth.token_days is not 0. */
bool token_desk_is_open(const struct token_desk *desk);

/* What names the credentials of a user now (bare address); 0: no such user. */
uint64_t token_desk_credentials(const struct token_desk *desk, struct span user);

/* Whether a login with a token may get this user (bare address) the next token. */
bool token_desk_is_renewable(const struct token_desk *desk, struct span user);

/* What the client said beside the proof. */
struct token_desk_use {
    struct span user;    /* bare address */
    struct span agent;   /* user-agent id */
    uint64_t count;      /* 0: none */
    bool is_invalidated; /* the token is not to be good any more after this */
};

/* next: the exchange's action. is_old: it is time for another token. */
typedef void (*token_desk_checked_fn)(enum sasl_exchange_action next, bool is_old, void *arg);

/* Answers a NEED_TOKEN that the exchange has just returned. x is borrowed until then or until
 * cancelled. */
struct token_call *token_desk_check(struct token_desk *desk, struct sasl_exchange *x,
                                    const struct token_desk_use *use,
                                    token_desk_checked_fn checked, void *arg);

struct token_desk_grant {
    char text[HASHED_TOKEN_TEXT_SIZE];
    uint64_t expires_us;
};

/* grant NULL: none could be given, which is no harm. Borrowed for the call. */
typedef void (*token_desk_issued_fn)(const struct token_desk_grant *grant, void *arg);

/* credentials: as they were when the user proved to know them; if they are others by now,
 * there is no token. */
struct token_call *token_desk_issue(struct token_desk *desk, struct span user,
                                    struct span agent, enum hashed_token_kind kind,
                                    uint64_t credentials, token_desk_issued_fn issued,
                                    void *arg);

/* The answer is not wanted any more. NULL is fine. */
void token_desk_cancel(struct token_call *call);
