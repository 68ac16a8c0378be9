/* SPDX-License-Identifier: Apache-2.0 */
/* The API tokens and administrator certificates of a leaver.
 *
 * A credential's owner is the user who made it, also through a chain of other credentials. It
 * has none if the chain begins at the admin socket or at a certificate of tls.admin_ca. The
 * owner has left when the account is disabled or gone.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/access.pb-c.h"

struct object_kind;
struct statedb_view;

struct grant_credential_owner {
    char *address; /* the present one, or the last that is known; "": there is no owner */
    char *id;      /* of the account; GRANT_CREDENTIAL_GONE if that is not known any more */
    bool has_left; /* false after a store error */
};

#define GRANT_CREDENTIAL_GONE "gone"

struct grant_credential_owner grant_credential_owner(const struct statedb_view *view,
                                                     const Admin__AdminCredential *credential,
                                                     struct arena *arena);

/* Whether admin.end_leaver_credentials is set. */
bool grant_credential_ends_with_owner(const struct statedb_view *view);

/* Calls each for the credentials that are valid and have an owner. */
typedef void (*grant_credential_fn)(const struct object_kind *kind,
                                    const Admin__AdminCredential *credential,
                                    const struct grant_credential_owner *owner, void *arg);
void grant_credential_each(const struct statedb_view *view, grant_credential_fn each,
                           void *arg);

/* Appends "API token ID (HOLDER, ROLE)". */
void grant_credential_describe(const struct object_kind *kind,
                               const Admin__AdminCredential *credential, struct strbuf *out);

/* The warning for a command that disables or removes the user: what the user has made, and
 * what becomes of it. "" if there is nothing. Call it before the change. */
char *grant_credential_warning(const struct statedb_view *view, const char *user,
                               struct arena *arena);
