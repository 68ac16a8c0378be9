/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_publisher.h"

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/core/services_task.h"
#include "cluster/services/directory/topology.h"
#include "cluster/services/ils/ils_directory.h"
#include "cluster/services/ils/ils_message.h"
#include "cluster/services/oauth/oauth_keys.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/jwt/jwt_key.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/rpc_message.h"
#include "replication/replica.h"

enum {
    /* The pause after a scan, as a multiple of its duration. The longer one applies while no
     * directory entry has changed, although an account may have. */
    ILS_PAUSE_FACTOR = 3,
    ILS_IDLE_PAUSE_FACTOR = 50,
    /* Interval for comparing this cluster's row with the store; a key change is compared at
     * once. */
    ILS_COMPARE_MS = 1000,
};

struct ils_publisher {
    struct services_context *services;
    struct services_task task;
    struct ils_directory directory; /* owned by the scan while it runs */
    int scan_rc;
    uint64_t scan_us, scanned_us;          /* duration and end of the last scan */
    uint64_t applied_index, users_version; /* at the start of the last scan */
    uint64_t term;                         /* likewise */
    uint64_t compare_ms;                   /* when this cluster's row is next compared */
    uint64_t keys_version;                 /* at the last comparison */
    bool is_writing;
};

/* ---- Scanning the users ----------------------------------------------------------------- */

static void ils_publisher_scan(struct services_task *task)
{
    struct ils_publisher *p = CONTAINER_OF(task, struct ils_publisher, task);
    const uint64_t began_us = monoclock_us();

    p->scan_rc = ils_directory_build(replica_view(p->services->replica), &p->directory);
    p->scanned_us = monoclock_us();
    p->scan_us = p->scanned_us - began_us;
}

static void ils_publisher_scanned(struct services_task *task)
{
    struct ils_publisher *p = CONTAINER_OF(task, struct ils_publisher, task);

    p->compare_ms = 0;
}

static void ils_publisher_consider_scan(struct ils_publisher *p,
                                        const struct replica_status *status)
{
    const uint64_t version =
        object_store_version(replica_view(p->services->replica), &kinds_directory_user);
    const bool is_urgent = version != p->users_version || status->term != p->term;

    if (status->applied_index == p->applied_index ||
        monoclock_us() - p->scanned_us <
            p->scan_us * (is_urgent ? ILS_PAUSE_FACTOR : ILS_IDLE_PAUSE_FACTOR))
        return;
    if (services_task_start(&p->task, p->services, ils_publisher_scan, ils_publisher_scanned) <
        0)
        return;
    p->applied_index = status->applied_index;
    p->users_version = version;
    p->term = status->term;
}

/* ---- This cluster's row ------------------------------------------------------------------ */

static void ils_publisher_list_nodes(const struct statedb_view *view,
                                     Peering__IlsMember *member, struct arena *arena)
{
    struct topology topology;
    Peering__Endpoint **endpoints = arena_zeroed(arena, PLACEMENT_NODES_MAX * sizeof(void *));
    size_t count = 0;

    if (topology_read(view, arena, &topology) < 0)
        return;
    for (size_t i = 0; i < 2 * topology.count; i++) {
        const bool is_down = i >= topology.count; /* down and drained nodes come last */
        const struct topology_node *node = &topology.nodes[is_down ? i - topology.count : i];
        const Peering__IlsNode *row = NULL;
        if (node->is_closed == is_down &&
            OBJECT_READ(view, kinds_ils_node, span_text(node->name), arena, &row) == 1 &&
            !row->error[0])
            endpoints[count++] = row->endpoint;
    }
    if (count > 0) {
        member->endpoints = endpoints;
        member->n_endpoints = count;
    }
}

/* Lists the changed pages, as many as fit into one command. Returns whether more remain. */
static bool ils_publisher_list_pages(const struct ils_directory *directory,
                                     const Peering__IlsMember *stored, Peering__IlsPages *pages,
                                     struct arena *arena)
{
    size_t size = 0;

    pages->pages = arena_zeroed(arena, ILS_STORE_PAGES * sizeof(void *));
    for (uint32_t i = 0; i < ILS_STORE_PAGES; i++) {
        if (directory->digests[i] == ils_store_page_digest(stored, i))
            continue;
        if (size >= ILS_STORE_PAGE_SIZE_MAX)
            return true;
        Peering__IlsPage *page = rpc_message_new(arena, kinds_ils_page.type);
        page->number = i;
        page->entries = arena_text(arena, strbuf_span(&directory->pages[i]));
        size += directory->pages[i].size;
        pages->pages[pages->n_pages++] = page;
    }
    return false;
}

