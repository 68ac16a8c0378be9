/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/node_cert.h"

#include "cluster/pki/node_file.h"

int node_cert_load(const char *data_dir, struct node_cert *ret_cert, struct strbuf *why)
{
    struct node_cert c = {0};
    int rc = node_file_read(data_dir, "key.pem", &c.key, why);
    if (rc == 1)
        rc = node_file_read(data_dir, "ca.pem", &c.authority, why);
    if (rc == 1)
        rc = node_file_read(data_dir, "node.pem", &c.certificate, why);
    if (rc != 1) {
        node_cert_done(&c);
        return rc;
    }
    *ret_cert = c;
    return 1;
}

int node_cert_save(const char *data_dir, const struct node_cert *c, struct strbuf *why)
{
    int rc = node_file_write(data_dir, "key.pem", strbuf_span(&c->key), why);
    if (rc == 0)
        rc = node_file_write(data_dir, "ca.pem", strbuf_span(&c->authority), why);
    return rc < 0 ? rc
                  : node_file_write(data_dir, "node.pem", strbuf_span(&c->certificate), why);
}

struct tls_pem node_cert_pem(const struct node_cert *c)
{
    return (struct tls_pem){.cert = strbuf_span(&c->certificate),
                            .key = strbuf_span(&c->key),
                            .ca = strbuf_span(&c->authority)};
}

void node_cert_done(struct node_cert *c)
{
    strbuf_done(&c->authority);
    strbuf_done(&c->certificate);
    strbuf_wipe(&c->key);
    *c = (struct node_cert){0};
}
