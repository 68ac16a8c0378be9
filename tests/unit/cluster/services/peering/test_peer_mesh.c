/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/support/unit.h"

#include "base/util/cleanup.h"
#include "cluster/services/peering/peer_mesh.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"

/* A CA's text stands for its certificate. */
static Store__PeerRow *row_of(const char *name, const char *authority, struct arena *arena)
{
    Store__PeerRow *row = RPC_MESSAGE_NEW(arena, store__peer_row);

    row->name = UNCONST(name);
    row->is_up = true;
    row->cluster = RPC_MESSAGE_NEW(arena, peering__cluster_info);
    row->cluster->authority = UNCONST(authority);
    return row;
}

static Peering__MeshPeer *report(Store__PeerRow *row, const char *name, const char *authority,
                                 struct arena *arena)
{
    Peering__MeshPeer *peer = RPC_MESSAGE_NEW(arena, peering__mesh_peer);

    if (!row->mesh) {
        row->mesh = RPC_MESSAGE_NEW(arena, peering__mesh);
        row->mesh->peers = arena_zeroed(arena, 100 * sizeof(void *));
    }
    peer->name = UNCONST(name);
    peer->authority = read_peer_digest(authority);
    peer->is_up = true;
    return row->mesh->peers[row->mesh->n_peers++] = peer;
}

static const char *links_of(Store__PeerRow *const *rows, size_t count, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    Store__PeeringRow identity = STORE__PEERING_ROW__INIT;

    identity.certificate = UNCONST("E");
    identity.former_digest = read_peer_digest("old E");
    const Admin__PeerMesh *mesh = peer_mesh_of(&identity, "n1", rows, count, arena);
    for (size_t i = 0; i < mesh->n_links; i++)
        strbuf_printf(&text, "%.5s %.5s %s; ", mesh->links[i]->one, mesh->links[i]->other,
                      mesh->links[i]->state);
    return arena_text(arena, strbuf_span(&text));
}

static void a_link_is_as_bad_as_its_worse_end(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__PeerRow *rows[] = {row_of("west", "W", &arena), row_of("south", "S", &arena)};
    (void)unused;

    assert_string_equal(links_of(rows, 2, &arena),
                        "n1 west up; n1 south up; west south unknown; ");
    report(rows[0], "east", "E", &arena);
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south up; west south missing; ");
    report(rows[0], "other", "S", &arena);
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south up; west south up; ");
    report(rows[1], "hq", "E", &arena);
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south up; west south missing; ");
    report(rows[1], "west", "W", &arena)->is_up = false;
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south up; west south down; ");
    rows[1]->silence = RPC_MESSAGE_NEW(&arena, store__peer_silence);
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south down; west south up; ");
}

static void a_cluster_keeps_its_place_while_it_replaces_its_ca(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__PeerRow *rows[] = {row_of("west", "W", &arena), row_of("south", "new S", &arena)};
    (void)unused;

    report(rows[0], "east", "old E", &arena);
    report(rows[0], "south", "S", &arena)->next_authority = read_peer_digest("new S");
    assert_string_equal(links_of(rows, 2, &arena),
                        "east west up; east south up; west south up; ");
}

static void a_peers_peer_is_named_apart_from_a_namesake(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__PeerRow *row = row_of("west", "W", &arena);
    (void)unused;

    report(row, "east", "E", &arena);
    report(row, "west", "X", &arena);
    assert_string_equal(links_of(&row, 1, &arena),
                        "east west up; east west- missing; west west- up; ");
}

static void a_list_is_cut_and_loses_invalid_entries(void **unused)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Store__PeerRow *row = row_of("west", "W", &arena);
    (void)unused;

    report(row, "two\nlines", "X", &arena);
    report(row, "blank", "X", &arena)->authority = 0;
    while (row->mesh->n_peers < 100)
        report(row, "valid", "X", &arena);
    const Peering__Mesh *list = peer_mesh_accept(row->mesh, &arena);
    assert_int_equal(list->n_peers, READ_PEER_COUNT_MAX);
    assert_string_equal(list->peers[0]->name, "valid");
    assert_null(peer_mesh_accept(NULL, &arena));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_link_is_as_bad_as_its_worse_end),
        cmocka_unit_test(a_cluster_keeps_its_place_while_it_replaces_its_ca),
        cmocka_unit_test(a_peers_peer_is_named_apart_from_a_namesake),
        cmocka_unit_test(a_list_is_cut_and_loses_invalid_entries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
