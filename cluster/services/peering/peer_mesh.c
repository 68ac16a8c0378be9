/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/peering/peer_mesh.h"

#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/check_report.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/peering/peer_info.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { MESH_MISSING_NAMED = 10 };

/* ---- The lists that clusters exchange ---------------------------------------------------- */

bool peer_mesh_is_up(const Store__PeerRow *row)
{
    return row->is_up && !row->silence;
}

static uint64_t mesh_digest(const char *authority)
{
    return authority[0] ? read_peer_digest(authority) : 0;
}

static Peering__Mesh *mesh_new_list(struct arena *arena)
{
    Peering__Mesh *list = RPC_MESSAGE_NEW(arena, peering__mesh);
    list->peers = arena_zeroed(arena, READ_PEER_COUNT_MAX * sizeof(void *));
    return list;
}

static Peering__MeshPeer *mesh_add_peer(Peering__Mesh *list, char *name, struct arena *arena)
{
    Peering__MeshPeer *peer = RPC_MESSAGE_NEW(arena, peering__mesh_peer);
    peer->name = name;
    return list->peers[list->n_peers++] = peer;
}

static Peering__Mesh *mesh_list_of(Store__PeerRow *const *rows, size_t count,
                                   struct arena *arena)
{
    Peering__Mesh *list = mesh_new_list(arena);

    for (size_t i = 0; i < count; i++) {
        if (rows[i]->is_removing)
            continue;
        Peering__MeshPeer *peer = mesh_add_peer(list, rows[i]->name, arena);
        peer->authority = mesh_digest(rows[i]->cluster->authority);
        peer->next_authority = mesh_digest(read_peer_next_authority(rows[i]));
        peer->is_up = peer_mesh_is_up(rows[i]);
    }
    return list;
}

Peering__Mesh *peer_mesh_own(const struct statedb_view *view, struct arena *arena)
{
    const struct read_peer_list all = read_peer_all(view, arena);
    return mesh_list_of(all.rows, all.count, arena);
}

Peering__Mesh *peer_mesh_accept(const Peering__Mesh *given, struct arena *arena)
{
    Peering__Mesh *list = given ? mesh_new_list(arena) : NULL;

    for (size_t i = 0; given && i < given->n_peers && list->n_peers < READ_PEER_COUNT_MAX;
         i++) {
        const Peering__MeshPeer *from = given->peers[i];
        if (!from->authority || !peer_info_is_name(from->name))
            continue;
        Peering__MeshPeer *peer = mesh_add_peer(list, from->name, arena);
        peer->authority = from->authority;
        peer->next_authority = from->next_authority;
        peer->is_up = from->is_up;
    }
    return list;
}

/* ---- The whole mesh ---------------------------------------------------------------------- */

struct mesh_cluster {
    uint64_t authorities[3];   /* 0: unused */
    const Peering__Mesh *list; /* its peers; NULL: unknown, or possibly outdated */
};

struct mesh_builder {
    struct mesh_cluster clusters[PEER_MESH_CLUSTERS_MAX];
    Admin__PeerMesh *mesh;
    struct arena *arena;
};

static bool mesh_is_cluster(const struct mesh_cluster *cluster, const Peering__MeshPeer *peer)
{
    for (size_t i = 0; i < COUNT_OF(cluster->authorities); i++) {
        const uint64_t digest = cluster->authorities[i];
        if (digest && (digest == peer->authority || digest == peer->next_authority))
            return true;
    }
    return false;
}

static const Peering__MeshPeer *mesh_find_peer(const Peering__Mesh *list,
                                               const struct mesh_cluster *cluster)
{
    for (size_t i = 0; list && i < list->n_peers; i++)
        if (mesh_is_cluster(cluster, list->peers[i]))
            return list->peers[i];
    return NULL;
}

/* The name, with a suffix if another cluster has it. */
static char *mesh_unique_name(const struct mesh_builder *b, const char *name, uint64_t digest)
{
    CLEANUP(strbuf_done) struct strbuf unique = {0};

    strbuf_add_text(&unique, name);
    for (size_t i = 0; i < b->mesh->n_clusters; i++)
        if (b->mesh->clusters[i] && strcmp(b->mesh->clusters[i], name) == 0)
            strbuf_printf(&unique, "-%04x", (unsigned)(digest >> 48));
    return arena_text(b->arena, strbuf_span(&unique));
}

static void mesh_add_cluster(struct mesh_builder *b, const Peering__MeshPeer *peer,
                             const Peering__Mesh *list)
{
    const size_t n = b->mesh->n_clusters;

    if (n == PEER_MESH_CLUSTERS_MAX)
        return;
    b->clusters[n] = (struct mesh_cluster){{peer->authority, peer->next_authority, 0}, list};
    b->mesh->clusters[n] = mesh_unique_name(b, peer->name, peer->authority);
    b->mesh->n_clusters++;
}

static void mesh_add_unknown(struct mesh_builder *b, const Peering__Mesh *list)
{
    for (size_t i = 0; list && i < list->n_peers; i++) {
        bool is_known = false;
        for (size_t k = 0; k < b->mesh->n_clusters; k++)
            is_known = is_known || mesh_is_cluster(&b->clusters[k], list->peers[i]);
        if (!is_known)
            mesh_add_cluster(b, list->peers[i], NULL);
    }
}

