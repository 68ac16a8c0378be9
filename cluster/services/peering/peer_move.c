/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_move.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/peering/peer_home.h"
#include "cluster/services/peering/peer_mesh.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/apply/user/apply_pubsub.h"
#include "replication/apply/user/pubsub_privilege.h"
#include "replication/read/read.h"
#include "replication/read/read_item.h"
#include "replication/read/read_move.h"
#include "replication/replica.h"

enum {
    MOVES_NAMED = 5,          /* users per finding, and nodes per warning */
    MOVES_SLOW_S = 24 * 3600, /* a million messages take an hour at 1 Mbit/s */
};

const char *peer_move_refusal(const char *reason)
{
    static const char *const texts[] = {
        [REFUSAL_NOT_MOVED] = "the user is marked as not moved from the former system",
        [REFUSAL_NO_SUCH_USER] = "this cluster is not the user's home",
        [REFUSAL_DUPLICATE] = "another cluster has a user with the same address",
        [REFUSAL_GUEST] = "a guest stays at the cluster of its rooms",
        [REFUSAL_HELD] = "the user's archive is on hold",
        [REFUSAL_WALLED] = "the user is behind a wall, which the peer cannot enforce",
        [REFUSAL_WALL_LEAVER] = "the user has left a team, and stays behind its wall",
        [REFUSAL_TOO_LARGE] =
            "a message, PEP item or privacy list is above 900 KiB; --force leaves it out",
        [REFUSAL_LAST_OWNER] =
            "the user is the only owner of a publish-subscribe node; --force deletes the node",
        [REFUSAL_RETAINED] =
            ("the user has an archive policy, which the peer cannot keep until "
             "it is upgraded; --force gives it up"),
        [REFUSAL_MOVING] = "the user is already being moved",
        [REFUSAL_NAME_TAKEN] = "another user of the peer has one of the user's names",
        [REFUSAL_WRONG_DOMAIN] = "the peer does not serve the user's domain",
        [REFUSAL_CANCELLED] = "an administrator cancelled the move",
        [REFUSAL_RECOVERED] =
            ("the peer had lost the user, whose account is here again, without "
             "password, archive and PEP items"),
        [REFUSAL_INTERRUPTED] =
            ("the peer's copy is not complete or not current, as after a restore or "
             "an erasure; move the user again"),
        [REFUSAL_NOT_MOVING] = "no move is pending, and the user is not lost",
        [REFUSAL_HANDED_OVER] = "the account is already on its way",
        [REFUSAL_NOT_RECOVERABLE] =
            "another user has the address or one of the names, or the domain is gone",
    };
    const enum refusal refusal = refusal_parse(reason);
    return refusal < COUNT_OF(texts) && texts[refusal] ? texts[refusal] : "the peer refused it";
}

static Admin__UserMove *moves_describe(const struct statedb_view *view, struct span user,
                                       const Store__PeerMoveRow *row, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf notice = {0};
    static const char *const states[] = {"offered",  "sent",    "done", "declined",
                                         "incoming", "copying", "done"};
    const Store__PeerRow *peer = read_peer(view, row->peer_id, arena);
    const bool is_lost = read_move_is_lost(view, user, row);

    if (!peer || (size_t)row->state >= COUNT_OF(states))
        return NULL;
    Admin__UserMove *move = RPC_MESSAGE_NEW(arena, admin__user_move);
    move->user = arena_text(arena, user);
    move->peer = peer->name;
    move->state = UNCONST(is_lost ? "lost" : states[row->state]);
    if (row->state == STORE__PEER_MOVE_ROW__STATE__DECLINED)
        move->reason = UNCONST(peer_move_refusal(row->reason));
    else if (is_lost)
        move->reason = UNCONST("the peer no longer has the user, as after a restore");
    if (row->oversized && row->state != STORE__PEER_MOVE_ROW__STATE__DECLINED)
        strbuf_printf(&notice,
                      "%u messages or items are too large for the link, and are left out",
                      (unsigned)row->oversized);
    move->waits_for = read_move_waits_for(view, row, arena);
    move->notice = arena_text(arena, strbuf_span(&notice));
    move->started_us = row->started_us;
    move->item_count = row->number;
    return move;
}

Admin__UserMove *peer_move_get(const struct statedb_view *view, struct span user,
                               struct arena *arena)
{
    const Store__PeerMoveRow *row = read_peer_move(view, user, arena);
    return row ? moves_describe(view, user, row, arena) : NULL;
}

/* As in apply_pubsub_forget(), only a local user can take a node over. */
static bool moves_is_only_owner(const struct statedb_view *view, const Store__ItemNodeRow *node,
                                const char *user)
{
    if (pubsub_privilege_of(node, span_text(user)) != PUBSUB_PRIVILEGE(OWNER))
        return false;
    for (size_t i = 0; i < node->n_members; i++) {
        const char *address = node->members[i]->address;
        READ_OWNED Store__UserRow *row = NULL;
        if (node->members[i]->affiliation == PUBSUB_PRIVILEGE(OWNER) &&
            strcmp(address, user) != 0 && read_user(view, span_text(address), &row) == 1)
            return false;
    }
    return true;
}

char *peer_move_pubsub_warning(const struct statedb_view *view, const char *default_domain,
                               const char *user, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf service = {0}, text = {0};
    size_t count = 0;

    strbuf_printf(&service, APPLY_PUBSUB_SERVICE "%s", default_domain);
    READ_EACH (read_item_nodes, it, view, strbuf_span(&service), NULL) {
        if (!moves_is_only_owner(view, it.row, user))
            continue;
        if (count == 0)
            strbuf_printf(&text,
                          "the move deletes these nodes of %s with their items, because they "
                          "have no other owner:",
                          service.data);
        if (count < MOVES_NAMED)
            strbuf_printf(&text, "%s %.*s", count ? "," : "", SPAN_ARG(it.node));
        count++;
    }
    if (count > MOVES_NAMED)
        strbuf_printf(&text, " and %zu more", count - MOVES_NAMED);
    return arena_text(arena, strbuf_span(&text));
}

