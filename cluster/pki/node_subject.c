/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/node_subject.h"

#include <openssl/x509.h>

#include "base/util/err.h"
#include "base/util/span.h"

/* The value of a subject attribute; SPAN_NONE unless it occurs exactly once. */
static struct span node_subject_text(const X509_NAME *subject, int nid)
{
    const int at = X509_NAME_get_index_by_NID(subject, nid, -1);
    if (at < 0 || X509_NAME_get_index_by_NID(subject, nid, at) >= 0)
        return SPAN_NONE;
    const ASN1_STRING *text = X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at));
    return span_of(ASN1_STRING_get0_data(text), (size_t)ASN1_STRING_length(text));
}

/* Decodes exactly size bytes from lower-case hex. */
static int node_subject_bytes(struct span hex, uint8_t *ret_bytes, size_t size)
{
    static const char digits[] = "0123456789abcdef";
    if (hex.size != 2 * size)
        return ERR_DENIED;
    for (size_t i = 0; i < hex.size; i++) {
        const char *digit = memchr(digits, hex.ptr[i], sizeof(digits) - 1); /* not the NUL */
        if (!digit)
            return ERR_DENIED;
        ret_bytes[i / 2] = (uint8_t)(ret_bytes[i / 2] << 4 | (digit - digits));
    }
    return 0;
}

int node_subject_read(const X509 *certificate, struct node_subject *ret_name)
{
    const X509_NAME *subject = X509_get_subject_name(certificate);
    struct node_subject found = {.node_id = 0};
    uint8_t id[8] = {0};
    const struct span name = node_subject_text(subject, NID_commonName);
    if (node_subject_bytes(node_subject_text(subject, NID_userId), id, sizeof(id)) < 0 ||
        node_subject_bytes(node_subject_text(subject, NID_organizationName), found.cluster_id,
                           sizeof(found.cluster_id)) < 0)
        return ERR_DENIED;
    for (size_t i = 0; i < sizeof(id); i++)
        found.node_id = found.node_id << 8 | id[i];
    if (found.node_id == 0 || name.size == 0 || name.size >= sizeof(found.name) ||
        memchr(name.ptr, '\0', name.size))
        return ERR_DENIED;
    memcpy(found.name, name.ptr, name.size);
    *ret_name = found;
    return 0;
}