static const char *mesh_link_state(const struct mesh_cluster *one,
                                   const struct mesh_cluster *other)
{
    const Peering__MeshPeer *there = mesh_find_peer(one->list, other);
    const Peering__MeshPeer *back = mesh_find_peer(other->list, one);

    if ((one->list && !there) || (other->list && !back))
        return "missing";
    if (!there && !back)
        return "unknown";
    return (there && !there->is_up) || (back && !back->is_up) ? "down" : "up";
}

/* Leaves out the pairs in which neither is this cluster or its peer. */
static void mesh_add_links(struct mesh_builder *b, size_t near_count)
{
    Admin__PeerMesh *mesh = b->mesh;

    mesh->links = arena_zeroed(b->arena, near_count * mesh->n_clusters * sizeof(void *));
    for (size_t i = 0; i < near_count; i++)
        for (size_t k = i + 1; k < mesh->n_clusters; k++) {
            Admin__PeerMeshLink *link = RPC_MESSAGE_NEW(b->arena, admin__peer_mesh_link);
            link->one = mesh->clusters[i];
            link->other = mesh->clusters[k];
            link->state = UNCONST(mesh_link_state(&b->clusters[i], &b->clusters[k]));
            mesh->links[mesh->n_links++] = link;
        }
}

Admin__PeerMesh *peer_mesh_of(const Store__PeeringRow *identity, const char *name,
                              Store__PeerRow *const *peers, size_t count, struct arena *arena)
{
    struct mesh_builder b = {.mesh = RPC_MESSAGE_NEW(arena, admin__peer_mesh), .arena = arena};
    const Peering__Mesh *own = mesh_list_of(peers, count, arena);
    const Peering__MeshPeer *named = NULL;

    b.mesh->clusters = arena_zeroed(arena, PEER_MESH_CLUSTERS_MAX * sizeof(void *));
    b.clusters[b.mesh->n_clusters++] = (struct mesh_cluster){
        {mesh_digest(identity->certificate), mesh_digest(identity->next_certificate),
         identity->former_digest},
        own};
    for (size_t i = 0; i < count; i++) {
        if (peers[i]->is_removing)
            continue;
        const Peering__Mesh *list = peers[i]->silence ? NULL : peers[i]->mesh;
        mesh_add_cluster(&b, own->peers[b.mesh->n_clusters - 1], list);
        named = named ? named : mesh_find_peer(peers[i]->mesh, &b.clusters[0]);
    }
    const size_t near_count = b.mesh->n_clusters;
    b.mesh->clusters[0] =
        mesh_unique_name(&b, named ? named->name : name, b.clusters[0].authorities[0]);
    for (size_t i = 1; i < near_count; i++)
        mesh_add_unknown(&b, b.clusters[i].list);
    mesh_add_links(&b, near_count);
    return b.mesh;
}

Admin__PeerMesh *peer_mesh_read(const struct statedb_view *view, struct arena *arena)
{
    CLEANUP(arena_wipe) struct arena rows = {0}; /* holds the CA's key */
    const Store__PeeringRow *identity = read_peer_identity(view, &rows);
    const Peering__ClusterInfo *info = peer_info_own(view, &rows);
    const struct read_peer_list all = read_peer_all(view, &rows);

    if (!identity || !info || all.count == 0)
        return RPC_MESSAGE_NEW(arena, admin__peer_mesh);
    return peer_mesh_of(identity, info->name, all.rows, all.count, arena);
}

/* ---- Warnings ---------------------------------------------------------------------------- */

char *peer_mesh_move_warning(const struct statedb_view *view, const Store__PeerRow *to,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf names = {0}, text = {0};
    const struct read_peer_list all = read_peer_all(view, arena);

    for (size_t i = 0; to->mesh && i < all.count; i++) {
        const Store__PeerRow *row = all.rows[i];
        const struct mesh_cluster other = {{mesh_digest(row->cluster->authority),
                                            mesh_digest(read_peer_next_authority(row)), 0},
                                           NULL};
        if (row->id != to->id && !row->is_removing && !mesh_find_peer(to->mesh, &other))
            strbuf_printf(&names, "%s%s", names.size ? ", " : "", row->name);
    }
    if (names.size > 0)
        strbuf_printf(&text,
                      "%s has no link to %s, so the user cannot reach contacts and rooms there "
                      "until those clusters are peers",
                      to->name, names.data);
    return arena_text(arena, strbuf_span(&text));
}

void peer_mesh_check(struct check_report *c)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(c->services->replica);
    const Admin__PeerMesh *mesh = peer_mesh_read(view, &arena);
    struct cluster_settings settings;
    size_t count = 0;

    cluster_settings_get(&settings, view);
    for (size_t i = 0; settings.peering_has_full_mesh && i < mesh->n_links; i++)
        if (strcmp(mesh->links[i]->state, "missing") == 0 && count++ < MESH_MISSING_NAMED)
            check_report_add(
                c, "peers.mesh", CHECK_REPORT_WARN,
                "run presencectl peer token in one and peer add in the other; if "
                "that is intended, set peering.full_mesh to false",
                "the clusters %s and %s are not peers, so their users cannot reach "
                "each other",
                mesh->links[i]->one, mesh->links[i]->other);
    if (count > MESH_MISSING_NAMED)
        check_report_add(c, "peers.mesh", CHECK_REPORT_WARN, "presencectl peer mesh",
                         "%zu more links are missing", count - MESH_MISSING_NAMED);
}
