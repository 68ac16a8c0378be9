/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/guest/guest_link.h"

#include <openssl/sha.h>

#include "base/sys/entropy.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "replication/read/read_guest.h"

enum { LINK_RANDOM_SIZE = 16, LINK_ADDRESS_DIGITS = 12 };

char *guest_link_new_secret(struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    uint8_t bytes[LINK_RANDOM_SIZE];

    entropy_fill(bytes, sizeof(bytes));
    base64_encode(&text, span_of(bytes, sizeof(bytes)));
    explicit_bzero(bytes, sizeof(bytes));
    char *secret = arena_text(arena, span_first(strbuf_span(&text), GUEST_LINK_SECRET_SIZE));
    for (char *at = strpbrk(secret, "+/"); at; at = strpbrk(at, "+/"))
        *at = *at == '+' ? '-' : '_';
    return secret;
}

char *guest_link_url(const char *public_url, const char *secret, struct arena *arena)
{
    return arena_printf(arena, "%s/chat/#guest=%s", public_url, secret);
}

static char *link_digest(const char *label, struct span secret, struct arena *arena)
{
    CLEANUP(strbuf_wipe) struct strbuf text = {0};
    char *digits = arena_zeroed(arena, (2 * SHA256_DIGEST_LENGTH) + 1);
    uint8_t hash[SHA256_DIGEST_LENGTH];

    strbuf_add_text(&text, label);
    strbuf_add(&text, secret);
    (void)SHA256((const unsigned char *)text.data, text.size, hash);
    (void)hex_write(span_of(hash, sizeof(hash)), digits);
    return digits;
}

char *guest_link_key(struct span secret, struct arena *arena)
{
    return link_digest("key:", secret, arena);
}

char *guest_link_local_part(struct span secret, struct arena *arena)
{
    return arena_printf(arena, READ_GUEST_PREFIX "%.*s", LINK_ADDRESS_DIGITS,
                        link_digest("address:", secret, arena));
}
