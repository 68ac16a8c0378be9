/* SPDX-License-Identifier: Apache-2.0 */
/* What a central cluster needs to honour a telephony cluster's tokens besides the keys: its
 * users mapped to local ones, and its recent revocations. Those travel in the key document:
 *
 *     "revocations": [{"at": MS, "tid": ID}, {"at": MS, "ccid": CLIENT},
 *                     {"at": MS, "uid": ID, "uri": URI, "lid": LDAP-ID, "ccid": CLIENT},
 *                     {"at": MS, "sid": LOGIN}]
 *
 * A user's entry also has "left": true while the user is disabled or removed. The sessions that
 * were opened with the revoked tokens then end too.
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_batch.h"

enum { OAUTH_SHARING_REVOCATIONS_MAX = 500 }; /* in one document: the newest */

/* A user as another cluster names it. Each text may be "". */
struct oauth_sharing_user {
    const char *user_id, *directory_uri, *ldap_id;
};

/* The local user who is the same person. Returns 1, 0 or a store error.
 *
 * The LDAP ID decides, unless oauth.match_ldap_entry is off, because the two clusters sync at
 * different times. If no account has it, the names find neither another entry's account nor one
 * with a role, and in a cluster that syncs no local account at all.
 *
 * Of the names, the directory URI takes precedence. A user with the same user ID and another
 * directory URI is a different person, because user IDs are unique only within one cluster. For
 * a user who has none, the URI must be another of the user's names, such as the IM address. */
int oauth_sharing_find_user(const struct statedb_view *view,
                            const struct oauth_sharing_user *other, struct arena *arena,
                            Admin__EndUser **ret_user);

/* The LDAP ID by which clusters match a user: the given one, or "" without
 * oauth.match_ldap_entry. */
const char *oauth_sharing_ldap_id(const struct statedb_view *view, const char *ldap_id);

/* Appends the JSON array of this cluster's recent revocations. Returns 0 or a store error. */
int oauth_sharing_export(const struct statedb_view *view, struct strbuf *out);

/* Stages the revocations of a key document that are new here. Skips malformed entries, and
 * those for an unknown user without an LDAP ID. Stops at OBJECT_BATCH_OPS_FULL operations; a
 * call after the commit stages the rest. cluster: the uuid of the document's telephony cluster.
 */
void oauth_sharing_stage_import(const struct statedb_view *view, struct span cluster,
                                struct span document, struct object_batch *batch);
