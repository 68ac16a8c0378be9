/* SPDX-License-Identifier: Apache-2.0 */
/* certificate_identity_read() on a certificate whose subjectAltName is any bytes: whom it finds
 * are users, by the only spelling that they have. */
#include <assert.h>

#include <openssl/x509v3.h>

#include "base/util/arena.h"
#include "proto/auth/address.h"
#include "proto/auth/certificate_identity.h"

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size);

static X509 *certificate_with(const uint8_t *names, size_t size)
{
    ASN1_OCTET_STRING *value = ASN1_OCTET_STRING_new();
    X509 *certificate = X509_new();
    assert(ASN1_OCTET_STRING_set(value, names, (int)size));
    X509_EXTENSION *extension =
        X509_EXTENSION_create_by_NID(NULL, NID_subject_alt_name, 0, value);
    assert(extension && X509_add_ext(certificate, extension, -1));
    X509_EXTENSION_free(extension);
    ASN1_OCTET_STRING_free(value);
    return certificate;
}

int LLVMFuzzerTestOneInput(const uint8_t *bytes, size_t size)
{
    struct certificate_identity identity = {.count = 0};
    struct arena arena = {0};
    X509 *certificate = certificate_with(bytes, size);

    certificate_identity_read(certificate, &arena, &identity);
    assert(identity.count <= CERTIFICATE_IDENTITY_MAX);
    for (size_t i = 0; i < identity.count; i++) {
        struct address_text storage;
        struct address a;
        assert(address_parse(identity.users[i], &storage, &a) == 0);
        assert(!span_is_none(a.local) && address_is_bare(&a));
        assert(span_equal(address_bare(&a), identity.users[i]));
    }
    arena_done(&arena);
    X509_free(certificate);
    return 0;
}
