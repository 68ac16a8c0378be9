/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_image.h"

#include <openssl/sha.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/hex.h"

enum { LDAP_IMAGE_RESPONSE_MS = 30000 };

const char *ldap_image_type(struct span bytes)
{
    static const char *const signatures[][2] = {{"\xff\xd8\xff", "image/jpeg"},
                                                {"\x89PNG\r\n\x1a\n", "image/png"},
                                                {"GIF87a", "image/gif"},
                                                {"GIF89a", "image/gif"}};

    for (size_t i = 0; i < COUNT_OF(signatures); i++)
        if (bytes.size > strlen(signatures[i][0]) &&
            span_has_prefix(bytes, span_text(signatures[i][0])))
            return signatures[i][1];
    return NULL;
}

struct ldap_image ldap_image_read(const struct ldap_schema *schema, struct ldap_conn *c,
                                  LDAPMessage *entry, struct strbuf *bytes)
{
    struct ldap_image image = {0};

    for (const char *const *name = schema->photo_attributes; *name && !image.type; name++) {
        struct berval **values = ldap_get_values_len(c->ld, entry, *name);
        for (size_t i = 0; values && values[i] && !image.type; i++) {
            const struct span value = span_of(values[i]->bv_val, values[i]->bv_len);
            image.type = value.size <= LDAP_IMAGE_SIZE_MAX ? ldap_image_type(value) : NULL;
            if (image.type) {
                uint8_t hash[SHA_DIGEST_LENGTH];
                (void)SHA1((const uint8_t *)value.ptr, value.size, hash);
                (void)hex_write(span_of(hash, sizeof(hash)), image.id);
            } else if (!image.bad_attribute) {
                image.bad_attribute = *name;
                image.bad_size = value.size;
            }
            if (image.type && bytes)
                strbuf_add(bytes, value);
        }
        ldap_value_free_len(values);
    }
    return image;
}

struct ldap_image_search {
    const struct ldap_schema *schema;
    struct ldap_image_request *request;
};

static int ldap_image_take(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    const struct ldap_image_search *search = arg;

    strbuf_clear(&search->request->bytes);
    search->request->image = ldap_image_read(search->schema, c, entry, &search->request->bytes);
    return 0;
}

/* The filter makes sure that the DN is still that of the same person. */
static int ldap_image_fetch_one(struct ldap_conn *c, const struct ldap_schema *schema,
                                struct ldap_image_request *request)
{
    CLEANUP(strbuf_done) struct strbuf filter = {0};

    ldap_schema_id_filter(schema, request->entry_id, &filter);
    struct ldap_conn_search search = {.base = request->dn,
                                      .scope = LDAP_SCOPE_BASE,
                                      .filter = filter.data,
                                      .attributes = schema->photo_attributes,
                                      .entry = ldap_image_take,
                                      .arg = &(struct ldap_image_search){schema, request}};
    const int rc = ldap_conn_search(c, &search);
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

void ldap_image_fetch(struct ldap_image_batch *batch)
{
    CLEANUP(ldap_conn_done)
    struct ldap_conn c = {.cancel = batch->cancel, .timeout_ms = LDAP_IMAGE_RESPONSE_MS};
    size_t server = 0;

    while (server + 1 < batch->config->server_count &&
           batch->config->servers[server] != batch->server)
        server++;
    int rc = ldap_conn_open(&c, batch->config, server);
    for (size_t i = 0; rc == 0 && i < batch->count; i++)
        rc = ldap_image_fetch_one(&c, batch->schema, &batch->requests[i]);
    if (rc < 0)
        strbuf_printf(&batch->error, "%s", c.error.size ? c.error.data : err_name(rc));
}

void ldap_image_clear(struct ldap_image_batch *batch)
{
    for (size_t i = 0; i < batch->count; i++)
        strbuf_done(&batch->requests[i].bytes);
    batch->count = 0;
    strbuf_done(&batch->error);
}
