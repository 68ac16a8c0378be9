/* SPDX-License-Identifier: Apache-2.0 */
/* Replicated revocations. Most grants (grant.h) are not in the store, so a revocation is an
 * object that describes the grants to refuse. It expires after the last of them.
 *
 * Threads: any. */
#pragma once

#include "cluster/services/grant/grant.h"
#include "cluster/services/object/object_batch.h"
#include "cluster/services/object/object_store.h"
#include "presenced/admin/v1/directory.pb-c.h"
#include "presenced/admin/v1/oauth.pb-c.h"

/* The maximum total lifetime of the credentials derived from one login: a refresh token of 90
 * days, then an access token, then a SOAP session. */
enum { GRANT_REVOCATION_KEEP_S = 125 * 24 * 3600 };

/* Revokes the tokens with this ID, and the session keys and one-time passwords obtained with
 * them. expires_s: when the last of them ends; 0: unknown. */
void grant_revocation_stage_id(struct object_batch *batch, const char *id, uint64_t expires_s);

/* Revokes a user's tokens and session keys so far, also for the clusters that sync keys from
 * this one. client_id "": through any client, or none. */
void grant_revocation_stage_tokens(struct object_batch *batch, const Admin__EndUser *user,
                                   const char *client_id);

/* The same only for the clusters that sync keys from this one. user NULL: all of the client's
 * tokens. */
void grant_revocation_stage_export(struct object_batch *batch, const Admin__EndUser *user,
                                   const char *client_id);

/* Revokes the tokens so far for every later account that they find by the user's address, user
 * ID or directory URI. */
void grant_revocation_stage_leaver(struct object_batch *batch, const Admin__EndUser *user);

/* Revokes the telephony clusters' tokens so far for every account of this LDAP entry, also a
 * later one with another address. Does nothing for "". */
void grant_revocation_stage_entry(struct object_batch *batch, const char *ldap_id,
                                  const char *client_id);

/* Revokes the tokens and session keys of a synced user's logins before a change of the LDAP
 * password, also for the clusters that sync keys from this one. Stages nothing if that was
 * done, or if the change is older than any of them. changed_ms UINT64_MAX: the password was
 * reset at an unknown time, which counts as now. No operation is required. */
void grant_revocation_stage_password(const struct statedb_view *view,
                                     struct object_batch *batch, const Admin__EndUser *user,
                                     uint64_t changed_ms);

/* Revokes a user's grants of one kind so far, in this cluster; not for GRANT_PUSH. client: as
 * in struct grant; "": all. */
void grant_revocation_stage_user(struct object_batch *batch, enum grant_kind kind,
                                 const char *address, const char *client);

/* A logout at the identity provider: revokes the tokens of the logins so far with this session
 * or subject (struct grant_login), and ends the sessions and push registrations that were made
 * with them. It also reaches the clusters that sync keys from this one. */
void grant_revocation_stage_logout(struct object_batch *batch, const char *login_id);

/* Stages a telephony cluster's logout, unless it is known. login_id may also be a user's
 * address, for all that the user has made with tokens. */
void grant_revocation_stage_logout_copy(const struct statedb_view *view,
                                        struct object_batch *batch, const char *login_id,
                                        uint64_t revoked_ms);

/* Revokes all tokens issued so far to OAuth clients of this name. */
void grant_revocation_stage_client(struct object_batch *batch, const char *client_id);

/* Records that a rotating refresh token of the grant with this ID was used. The operation fails
 * unless generation is the current one. The row's new version is the next generation. */
void grant_revocation_stage_refresh(struct object_batch *batch, const char *id,
                                    uint64_t generation, uint64_t expires_s);

/* The current generation; 0 before the first rotation. Returns 0 or a store error. */
int grant_revocation_generation(const struct statedb_view *view, const char *id,
                                uint64_t *ret_generation);

/* The log index at which all of a user's tokens were last revoked; 0: never. A cache of checked
 * passwords or tokens must not answer from an earlier check. */
uint64_t grant_revocation_index(const struct statedb_view *view, struct span user);

/* Records the use of a single-use token. The operation fails if it was used before. */
void grant_revocation_stage_use(struct object_batch *batch, const char *id, uint64_t expires_s);

/* Stages a telephony cluster's revocation for each of token_id, address and ldap_id that is
 * set, unless it is known. */
void grant_revocation_stage_copy(const struct statedb_view *view, struct object_batch *batch,
                                 const Admin__TokenRevocation *copy);

/* The same for all tokens of copy->client_id. issuer: as in struct grant. */
void grant_revocation_stage_client_copy(const struct statedb_view *view,
                                        struct object_batch *batch, const char *issuer,
                                        const Admin__TokenRevocation *copy);

/* A user has left the telephony cluster: ends the sessions of the user's tokens, and the device
 * passwords, unless that is known. */
void grant_revocation_stage_leaver_copy(const struct statedb_view *view,
                                        struct object_batch *batch, const char *address,
                                        uint64_t revoked_ms);

/* The TokenRevocations of users, clients and grants from the last day, newest first. after: a
 * row's name, or empty. Returns 0 or a store error. */
int grant_revocation_list_recent(const struct statedb_view *view, struct span after,
                                 object_store_fn each, void *arg);

/* Calls each with the users whose GRANT_SIP was revoked after the log index *seen_index, and
 * advances that index. It costs one lookup if there are none. */
void grant_revocation_poll(const struct statedb_view *view, uint64_t *seen_index,
                           void (*each)(struct span user, void *arg), void *arg);

/* The same with the login_id of each logout in the last hour. */
void grant_revocation_poll_logouts(const struct statedb_view *view, uint64_t *seen_index,
                                   void (*each)(struct span login_id, void *arg), void *arg);

/* These return 1, 0 or a store error. */
int grant_revocation_applies(const struct statedb_view *view, const struct grant *grant);
int grant_revocation_applies_to_entry(const struct statedb_view *view, const char *ldap_id,
                                      const char *client_id, uint64_t login_ms);
int grant_revocation_applies_to_names(const struct statedb_view *view, const char *user_id,
                                      const char *directory_uri, uint64_t login_ms);
int grant_revocation_is_logged_out(const struct statedb_view *view, struct span user,
                                   const struct grant_login *login);
int grant_revocation_is_used(const struct statedb_view *view, const char *id);

/* Whether the first operation of such a batch succeeded. */
static inline bool grant_revocation_is_done(const Store__Result *result)
{
    return result->n_rows > 0 && result->rows[0] == STORE__RESULT__OUTCOME__DONE;
}
