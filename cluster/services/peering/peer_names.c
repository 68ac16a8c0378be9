/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_names.h"

#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/address_subset.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/peering/peer_user.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_move.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { PEER_NAMES_LISTED = 10 };

/* ---- The users whose URI or ID any peer has ---------------------------------------------- */

static size_t suspect_watch(struct address_subset_watch *watches)
{
    static const enum keyspace_peer tags[] = {KEYSPACE_PEER_ACCOUNT, KEYSPACE_PEER_HOME,
                                              KEYSPACE_PEER_KEY};
    size_t count = 0;

    for (; count < COUNT_OF(tags); count++) {
        watches[count].cf = KEYSPACE_MENTIONS;
        read_peer_key(&watches[count].prefix, tags[count], 0, SPAN_NONE);
    }
    watches[0].skip = sizeof(uint64_t); /* the peer */
    watches[count].cf = KEYSPACE_MENTIONS;
    read_object_key_begin(&watches[count].prefix, KEYSPACE_GROUP, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&watches[count++].prefix, READ_OBJECT_USER);
    watches[count].cf = KEYSPACE_USERS;
    strbuf_add_u32be(&watches[count++].prefix, KEYSPACE_GROUP);
    return count;
}

static bool suspect_has_uri(const struct statedb_view *view, struct span uri)
{
    CLEANUP(strbuf_done) struct strbuf prefix = {0};

    read_peer_key(&prefix, KEYSPACE_PEER_KEY, 0, uri);
    CLEANUP(read_cursor_done)
    struct read_cursor keys = read_cursor_prefix(view, KEYSPACE_MENTIONS, &prefix, NULL);
    return read_cursor_next(&keys) || read_peer_home(view, uri);
}

static void suspect_examine(const struct statedb_view *view, struct read_peer_list peers,
                            const Admin__EndUser *user, struct address_subset *subset)
{
    CLEANUP(arena_done) struct arena arena = {0};
    bool is_shared =
        user->im_enabled && user->directory_uri[0] &&
        suspect_has_uri(view,
                        span_text(object_rules_fold(span_text(user->directory_uri), &arena)));

    for (size_t i = 0; user->im_enabled && !is_shared && i < peers.count; i++)
        is_shared = read_move_find_account(view, peers.rows[i]->id, user->uuid, &arena) != NULL;
    address_subset_set(subset, span_text(user->address), is_shared);
}

static int suspect_list(const struct statedb_view *view, struct address_subset *subset)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct read_peer_list peers = read_peer_all(view, &arena);
    int rc = 0;

    DIRECTORY_USER_EACH (user, view, SPAN(""), &rc)
        suspect_examine(view, peers, user, subset);
    return rc;
}

/* The name is an address, a directory URI or an account's ID. */
static int suspect_follow(const struct statedb_view *view, struct span name,
                          struct address_subset *subset)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    const struct read_peer_list peers = read_peer_all(view, &arena);
    const char *field = span_index(name, '@') < name.size ? "directory_uri" : "uuid";
    Admin__EndUser *user = NULL;

    int rc = directory_user_by_address(view, name, &arena, &user);
    if (rc == 1)
        suspect_examine(view, peers, user, subset);
    else
        address_subset_set(subset, name, false);
    if (rc >= 0)
        rc = directory_user_by_field(view, field, name, &arena, &user);
    if (rc == 1)
        suspect_examine(view, peers, user, subset);
    return MIN(rc, 0);
}

/* ---- The check -------------------------------------------------------------------------- */

struct peer_names {
    struct check_report *report;
    const struct statedb_view *view;
    struct read_peer_list peers;
    size_t count;
};

static void peer_names_check_uri(struct peer_names *walk, const Admin__EndUser *user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *other = NULL;
    const uint64_t peer =
        user->directory_uri[0] ? peer_user_with_uri(walk->view, user, &arena, &other) : 0;

    for (size_t i = 0; peer && i < walk->peers.count; i++)
        if (walk->peers.rows[i]->id == peer && walk->count++ < PEER_NAMES_LISTED)
            check_report_add(walk->report, "users.peers", CHECK_REPORT_WARN,
                             "change one of the two with presencectl user update, or in LDAP",
                             "the directory URI %s names %s here, and %s at peer %s",
                             user->directory_uri, user->address, other->address,
                             walk->peers.rows[i]->name);
}

/* The same address in both is among the duplicates. */
static void peer_names_check_account(struct peer_names *walk, const Admin__EndUser *user)
{
    CLEANUP(arena_done) struct arena arena = {0};

    for (size_t i = 0; user->home_cluster && i < walk->peers.count; i++) {
        const Store__PeerRow *peer = walk->peers.rows[i];
        const char *other = read_move_find_account(walk->view, peer->id, user->uuid, &arena);
        if (other && strcmp(other, user->address) != 0 && walk->count++ < PEER_NAMES_LISTED)
            check_report_add(walk->report, "users.peers", CHECK_REPORT_WARN,
                             "keep one, and remove the other with presencectl user remove",
                             "one account is %s here, and %s at peer %s", user->address, other,
                             peer->name);
    }
}

void peer_names_check(struct check_report *c)
{
    static const struct address_subset_rule rule = {
        .watch = suspect_watch, .list = suspect_list, .follow = suspect_follow};
    struct directory_index_result found;
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    struct peer_names walk = {c, view, read_peer_all(view, &arena), 0};

    if (walk.peers.count == 0)
        return;
    int rc = directory_index_subset(view, &rule, SPAN_NONE, &arena, &found);
    for (size_t i = 0; rc >= 0 && i < found.count; i++) {
        CLEANUP(arena_wipe) struct arena scratch = {0};
        Admin__EndUser *user = NULL;
        rc = directory_user_by_address(view, found.addresses[i], &scratch, &user);
        if (rc == 1 && user->im_enabled && !read_guest_is(view, found.addresses[i])) {
            peer_names_check_uri(&walk, user);
            peer_names_check_account(&walk, user);
        }
        if (atomic_cell_get(&walk.report->services->check_cancel))
            break;
    }
    if (rc < 0)
        check_report_add(c, "users.peers", CHECK_REPORT_FAIL, NULL, "the users cannot be read");
    else if (walk.count > PEER_NAMES_LISTED)
        check_report_add(c, "users.peers", CHECK_REPORT_WARN,
                         "correct those above, and check again",
                         "%zu more users share a directory URI or an account with a peer",
                         walk.count - PEER_NAMES_LISTED);
    else if (walk.count == 0)
        check_report_add(c, "users.peers", CHECK_REPORT_PASS, NULL,
                         "no peer has the directory URI or the account of a local user");
}