struct moves_page {
    const struct statedb_view *view;
    struct arena *arena;
    Admin__UserMoveList *list;
    size_t max;
};

static bool moves_add_to_page(struct span user, const Store__PeerMoveRow *row, void *arg)
{
    const struct moves_page *page = arg;
    Admin__UserMoveList *list = page->list;

    if (!read_move_is_pending(row) && !read_move_is_lost(page->view, user, row))
        return true;
    if (list->n_moves == page->max) {
        list->next_page_token = list->moves[page->max - 1]->user;
        return false;
    }
    list->moves[list->n_moves] = moves_describe(page->view, user, row, page->arena);
    list->n_moves += list->moves[list->n_moves] != NULL;
    return true;
}

Admin__UserMoveList *peer_move_list(const struct statedb_view *view, struct span after,
                                    size_t max, struct arena *arena)
{
    struct moves_page page = {view, arena, arena_zeroed(arena, sizeof(*page.list)), max};

    admin__user_move_list__init(page.list);
    page.list->moves = arena_zeroed(arena, max * sizeof(void *));
    read_move_all(view, after, moves_add_to_page, &page);
    return page.list;
}

/* ---- presencectl check ------------------------------------------------------------------ */

struct moves_names {
    struct strbuf text;
    size_t count;
};

struct moves_check {
    const struct statedb_view *view;
    struct moves_names lost, unlisted, stuck, running;
    struct read_peer_list peers;
    bool has_moved[READ_PEER_COUNT_MAX]; /* a user from here is at home at that peer */
};

static bool moves_note(struct span user, const Store__PeerMoveRow *row, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct moves_check *check = arg;
    const bool is_lost = read_move_is_lost(check->view, user, row);
    const Store__PeerRow *peer = is_lost || read_move_is_pending(row)
                                     ? read_peer(check->view, row->peer_id, &arena)
                                     : NULL;

    for (size_t i = 0; !row->is_incoming && i < check->peers.count; i++)
        if (!check->has_moved[i] && check->peers.rows[i]->id == row->peer_id)
            check->has_moved[i] = read_peer_home(check->view, user) == row->peer_id;
    if (!peer)
        return true;
    const bool is_stuck = !peer_mesh_is_up(peer) ||
                          row->started_us + MOVES_SLOW_S * 1000000ULL < monoclock_wall_us();
    struct moves_names *names = is_stuck ? &check->stuck : &check->running;
    if (is_lost)
        names = row->move_id ? &check->lost : &check->unlisted;
    if (names->count < MOVES_NAMED)
        strbuf_printf(&names->text, "%s%.*s (%s %s)", names->count ? ", " : "", SPAN_ARG(user),
                      row->state == STORE__PEER_MOVE_ROW__STATE__INCOMING ? "from" : "to",
                      peer->name);
    else if (names->count == MOVES_NAMED)
        strbuf_add_text(&names->text, ", ...");
    names->count++;
    return true;
}

static void moves_check_home(struct check_report *c, const Store__PeerRow *peer,
                             struct arena *arena)
{
    const struct statedb_view *view = replica_view(c->services->replica);
    const char *clusters = peer_home_missing_clusters(view, peer, arena);
    const char *gateways = peer_home_missing_gateways(view, peer, "", arena);

    if (clusters[0])
        check_report_add(
            c, "peers.telephony", CHECK_REPORT_WARN,
            "run presencectl telephony add there, and give the moved users a service profile "
            "with its nodes",
            "users have moved to %s, which refuses the tokens of these telephony clusters: %s",
            peer->name, clusters);
    if (gateways[0])
        check_report_add(
            c, "peers.gateways", CHECK_REPORT_WARN, "add the gateway and its trunk there",
            "users have moved to %s, which shows no calls of these presence gateways: %s",
            peer->name, gateways);
}

void peer_move_check(struct check_report *c)
{
    static const char remedy[] =
        "presencectl peer moves lists all; user cancel-move creates the account here again, "
        "once no other user has its address; with --forget it drops the record";
    struct moves_check check = {.view = replica_view(c->services->replica)};
    CLEANUP(arena_done) struct arena arena = {0};

    check.peers = read_peer_all(check.view, &arena);
    read_move_all(check.view, SPAN(""), moves_note, &check);
    for (size_t i = 0; i < check.peers.count; i++)
        if (check.has_moved[i])
            moves_check_home(c, check.peers.rows[i], &arena);
    if (check.lost.count > 0)
        check_report_add(c, "peers.lost", CHECK_REPORT_FAIL, remedy,
                         "no cluster has these moved users any more: %s", check.lost.text.data);
    if (check.unlisted.count > 0)
        check_report_add(c, "peers.lost", CHECK_REPORT_WARN, remedy,
                         "a peer of an earlier release has lost these moved users, or has "
                         "disabled their IM: %s",
                         check.unlisted.text.data);
    if (check.stuck.count > 0)
        check_report_add(c, "peers.moves", CHECK_REPORT_WARN,
                         "presencectl peer moves says what they wait for; repair the link, or "
                         "run user cancel-move",
                         "moves wait for a peer: %s", check.stuck.text.data);
    if (check.running.count > 0)
        check_report_add(c, "peers.moves", CHECK_REPORT_PASS, NULL, "moves are under way: %s",
                         check.running.text.data);
    strbuf_done(&check.lost.text);
    strbuf_done(&check.unlisted.text);
    strbuf_done(&check.stuck.text);
    strbuf_done(&check.running.text);
}
