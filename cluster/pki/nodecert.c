/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/nodecert.h"

#include "cluster/pki/nodefile.h"

int nodecert_load(const char *data_dir, struct nodecert *ret_cert, struct strbuf *why)
{
    struct nodecert c = {0};
    int rc = nodefile_read(data_dir, "key.pem", &c.key, why);
    if (rc == 1)
        rc = nodefile_read(data_dir, "ca.pem", &c.authority, why);
    if (rc == 1)
        rc = nodefile_read(data_dir, "node.pem", &c.certificate, why);
    if (rc != 1) {
        nodecert_done(&c);
        return rc;
    }
    *ret_cert = c;
    return 1;
}

int nodecert_save(const char *data_dir, const struct nodecert *c, struct strbuf *why)
{
    int rc = nodefile_write(data_dir, "key.pem", strbuf_span(&c->key), why);
    if (rc == 0)
        rc = nodefile_write(data_dir, "ca.pem", strbuf_span(&c->authority), why);
    return rc < 0 ? rc
                  : nodefile_write(data_dir, "node.pem", strbuf_span(&c->certificate), why);
}

struct tlspem nodecert_pem(const struct nodecert *c)
{
    return (struct tlspem){.cert = strbuf_span(&c->certificate),
                           .key = strbuf_span(&c->key),
                           .ca = strbuf_span(&c->authority)};
}

void nodecert_done(struct nodecert *c)
{
    strbuf_done(&c->authority);
    strbuf_done(&c->certificate);
    strbuf_wipe(&c->key);
    *c = (struct nodecert){0};
}
