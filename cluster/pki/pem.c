/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/pki/pem.h"

#include <openssl/pem.h>
#include <stdlib.h>

#include "base/util/cleanup.h"

static void pem_release_bio(BIO **bio)
{
    BIO_free(*bio);
}

void pem_release_certificate(X509 **certificate)
{
    X509_free(*certificate);
}

void pem_release_request(X509_REQ **request)
{
    X509_REQ_free(*request);
}

void pem_release_key(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
}

/* ---- Reading ---------------------------------------------------------------------------- */

/* Rejects encrypted PEM, for which OpenSSL would prompt on the terminal. */
/* NOLINTNEXTLINE(readability-non-const-parameter): OpenSSL's type */
static int pem_no_password(char *buffer, int size, int is_writing, void *arg)
{
    (void)buffer, (void)size, (void)is_writing, (void)arg;
    return -1;
}

static BIO *pem_reader(struct span text)
{
    BIO *bio =
        BIO_new_mem_buf(text.size ? text.ptr : "", text.size > INT32_MAX ? 0 : (int)text.size);
    if (!bio)
        abort();
    return bio;
}

X509 *pem_read_certificate(struct span text)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_reader(text);
    return PEM_read_bio_X509(bio, NULL, pem_no_password, NULL);
}

X509_REQ *pem_read_request(struct span text)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_reader(text);
    return PEM_read_bio_X509_REQ(bio, NULL, pem_no_password, NULL);
}

EVP_PKEY *pem_read_key(struct span text)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_reader(text);
    return PEM_read_bio_PrivateKey(bio, NULL, pem_no_password, NULL);
}

/* ---- Writing ---------------------------------------------------------------------------- */

/* A memory BIO that wipes its buffer when it is reallocated or freed. */
static BIO *pem_writer(void)
{
    BIO *bio = BIO_new(BIO_s_secmem());
    if (!bio)
        abort();
    return bio;
}

static void pem_take(BIO *bio, int is_written, struct strbuf *out)
{
    char *text = NULL;
    const long size = BIO_get_mem_data(bio, &text);

    if (is_written != 1)
        abort(); /* out of memory, since the objects are valid */
    strbuf_add(out, span_of(text, (size_t)size));
}

void pem_write_certificate(X509 *certificate, struct strbuf *out)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_writer();
    pem_take(bio, PEM_write_bio_X509(bio, certificate), out);
}

void pem_write_request(const X509_REQ *request, struct strbuf *out)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_writer();
    pem_take(bio, PEM_write_bio_X509_REQ(bio, request), out);
}

void pem_write_key(const EVP_PKEY *key, struct strbuf *out)
{
    CLEANUP(pem_release_bio) BIO *bio = pem_writer();
    pem_take(bio, PEM_write_bio_PrivateKey(bio, key, NULL, NULL, 0, NULL, NULL), out);
}
