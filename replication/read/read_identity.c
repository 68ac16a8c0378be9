/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_identity.h"

#include <openssl/sha.h>
#include <stdio.h>

#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "proto/auth/address.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/state/keyspace.h"

enum { IDENTITY_SIZE = 36 };

char *read_identity_make(struct span seed, struct arena *arena)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char digits[2 * SHA256_DIGEST_LENGTH];
    char *id = arena_zeroed(arena, IDENTITY_SIZE + 1);

    (void)SHA256((const uint8_t *)seed.ptr, seed.size, hash);
    (void)hex_write(span_of(hash, sizeof(hash)), digits);
    (void)snprintf(id, IDENTITY_SIZE + 1, "%.8s-%.4s-8%.3s-8%.3s-%.12s", digits, digits + 8,
                   digits + 13, digits + 17, digits + 20);
    return id;
}

bool read_identity_is_valid(const char *id)
{
    return strlen(id) == IDENTITY_SIZE && strspn(id, "0123456789abcdef-") == IDENTITY_SIZE;
}

uint64_t read_identity_digest(const char *id)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];

    (void)SHA256((const uint8_t *)id, strlen(id), hash);
    return id[0] ? keyspace_tail_u64(span_of(hash, sizeof(hash)), sizeof(uint64_t)) : 0;
}

char *read_identity_of_row(const struct statedb_view *view, struct span user,
                           const Store__UserRow *row, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf seed = {0};
    Store__AddressRow *history = NULL;

    if (row->uuid[0])
        return arena_text(arena, span_text(row->uuid));
    strbuf_add(&seed, user);
    if (read_address(view, user, arena, &history) == 1 && history->since)
        strbuf_add_u64be(&seed, history->since);
    return read_identity_make(strbuf_span(&seed), arena);
}

int read_identity(const struct statedb_view *view, struct span address, struct arena *arena,
                  char **ret_id)
{
    const struct span user = address_bare_of(address);
    READ_OWNED Store__ObjectRow *entry = NULL;
    READ_OWNED Store__UserRow *row = NULL;

    *ret_id = UNCONST("");
    int rc = read_object(view, READ_OBJECT_USER, user, &entry);
    if (rc == 1) {
        *ret_id = arena_text(arena, span_text(entry->uuid));
    } else if (rc == 0 && (rc = read_user(view, user, &row)) == 1) {
        *ret_id = read_identity_of_row(view, user, row, arena);
    }
    return rc;
}

char *read_identity_of_entry(const Peering__DirectoryEntry *entry)
{
    for (size_t i = 0; entry && i < entry->n_attributes; i++)
        if (strcmp(entry->attributes[i]->name, READ_IDENTITY_ATTRIBUTE) == 0 &&
            read_identity_is_valid(entry->attributes[i]->value))
            return entry->attributes[i]->value;
    return UNCONST("");
}

int read_identity_of_holder(const struct statedb_view *view, struct span address,
                            struct arena *arena, char **ret_id)
{
    const struct span user = address_bare_of(address);
    const uint64_t peer = read_peer_home(view, user);

    if (!peer)
        return read_identity(view, user, arena, ret_id);
    *ret_id = read_identity_of_entry(
        read_peer_entry(view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, user, arena));
    return (*ret_id)[0] != '\0';
}

int read_identity_follow(const struct statedb_view *view, const char *id, struct arena *arena,
                         char **address)
{
    CLEANUP(strbuf_done) struct strbuf now = {0};
    const struct span given = span_text(*address), user = address_bare_of(given);
    char *holder = NULL;

    if (!id[0])
        return 1;
    int rc = read_identity_of_holder(view, user, arena, &holder);
    if (rc < 0)
        return rc;
    if (rc == 1 ? strcmp(holder, id) == 0 : read_peer_home(view, user) != 0)
        return 1;
    /* A renamed account has an ObjectRow. */
    rc = read_object_unique(view, READ_OBJECT_USER, READ_OBJECT_UUID, span_text(id), &now);
    if (rc != 1 || span_equal(strbuf_span(&now), user))
        return rc < 0 ? rc : 0;
    strbuf_add(&now, span_from(given, user.size));
    *address = arena_text(arena, strbuf_span(&now));
    return 1;
}
