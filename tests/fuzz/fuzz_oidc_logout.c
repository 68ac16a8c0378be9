/* SPDX-License-Identifier: Apache-2.0 */
/* The input as a logout token, and as the claims of one that the provider has signed. */
#include <cjose/cjose.h>
#include <jansson.h>
#include <stdlib.h>

#include "base/util/strbuf.h"
#include "proto/auth/sso/oidc_token.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static cjose_jwk_t *key;
static struct strbuf key_set;

static bool is_accepted(struct span token)
{
    const struct oidc_token_terms terms = {"https://i", "c", .now_s = 1000, .skew_s = 60};
    struct sso_claims claims = {0};
    struct oidc_token_logout logout;
    const int rc =
        oidc_token_verify_logout(token, strbuf_span(&key_set), &terms, &logout, &claims);
    if ((rc == 0) == (claims.refusal[0] != '\0'))
        abort();
    if (rc == 0 && (!logout.id[0] || logout.keep_until_s <= 1000 ||
                    (!claims.session[0] && !claims.subject[0])))
        abort();
    return rc == 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    if (!key) {
        key = cjose_jwk_create_EC_random(CJOSE_JWK_EC_P_256, NULL);
        char *public = cjose_jwk_to_json(key, false, NULL);
        strbuf_printf(&key_set, "{\"keys\":[%s]}", public);
        free(public);
    }
    if (is_accepted(span_of(data, size))) /* the fuzzer does not have the key */
        abort();
    json_auto_t *header = json_pack("{s:s}", "alg", "ES256");
    cjose_jws_t *jws = size ? cjose_jws_sign(key, header, data, size, NULL) : NULL;
    const char *token = NULL;
    if (jws && cjose_jws_export(jws, &token, NULL))
        (void)is_accepted(span_text(token));
    cjose_jws_release(jws);
    return 0;
}
