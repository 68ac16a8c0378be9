/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/s3_signature.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/hex.h"

/* Replaces the key with its HMAC of the text. */
static void signature_derive(struct strbuf *key, struct span text)
{
    uint8_t mac[SHA256_DIGEST_LENGTH];
    if (!HMAC(EVP_sha256(), key->data, (int)key->size, (const uint8_t *)text.ptr, text.size,
              mac, NULL))
        abort(); /* out of memory */
    strbuf_wipe(key);
    strbuf_add(key, span_of(mac, sizeof(mac)));
}

void s3_signature_add(struct strbuf *out, const struct s3_signature_request *request)
{
    CLEANUP(strbuf_wipe)
    struct strbuf canonical = {0}, names = {0}, scope = {0}, text = {0}, key = {0};
    uint8_t hash[SHA256_DIGEST_LENGTH];
    char digits[2 * SHA256_DIGEST_LENGTH];
    strbuf_printf(&canonical, "%s\n%s\n%s\n", request->method, request->path, request->query);
    for (size_t i = 0; i < request->header_count; i++) {
        const struct s3_signature_header *header = &request->headers[i];
        if (!header->value[0])
            continue;
        strbuf_printf(&canonical, "%s:%s\n", header->name, header->value);
        strbuf_printf(&names, "%s%s", names.size ? ";" : "", header->name);
    }
    strbuf_printf(&canonical, "\n%s\n%s", strbuf_span(&names).ptr, request->body_hash);
    (void)SHA256((const uint8_t *)canonical.data, canonical.size, hash);
    strbuf_printf(&scope, "%.8s/%s/s3/aws4_request", request->time, request->region);
    strbuf_printf(&text, "AWS4-HMAC-SHA256\n%s\n%s\n", request->time, scope.data);
    strbuf_add(&text, hex_write(span_of(hash, sizeof(hash)), digits));

    strbuf_printf(&key, "AWS4%s", request->secret_key);
    for (struct span rest = strbuf_span(&scope); rest.size > 0;
         rest = span_from(rest, span_index(rest, '/') + 1))
        signature_derive(&key, span_first(rest, span_index(rest, '/')));
    signature_derive(&key, strbuf_span(&text));
    strbuf_printf(out, "AWS4-HMAC-SHA256 Credential=%s/%s, SignedHeaders=%s, Signature=",
                  request->access_key, scope.data, strbuf_span(&names).ptr);
    strbuf_add(out, hex_write(strbuf_span(&key), digits));
}
