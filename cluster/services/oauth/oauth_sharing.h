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
 * The key document has the newest. All are read in parts, which are documents with only that
 * member (telephony_backlog.h).
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_batch.h"

enum {
    OAUTH_SHARING_REVOCATIONS_MAX = 500,  /* in the key document */
    OAUTH_SHARING_PART_SIZE = 128 * 1024, /* bytes of entries, after which a part ends */
};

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

/* Appends the JSON array of this cluster's newest revocations. Returns 0 or a store error. */
int oauth_sharing_export(const struct statedb_view *view, struct strbuf *out);

/* Appends one part of the recent revocations that were stored after the log index `since`, as
 * entries with commas between them. The part begins after the cursor, which is empty at first
 * and after the last part. Returns 0 or a store error. */
int oauth_sharing_export_part(const struct statedb_view *view, uint64_t since,
                              struct strbuf *cursor, struct strbuf *out);

/* Calls each with the entries that oauth_sharing_export() leaves out. They have no control
 * characters. Returns 0 or a store error. */
typedef void (*oauth_sharing_entry_fn)(struct span entry, void *arg);
int oauth_sharing_each_omitted(const struct statedb_view *view, oauth_sharing_entry_fn each,
                               void *arg);

/* Stages the revocations of a document that are new here, oldest first. Skips malformed
 * entries, and those for an unknown user without an LDAP ID. cluster: the uuid of the
 * document's telephony cluster. Begins at *position, which is 0 at first, and advances it.
 * Returns false if it has stopped at OBJECT_BATCH_OPS_FULL operations; a call after the commit
 * then stages more. */
bool oauth_sharing_stage_import(const struct statedb_view *view, struct span cluster,
                                struct span document, size_t *position,
                                struct object_batch *batch);
