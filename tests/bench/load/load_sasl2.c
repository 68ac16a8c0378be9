/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_sasl2.h"

#include <openssl/hmac.h>
#include <openssl/sha.h>

#include "base/util/base64.h"

/* draft-schmaus-kitten-sasl-ht-08, 3.1 and 3.3, without channel binding. */
static struct span sasl2_hash(const struct load_client *c, const char *role, uint8_t *out)
{
    if (!HMAC(EVP_sha256(), c->fast_token, (int)strlen(c->fast_token), (const uint8_t *)role,
              strlen(role), out, NULL))
        abort(); /* out of memory */
    return span_of(out, SHA256_DIGEST_LENGTH);
}

void load_sasl2_prove(const struct load_client *c, struct strbuf *ret_response)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    strbuf_printf(ret_response, "u%u%c", c->account, 0);
    strbuf_add(ret_response, sasl2_hash(c, "Initiator", hash));
}

bool load_sasl2_is_proven(const struct load_client *c, struct span data)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    return span_equal(data, sasl2_hash(c, "Responder", hash));
}

void load_sasl2_authenticate(struct load_client *c, const char *mechanism, struct span response)
{
    const struct load_options *o = c->crowd->options;
    struct strbuf *out = load_client_out(c);
    strbuf_printf(out, "<authenticate xmlns='" LOAD_SASL2_NS "' mechanism='%s'>", mechanism);
    strbuf_add_text(out, "<initial-response>");
    base64_encode(out, response);
    strbuf_printf(out, "</initial-response><user-agent id='r%u'/>", c->resource);
    strbuf_add_text(out, c->fast_token ? "<fast xmlns='urn:xmpp:fast:0'/>"
                                       : "<request-token xmlns='urn:xmpp:fast:0' "
                                         "mechanism='" LOAD_SASL2_MECHANISM "'/>");
    if (c->resume_id)
        strbuf_printf(out, "<resume xmlns='urn:xmpp:sm:3' previd='%s' h='%u'/>", c->resume_id,
                      c->received);
    strbuf_printf(out, "<bind xmlns='urn:xmpp:bind:0'><tag>r%u</tag>", c->resource);
    if (o->has_carbons)
        strbuf_add_text(out, "<enable xmlns='urn:xmpp:carbons:2'/>");
    if (o->has_sm)
        strbuf_printf(out, "<enable xmlns='urn:xmpp:sm:3'%s/>",
                      o->has_sm == LOAD_OPTIONS_SM ? " resume='true'" : "");
    strbuf_add_text(out, "</bind></authenticate>");
}
