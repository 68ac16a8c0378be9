/* SPDX-License-Identifier: Apache-2.0 */
#include "base/net/tls_sni.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <pthread.h>
#include <sys/stat.h>

#include "base/net/tls_pem.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

/* Each certificate is held in its own SSL_CTX, with its chain and key. */
struct sni_set {
    SSL_CTX *holders[TLS_SNI_CERTIFICATES_MAX];
    char *files[TLS_SNI_CERTIFICATES_MAX];
    size_t count;
};

static pthread_once_t sni_once = PTHREAD_ONCE_INIT;
static int sni_index, sni_preferred_index; /* written once, before their first use */

static void sni_set_free(struct sni_set **set)
{
    for (size_t i = 0; *set && i < (*set)->count; i++) {
        SSL_CTX_free((*set)->holders[i]);
        free((*set)->files[i]);
    }
    free(*set);
}

static void sni_released(void *parent, void *ptr, CRYPTO_EX_DATA *data, int index, long argl,
                         void *argp)
{
    struct sni_set *set = ptr;
    (void)parent, (void)data, (void)index, (void)argl, (void)argp;
    sni_set_free(&set);
}

static void sni_register(void)
{
    sni_index = SSL_CTX_get_ex_new_index(0, NULL, NULL, NULL, sni_released);
    sni_preferred_index = SSL_get_ex_new_index(0, NULL, NULL, NULL, NULL);
    if (sni_index < 0 || sni_preferred_index < 0)
        abort();
}

/* NULL: the main certificate. */
static SSL_CTX *sni_find(const SSL *ssl, const struct sni_set *set, const char *host)
{
    if (X509_check_host(SSL_get_certificate(ssl), host, 0, 0, NULL) == 1)
        return NULL;
    for (size_t i = 0; i < set->count; i++)
        if (X509_check_host(SSL_CTX_get0_certificate(set->holders[i]), host, 0, 0, NULL) == 1)
            return set->holders[i];
    return NULL;
}

static int sni_use(SSL *ssl, SSL_CTX *holder)
{
    STACK_OF(X509) *chain = NULL;

    if (!holder)
        return 1;
    (void)SSL_CTX_get0_chain_certs(holder, &chain);
    SSL_certs_clear(ssl); /* OpenSSL might prefer a main key of another algorithm */
    return SSL_use_cert_and_key(ssl, SSL_CTX_get0_certificate(holder),
                                SSL_CTX_get0_privatekey(holder), chain, 1);
}

/* Callback for SSL_CTX_set_cert_cb(3): 1 continues the handshake, 0 aborts it. */
static int sni_choose(SSL *ssl, void *arg)
{
    const char *host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);

    return sni_use(ssl,
                   host ? sni_find(ssl, arg, host) : SSL_get_ex_data(ssl, sni_preferred_index));
}

void tls_sni_prefer(SSL *ssl, const char *host)
{
    (void)pthread_once(&sni_once, sni_register);
    const struct sni_set *set = SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), sni_index);

    if (set)
        (void)SSL_set_ex_data(ssl, sni_preferred_index, sni_find(ssl, set, host));
}

void tls_sni_present(SSL *ssl, const char *host)
{
    tls_sni_prefer(ssl, host);
    SSL_set_cert_cb(ssl, NULL, NULL);
    (void)sni_use(ssl, SSL_get_ex_data(ssl, sni_preferred_index));
}

static int sni_is_certificate(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');
    return entry->d_name[0] != '.' && dot && strcmp(dot, ".pem") == 0;
}

static int sni_add(struct sni_set *set, const char *directory, const char *name,
                   struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf certificate = {0}, key = {0};

    if (set->count == TLS_SNI_CERTIFICATES_MAX) {
        strbuf_printf(why, "%s: more than %d certificates", directory,
                      TLS_SNI_CERTIFICATES_MAX);
        return ERR_TLS;
    }
    SSL_CTX *holder = set->holders[set->count++] = SSL_CTX_new(TLS_server_method());
    if (!holder)
        abort(); /* out of memory */
    strbuf_printf(&certificate, "%s/%s", directory, name);
    set->files[set->count - 1] = mem_text(certificate.data, certificate.size);
    strbuf_printf(&key, "%.*s.key", (int)(certificate.size - strlen(".pem")), certificate.data);
    return tls_pem_load_files(certificate.data, key.data, holder, why);
}

static int sni_read(const char *directory, struct sni_set *set, struct strbuf *why)
{
    struct dirent **entries = NULL;
    const int count = scandir(directory, &entries, sni_is_certificate, alphasort);
    int rc = 0;

    if (count < 0) {
        strbuf_printf(why, "%s: %s", directory, strerrordesc_np(errno));
        return ERR_TLS;
    }
    for (int i = 0; i < count; i++) {
        if (rc == 0)
            rc = sni_add(set, directory, entries[i]->d_name, why);
        free(entries[i]);
    }
    free(entries);
    return rc;
}

int tls_sni_load(const char *directory, SSL_CTX *ctx, struct strbuf *ret_why)
{
    CLEANUP(sni_set_free) struct sni_set *set = mem_zeroed(1, sizeof(*set));
    const int rc = sni_read(directory, set, ret_why);

    if (rc < 0 || set->count == 0)
        return rc; /* NOLINT(clang-analyzer-unix.Malloc): CLEANUP() frees it */
    (void)pthread_once(&sni_once, sni_register);
    SSL_CTX_set_cert_cb(ctx, sni_choose, set);
    if (!SSL_CTX_set_ex_data(ctx, sni_index, STEAL(set)))
        abort(); /* out of memory */
    return 0;
}

int tls_sni_walk(const char *directory, void (*each)(const char *file, X509 *leaf, void *arg),
                 void *arg, struct strbuf *ret_why)
{
    struct sni_set *set = mem_zeroed(1, sizeof(*set));
    const int rc = sni_read(directory, set, ret_why);

    for (size_t i = 0; rc == 0 && i < set->count; i++)
        each(set->files[i], SSL_CTX_get0_certificate(set->holders[i]), arg);
    sni_set_free(&set);
    return rc;
}

uint64_t tls_sni_fingerprint(const char *directory)
{
    DIR *listing = opendir(directory);
    uint64_t sum = 0;

    if (!listing)
        return 0;
    /* "." is among the entries, and changes when a file is added, renamed or removed. */
    for (const struct dirent *entry; (entry = readdir(listing)) != NULL;) {
        struct stat st;
        if (strcmp(entry->d_name, "..") != 0 &&
            fstatat(dirfd(listing), entry->d_name, &st, 0) == 0)
            sum += (uint64_t)st.st_ctim.tv_sec * 1000000000U + (uint64_t)st.st_ctim.tv_nsec +
                   st.st_ino * 31U + (uint64_t)st.st_size;
    }
    (void)closedir(listing);
    return sum;
}
