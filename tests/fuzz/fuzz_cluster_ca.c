/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as the certificate request of a node that joins: refused with a reason; or signed,
 * and then the certificate names the node that the CA chose, not the one in the request. */
#include <assert.h>
#include <stdint.h>

#include "base/util/cleanup.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/node_subject.h"
#include "cluster/pki/pem.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static struct cluster_ca *fuzz_authority(struct span cluster_id)
{
    static struct cluster_ca *authority;
    CLEANUP(strbuf_done) struct strbuf certificate = {0}, key = {0};

    if (authority)
        return authority;
    cluster_ca_make(cluster_id, 1800000000, &certificate, &key);
    const int rc = cluster_ca_open(strbuf_span(&certificate), strbuf_span(&key), &authority);
    assert(rc == 0);
    return authority;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const struct span cluster_id = SPAN("0123456789abcdef");
    const struct cluster_ca_node node = {.id = 7, .name = "n7"};
    CLEANUP(strbuf_done) struct strbuf out = {0}, why = {0};
    struct node_subject name;

    if (cluster_ca_sign_node(fuzz_authority(cluster_id), &node, span_of(data, size), 1800000000,
                             &out, &why) < 0) {
        assert(why.size > 0 && out.size == 0);
        return 0;
    }
    CLEANUP(pem_release_certificate) X509 *x = pem_read_certificate(strbuf_span(&out));
    assert(x && node_subject_read(x, &name) == 0 && name.node_id == node.id);
    return 0;
}