/* has_directory: the last scan is complete and of this term. */
static void ils_publisher_stage_own(const struct ils_publisher *p,
                                    const Peering__IlsCluster *own, bool has_directory,
                                    struct object_batch *batch)
{
    CLEANUP(strbuf_wipe) struct strbuf keys = {0};
    const struct statedb_view *view = replica_view(p->services->replica);
    Peering__IlsCluster *row = ils_store_with_member(own, own->member, &batch->arena);
    Peering__IlsPages pages = PEERING__ILS_PAGES__INIT;
    const Admin__RemoteAccess *edge = NULL;
    struct oauth_key signing;

    ils_publisher_list_nodes(view, row->member, &batch->arena);
    row->member->software = arena_text(&batch->arena, span_text(p->services->version));
    row->member->public_url = public_url_read(view, &batch->arena);
    if (OBJECT_READ(view, kinds_sso_edge, SPAN(OBJECT_SINGLETON_NAME), &batch->arena, &edge) >=
        0)
        row->member->lacks_remote_access = !edge || !edge->enabled;
    if (oauth_keys_current(view, OAUTH_KEY_SIGNING, &batch->arena, &signing) == 1)
        row->member->issuer = arena_text(&batch->arena, jwt_key_issuer(span_text(signing.id)));
    const bool has_keys =
        oauth_keys_export(view, &keys) >= 0 && keys.size <= ILS_MESSAGE_KEYS_MAX;
    if (has_keys)
        row->member->keys = keys.data;
    if (has_directory) {
        const char *error = p->directory.omitted_count > 0 ? "its directory is too large" : "";
        row->is_syncing =
            ils_publisher_list_pages(&p->directory, own->member, &pages, &batch->arena);
        row->member->user_count = p->directory.user_count;
        row->error = arena_text(&batch->arena,
                                span_text(has_keys ? error : "its keys cannot be exported"));
    }
    if (pages.n_pages == 0 && ils_store_is_equal(row, own))
        return;
    ils_store_advance(row->member);
    row->data_us = monoclock_wall_us();
    ils_store_stage(batch, row, pages.pages, pages.n_pages);
}

/* Finds a row that is left over after this cluster, or the row's source, left the network. */
static const Peering__IlsCluster *ils_publisher_orphan(const struct ils_network *network)
{
    for (size_t i = 0; i < network->count; i++) {
        const Peering__IlsCluster *row = network->rows[i];
        if (!row->via[0] ? !ils_store_is_active(row->member->role)
                         : !ils_store_is_active(network->config->role) ||
                               (!ils_store_is_neighbour(network, row->member) &&
                                !ils_store_find(network, row->via)))
            return row;
    }
    return NULL;
}

static void ils_publisher_written(int rc, const Store__Result *result, void *arg)
{
    struct ils_publisher *p = arg;
    (void)rc, (void)result; /* the next tick compares again */
    p->is_writing = false;
    p->compare_ms = 0;
}

void ils_publisher_tick(struct ils_publisher *p, const struct ils_network *network)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    const Peering__IlsCluster *orphan = ils_publisher_orphan(network);
    const uint64_t now_ms = loop_now_ms(p->services->loop);
    const uint64_t keys_version =
        object_store_version(replica_view(p->services->replica), &kinds_oauth_key);
    const bool is_due = now_ms >= p->compare_ms || keys_version != p->keys_version;
    struct replica_status status;

    if (p->is_writing)
        return;
    replica_status(p->services->replica, &status);
    if (orphan)
        ils_store_stage_drop(&batch, orphan);
    else if (network->own && is_due)
        ils_publisher_stage_own(
            p, network->own, !p->task.is_running && p->term == status.term && p->scan_rc == 0,
            &batch);
    if (batch.count > 0) {
        p->is_writing = true;
        services_propose_for(p->services, object_batch_command(&batch), ils_publisher_written,
                             p);
    } else if (network->own) {
        p->compare_ms = is_due ? now_ms + ILS_COMPARE_MS : p->compare_ms;
        p->keys_version = keys_version;
        if (!p->task.is_running)
            ils_publisher_consider_scan(p, &status);
    }
}

struct ils_publisher *ils_publisher_new(struct services_context *services)
{
    struct ils_publisher *p = mem_zeroed(1, sizeof(*p));
    p->services = services;
    return p;
}

void ils_publisher_free(struct ils_publisher *p)
{
    services_task_done(&p->task);
    ils_directory_done(&p->directory);
    free(p);
}
