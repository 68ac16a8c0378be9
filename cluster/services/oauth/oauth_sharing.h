/* SPDX-License-Identifier: Apache-2.0 */
/* What a central cluster needs to honour a telephony cluster's tokens besides the keys: its
 * users mapped to local ones, and its recent revocations. Those travel in the key document:
 *
 *     "revocations": [{"at": MS, "tid": ID}, {"at": MS, "uid": ID, "uri": URI, "ccid": CLIENT}]
 *
 * Threads: any, with a view of that thread. */
#pragma once

#include "base/util/strbuf.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_batch.h"

enum { OAUTH_SHARING_REVOCATIONS_MAX = 500 }; /* in one document: the newest */

/* The local user that matches a telephony cluster's user ID and directory URI (may be ""). The
 * directory URI takes precedence. A user with the same user ID and another directory URI is a
 * different person, because user IDs are unique only within one cluster. For a user who has
 * none, the URI must be another of the user's names, such as the IM address. Returns 1, 0 or a
 * store error. */
int oauth_sharing_find_user(const struct statedb_view *view, const char *user_id,
                            const char *directory_uri, struct arena *arena,
                            Admin__EndUser **ret_user);

/* Appends the JSON array of this cluster's recent revocations. Returns 0 or a store error. */
int oauth_sharing_export(const struct statedb_view *view, struct strbuf *out);

/* Stages the revocations of a key document that are new here. Entries that are malformed or
 * name no local user are skipped. */
void oauth_sharing_stage_import(const struct statedb_view *view, struct span document,
                                struct object_batch *batch);
