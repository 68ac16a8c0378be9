/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/user_agent.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "proto/auth/address.h"

enum { USER_AGENT_SUFFIX_SIZE = 8 }; /* bytes; 16 hex digits distinguish a user's clients */

static void user_agent_hash(const char *purpose, struct span user, struct span id,
                            uint8_t ret_hash[SHA256_DIGEST_LENGTH])
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    strbuf_add_text(&text, purpose);
    strbuf_add_byte(&text, '\0');
    strbuf_add(&text, user);
    strbuf_add_byte(&text, '\0');
    strbuf_add(&text, id);
    (void)SHA256((const unsigned char *)text.data, text.size, ret_hash);
}

void user_agent_key(struct span user, struct span id, uint8_t ret_key[USER_AGENT_KEY_SIZE])
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    user_agent_hash("key", user, id, hash);
    memcpy(ret_key, hash, USER_AGENT_KEY_SIZE);
}

void user_agent_resource(struct strbuf *out, struct span tag, struct span user, struct span id)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    struct address_part storage;
    struct span name;

    if (tag.size && tag.size <= USER_AGENT_TAG_MAX &&
        address_resource(tag, &storage, &name) == 0) {
        strbuf_add(out, name);
        strbuf_add_byte(out, '/');
    }
    user_agent_hash("resource", user, id, hash);
    for (size_t i = 0; i < USER_AGENT_SUFFIX_SIZE; i++)
        strbuf_printf(out, "%02x", hash[i]);
}
