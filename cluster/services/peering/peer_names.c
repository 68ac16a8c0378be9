/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_names.h"

#include "base/util/cleanup.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/peering/peer_user.h"
#include "replication/read/read_move.h"
#include "replication/replica.h"

enum { PEER_NAMES_LISTED = 10 };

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
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    struct peer_names walk = {c, view, read_peer_all(view, &arena), 0};

    if (walk.peers.count == 0)
        return;
    int rc = 0;
    DIRECTORY_USER_EACH (user, view, SPAN(""), &rc) {
        if (user->im_enabled) {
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
