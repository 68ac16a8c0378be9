/* SPDX-License-Identifier: Apache-2.0 */
/* TLS ticket keys with a real store: two nodes share the same keys and rotate them together. */
#include <openssl/hmac.h>

#include "base/net/tls_context.h"
#include "node/ticket_keys.h"
#include "replication/read/read.h"
#include "tests/support/imworld.h"

struct keynode {
    struct ticket_keys *job;
    struct tls_context_ticket_key current, previous;
    unsigned change_count;
    bool has_previous, is_closed;
};

static struct imworld world;
static uint64_t ahead_us;

static uint64_t keys_now_us(void)
{
    return monoclock_wall_us() + ahead_us;
}

static void keys_changed(const struct tls_context_ticket_key *current,
                         const struct tls_context_ticket_key *previous, void *arg)
{
    struct keynode *node = arg;
    node->current = *current;
    node->has_previous = previous != NULL;
    if (previous) {
        node->previous = *previous;
        ahead_us = 0; /* otherwise the new key would expire too */
    }
    node->change_count++;
}

static void keys_closed(void *arg)
{
    ((struct keynode *)arg)->is_closed = true;
}

static void keynode_open(struct keynode *node, int loop)
{
    const struct ticket_keys_config config = {.loop = world.loops[loop],
                                              .replica = world.replica,
                                              .now_us = keys_now_us,
                                              .changed = keys_changed,
                                              .arg = node};
    *node = (struct keynode){.job = ticket_keys_open(&config)};
}

/* Older versions compute the blocks of RFC 5869, 2.3 themselves, and must get the same keys. */
static void assert_is_hkdf_of_the_secret(const struct tls_context_ticket_key *key)
{
    static const char text[] = "TLS session tickets\1";
    Store__TicketKeyRow *row = NULL;
    uint8_t block[32];
    assert_int_equal(read_ticket_key(replica_view(world.replica), &row), 1);
    HMAC(EVP_sha256(), row->secret.data, (int)row->secret.len, (const uint8_t *)text,
         sizeof(text) - 1, block, NULL);
    store__ticket_key_row__free_unpacked(row, NULL);
    assert_memory_equal(key->bytes, block, sizeof(block));
}

static void all_nodes_rotate_to_the_same_key(void **state)
{
    struct keynode a, b;
    (void)state;
    imworld_make(&world);
    ahead_us = 0;
    keynode_open(&a, 0);
    keynode_open(&b, 1);
    IMWORLD_UNTIL(&world, a.change_count == 1 && b.change_count == 1);
    assert_memory_equal(&a.current, &b.current, sizeof(a.current));
    assert_false(a.has_previous);
    assert_is_hkdf_of_the_secret(&a.current);
    assert_memory_not_equal(a.current.bytes, a.current.bytes + 32, 32);
    const struct tls_context_ticket_key first = a.current;

    ahead_us = (TICKET_KEYS_LIFE_S + 1) * UINT64_C(1000000);
    IMWORLD_UNTIL(&world, a.change_count == 2 && b.change_count == 2);
    assert_memory_equal(&a.current, &b.current, sizeof(a.current));
    assert_memory_not_equal(&a.current, &first, sizeof(first));
    assert_true(a.has_previous && b.has_previous);
    assert_memory_equal(&a.previous, &first, sizeof(first));

    ticket_keys_close(a.job, keys_closed, &a);
    ticket_keys_close(b.job, keys_closed, &b);
    IMWORLD_UNTIL(&world, a.is_closed && b.is_closed);
    imworld_remove(&world);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(all_nodes_rotate_to_the_same_key)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
