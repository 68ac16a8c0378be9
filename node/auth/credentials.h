/* SPDX-License-Identifier: Apache-2.0 */
/* Answers the requests of a SASL exchange (sasl_exchange.h). Passwords and tokens go to the
 * authentication service (auth_service.h); SCRAM and EXTERNAL are answered from the store.
 *
 * An unknown user, and one whose password is in an LDAP directory, gets a fake SCRAM verifier
 * that is the same on every node (fake_verifier.h).
 *
 * Threads: `struct credentials` is one per node, for any thread. A credentials_context is the
 * context of one worker; call its functions on that worker's loop. */
#pragma once

#include <stdint.h>

#include "proto/auth/sasl_exchange.h"

struct auth_service;
struct login_event;
struct credentials;
struct credentials_check;
struct credentials_context;
struct auth_penalty;
struct jwt_claims;
struct ldap_auth;
struct loop;
struct pool;
struct replica;
struct sockaddr_storage;
struct statedb_view;

/* All borrowed. Returns 0, or an error if a thread cannot be started. */
int credentials_new(struct replica *replica, struct pool *pool,
                    struct credentials **ret_credentials);

/* Ends the LDAP threads. Call it when the loops have ended and before they are freed. Both
 * functions accept NULL. */
void credentials_halt(struct credentials *c);
void credentials_free(struct credentials *c);

/* The node's one table of failed logins. */
struct auth_penalty *credentials_throttle(struct credentials *c);

/* Whether a client that has not logged in may learn the home cluster of a peer's user
 * (auth.home_lookups_max). If not, answer as for an unknown user. */
bool credentials_may_refer(struct auth_penalty *throttle, const struct statedb_view *view,
                           const struct sockaddr_storage *peer, uint64_t now_ms);

/* Call it with each other name that could have been referred. It counts if nobody has it. */
void credentials_count_unknown(struct auth_penalty *throttle, const struct statedb_view *view,
                               struct span name, const struct sockaddr_storage *peer,
                               uint64_t now_ms);

struct ldap_auth *credentials_ldap(struct credentials *c);

/* On the loop, or before it runs. */
struct credentials_context *credentials_context_new(struct credentials *c, struct loop *loop);

struct auth_service *credentials_auth(struct credentials_context *context);

/* Call after the loop has ended, since answers may arrive until then. Accepts NULL. */
void credentials_context_free(struct credentials_context *context);

/* Whether any password, or any FAST token, may be accepted from this address. */
bool credentials_takes_passwords(const struct credentials_context *context,
                                 const struct sockaddr_storage *peer);

/* Fills in the mechanisms that are available for offer->domain and offer->peer, and the
 * resolver of names. */
void credentials_offer(const struct credentials_context *context,
                       struct sasl_exchange_offer *offer);

/* The exchange has advanced: serve or send its action `next`. The check is now invalid. */
typedef void (*credentials_answered_fn)(enum sasl_exchange_action next, void *arg);

/* During that callback: why a password or token was refused. NULL for any other answer. */
const struct login_event *credentials_refusal(const struct credentials_context *context);

/* During that callback: the claims of the token that was accepted, or NULL. */
const struct jwt_claims *credentials_claims(const struct credentials_context *context);

/* Serves the NEED_... action that the exchange has just returned, asynchronously and after at
 * least delay_ms (auth_penalty.h). x is borrowed until the answer or a cancel. */
struct credentials_check *credentials_serve(struct credentials_context *context,
                                            struct sasl_exchange *x,
                                            enum sasl_exchange_action need, uint64_t delay_ms,
                                            credentials_answered_fn answered, void *arg);

/* Cancels the check. Accepts NULL. */
void credentials_cancel(struct credentials_check *check);

/* Whether the client has named the user by something other than the IM address. */
bool credentials_is_alias(const struct sasl_exchange *x);
