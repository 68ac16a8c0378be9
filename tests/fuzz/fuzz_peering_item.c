/* SPDX-License-Identifier: Apache-2.0 */
/* A frame from a peer cluster is validated, and its durable items are applied. Whatever they
 * say, the local users stay local, and removing the peer leaves none of its rows. */
#include "node/peering/peering_item.h"
#include "proto/rpc/rpc_message.h"
#include "tests/support/store_peer.h"

enum { PEER = 7, FRAME_MAX = 2 << 20 };

static struct store store;

static void fuzz_close(void)
{
    store_close(&store);
}

static void fuzz_scan(void)
{
    (void)store_peer_apply(&store, STORE_PEER_STEP(SCAN, PEER));
}

/* The peer is current, and has a comparison's first digest to answer. */
static void fuzz_begin_comparison(void)
{
    Peering__Authorities authorities = PEERING__AUTHORITIES__INIT;
    Store__PeerChange describe = STORE_PEER_STEP(DESCRIBE, PEER);

    describe.cluster = read_peer(store_view(&store), PEER, &store.arena)->cluster;
    describe.authorities = &authorities;
    (void)store_peer_apply(&store, describe);
    fuzz_scan();
}

static void fuzz_receive(Peering__Item *item)
{
    if (item->body_case == PEERING__ITEM__BODY_COMPARISON && item->comparison->run == 1)
        item->comparison->run =
            read_peer_comparison(store_view(&store), PEER, &store.arena)->run;
    (void)store_peer_receive(&store, PEER, item, 0);
    if (item->body_case == PEERING__ITEM__BODY_COMPARISON)
        fuzz_scan();
}

static void fuzz_open(void)
{
    if (store.db)
        return;
    store_populate(&store);
    (void)store_upgrade(&store);
    (void)store_peer_add(&store, PEER, "west");
    fuzz_begin_comparison();
    (void)atexit(fuzz_close);
}

static void fuzz_check(void)
{
    struct strbuf key = {0};
    Store__UserRow *row = NULL;

    if (read_peer_home(store_view(&store), SPAN(STORE_ALICE)) != 0 ||
        read_user(store_view(&store), SPAN(STORE_ALICE), &row) != 1)
        abort();
    store__user_row__free_unpacked(row, NULL);
    store_peer_remove(&store, PEER);
    for (const char *tag = "caslpqoehxwk"; *tag; tag++) {
        struct statedb_scan *scan = NULL;
        struct span found, value;
        read_peer_key(&key, (enum keyspace_peer) * tag, 0, SPAN_NONE);
        if (statedb_scan_open(store_view(&store), KEYSPACE_MENTIONS, strbuf_span(&key),
                              SPAN_NONE, false, &scan) < 0 ||
            (statedb_scan_next(scan, &found, &value) && found.size >= key.size &&
             memcmp(found.ptr, key.data, key.size) == 0) ||
            statedb_scan_close(scan) < 0)
            abort();
    }
    strbuf_done(&key);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    ProtobufCMessage *message = NULL;

    fuzz_open();
    const uint64_t index = store.index, stamp_us = store.stamp_us;
    if (rpc_message_unpack_large(&peering__frame__descriptor, span_of(data, size), FRAME_MAX,
                                 &store.arena, &message) == 0) {
        const Peering__Frame *frame = (const Peering__Frame *)message;
        store.batch = statedb_batch_begin(store.db);
        for (size_t i = 0; i < frame->n_items; i++)
            if (!peering_item_fault(frame->items[i]) && frame->items[i]->position)
                fuzz_receive(frame->items[i]);
        fuzz_check();
        statedb_batch_abandon(store.batch);
    }
    arena_reset(&store.arena);
    store.batch = NULL;
    store.index = index;
    store.stamp_us = stamp_us;
    return 0;
}
