/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/component_proof.h"

#include <openssl/sha.h>

#include "base/util/hex.h"
#include "base/util/strbuf.h"

void component_proof_make(struct span stream_id, struct span secret,
                          char ret_proof[COMPONENT_PROOF_SIZE])
{
    unsigned char hash[SHA_DIGEST_LENGTH];
    struct strbuf text = {0};
    strbuf_add(&text, stream_id);
    strbuf_add(&text, secret);
    (void)SHA1((const unsigned char *)text.data, text.size, hash);
    strbuf_wipe(&text);
    (void)hex_write(span_of(hash, sizeof(hash)), ret_proof);
}
