/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ils/ils_store.h"

#include <openssl/sha.h>
#include <strings.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/object_rules.h"
#include "proto/rpc/rpc_message.h"
#include "replication/state/keyspace.h"

Admin__IlsConfig *ils_store_config(const struct statedb_view *view, struct arena *arena)
{
    Admin__IlsConfig *config = NULL;

    if (OBJECT_READ(view, kinds_ils_config, SPAN(OBJECT_SINGLETON_NAME), arena, &config) != 1)
        return OBJECT_NEW(kinds_ils_config, arena);
    return config;
}

struct ils_network ils_store_read(const struct statedb_view *view, struct arena *arena)
{
    struct ils_network network = {.config = ils_store_config(view, arena)};

    if (OBJECT_ALL(view, kinds_ils_cluster, arena, &network.rows, &network.count) < 0)
        network.count = 0;
    for (size_t i = 0; i < network.count && ils_store_is_active(network.config->role); i++)
        if (!network.rows[i]->via[0] && ils_store_is_active(network.rows[i]->member->role))
            network.own = network.rows[i];
    return network;
}

bool ils_store_is_active(const char *role)
{
    return strcmp(role, "hub") == 0 || strcmp(role, "spoke") == 0;
}

bool ils_store_is_hub(const Peering__IlsMember *member)
{
    return strcmp(member->role, "hub") == 0;
}

bool ils_store_is_same(const char *id, const char *other)
{
    return strcasecmp(id, other) == 0;
}

Peering__IlsCluster *ils_store_find(const struct ils_network *network, const char *id)
{
    for (size_t i = 0; i < network->count; i++)
        if (ils_store_is_same(network->rows[i]->name, id))
            return network->rows[i];
    return NULL;
}

bool ils_store_is_neighbour(const struct ils_network *network, const Peering__IlsMember *member)
{
    const Peering__IlsCluster *own = network->own;

    if (!own || ils_store_is_same(own->name, member->cluster_id))
        return false;
    if (!ils_store_is_hub(own->member))
        return ils_store_is_same(own->member->hub, member->cluster_id);
    return ils_store_is_hub(member) || ils_store_is_same(member->hub, own->name);
}

const char *ils_store_source(const struct ils_network *network,
                             const Peering__IlsMember *member)
{
    return ils_store_is_neighbour(network, member) ? member->cluster_id : member->hub;
}

/* ---- Changed copies --------------------------------------------------------------------- */

Peering__IlsMember *ils_store_identity(const Peering__IlsMember *member, struct arena *arena)
{
    Peering__IlsMember *identity = object_value_clone(member, arena);

    identity->keys = arena_text(arena, SPAN(""));
    identity->n_digests = 0;
    return identity;
}

Peering__IlsCluster *ils_store_with_member(const Peering__IlsCluster *row,
                                           const Peering__IlsMember *member,
                                           struct arena *arena)
{
    Peering__IlsCluster *copy =
        row ? object_value_clone(row, arena) : rpc_message_new(arena, kinds_ils_cluster.type);

    copy->name = object_rules_fold(span_text(member->cluster_id), arena);
    copy->member = object_value_clone(member, arena);
    copy->member->digests = row ? row->member->digests : NULL;
    copy->member->n_digests = row ? row->member->n_digests : 0;
    return copy;
}

Peering__IlsCluster *ils_store_with_identity(const Peering__IlsCluster *row,
                                             const Peering__IlsMember *identity,
                                             struct arena *arena)
{
    Peering__IlsCluster *copy = ils_store_with_member(row, identity, arena);

    copy->member->keys = row ? row->member->keys : arena_text(arena, SPAN(""));
    copy->via = copy->name;
    copy->is_syncing |= !row;
    return copy;
}

void ils_store_advance(Peering__IlsMember *member)
{
    const uint64_t now_us = monoclock_wall_us();
    member->serial = now_us > member->serial ? now_us : member->serial + 1;
}

bool ils_store_is_equal(const void *message, const void *other)
{
    CLEANUP(strbuf_wipe) struct strbuf a = {0}, b = {0};

    rpc_message_pack(message, &a);
    rpc_message_pack(other, &b);
    return span_equal(strbuf_span(&a), strbuf_span(&b));
}

/* ---- Pages ------------------------------------------------------------------------------ */

uint64_t ils_store_digest(struct span text)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];

    if (text.size == 0)
        return 0;
    (void)SHA256((const uint8_t *)text.ptr, text.size, hash);
    return keyspace_tail_u64(span_of(hash, sizeof(hash)), sizeof(hash)) | 1ULL << 63U;
}

uint64_t ils_store_page_digest(const Peering__IlsMember *member, size_t number)
{
    return number < member->n_digests ? member->digests[number] : 0;
}

char *ils_store_page_name(size_t number, const char *cluster, struct arena *arena)
{
    return arena_printf(arena, "%02zx/%s", number, cluster);
}

static void ils_store_stage_page(struct object_batch *batch, const char *cluster, size_t number,
                                 char *entries)
{
    Peering__IlsPage page = PEERING__ILS_PAGE__INIT;

    page.name = ils_store_page_name(number, cluster, &batch->arena);
    page.number = (uint32_t)number;
    page.entries = entries;
    if (entries && entries[0])
        (void)object_batch_put(batch, &kinds_ils_page, &page, OBJECT_BATCH_PUT);
    else
        object_batch_delete(batch, &kinds_ils_page, span_text(page.name))->is_required = false;
}

void ils_store_stage(struct object_batch *batch, Peering__IlsCluster *row,
                     Peering__IlsPage *const *pages, size_t count)
{
    if (count > 0) {
        uint64_t *digests = arena_zeroed(&batch->arena, ILS_STORE_PAGES * sizeof(*digests));
        for (size_t i = 0; i < ILS_STORE_PAGES; i++)
            digests[i] = ils_store_page_digest(row->member, i);
        for (size_t i = 0; i < count; i++)
            digests[pages[i]->number] = ils_store_digest(span_text(pages[i]->entries));
        row->member->digests = digests;
        row->member->n_digests = ILS_STORE_PAGES;
    }
    (void)object_batch_put(batch, &kinds_ils_cluster, row,
                           row->version ? OBJECT_BATCH_REPLACE : OBJECT_BATCH_CREATE);
    for (size_t i = 0; i < count; i++)
        ils_store_stage_page(batch, row->name, pages[i]->number, pages[i]->entries);
}

void ils_store_stage_drop(struct object_batch *batch, const Peering__IlsCluster *row)
{
    object_batch_delete(batch, &kinds_ils_cluster, span_text(row->name))->expected_version =
        row->version;
    for (size_t i = 0; i < ILS_STORE_PAGES; i++)
        if (ils_store_page_digest(row->member, i) != 0)
            ils_store_stage_page(batch, row->name, i, NULL);
}
