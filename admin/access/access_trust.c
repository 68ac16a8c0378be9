/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/access/access_trust.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"

/* A CA need not have a revocation list in the file. */
static int access_trust_checked(int is_good, X509_STORE_CTX *context)
{
    return is_good || X509_STORE_CTX_get_error(context) == X509_V_ERR_UNABLE_TO_GET_CRL;
}

static int access_trust_load(struct access_trust *t, struct strbuf *why)
{
    if (stat(t->file, &t->seen) < 0 || access(t->file, R_OK) < 0) {
        strbuf_printf(why, "%s: %s", t->file, strerrordesc_np(errno));
        return ERR_TLS;
    }
    X509_STORE *store = X509_STORE_new();
    if (!store || X509_STORE_load_file(store, t->file) != 1) {
        strbuf_printf(why, "%s: it has no PEM certificate", t->file);
        X509_STORE_free(store);
        ERR_clear_error();
        return ERR_TLS;
    }
    (void)X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN | X509_V_FLAG_CRL_CHECK |
                                          X509_V_FLAG_CRL_CHECK_ALL);
    (void)X509_STORE_set_purpose(store, X509_PURPOSE_SSL_CLIENT);
    X509_STORE_set_verify_cb(store, access_trust_checked);
    X509_STORE_free(t->store);
    t->store = store;
    return 0;
}

int access_trust_open(struct access_trust *t, const char *file, struct strbuf *why)
{
    t->file = file;
    return file[0] ? access_trust_load(t, why) : 0;
}

void access_trust_done(struct access_trust *t)
{
    X509_STORE_free(STEAL(t->store));
}

static void access_trust_refresh(struct access_trust *t)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    struct stat now;
    if (stat(t->file, &now) < 0 ||
        (now.st_ino == t->seen.st_ino && now.st_size == t->seen.st_size &&
         now.st_mtim.tv_sec == t->seen.st_mtim.tv_sec &&
         now.st_mtim.tv_nsec == t->seen.st_mtim.tv_nsec))
        return;
    if (access_trust_load(t, &why) < 0)
        log_error("admin: tls.admin_ca refused, keeping the previous one",
                  LOG_STR("why", why.data));
    else
        log_info("admin: tls.admin_ca loaded");
}

const char *access_trust_verify(struct access_trust *t, X509 *certificate,
                                STACK_OF(X509) * chain)
{
    if (!t->store)
        return "this cluster did not issue it or has revoked it, and the node has no "
               "tls.admin_ca";
    access_trust_refresh(t);
    X509_STORE_CTX *context = X509_STORE_CTX_new();
    if (!context || X509_STORE_CTX_init(context, t->store, certificate, chain) != 1)
        abort();
    const bool is_good = X509_verify_cert(context) == 1;
    const int error = X509_STORE_CTX_get_error(context);
    X509_STORE_CTX_free(context);
    ERR_clear_error();
    if (is_good)
        return NULL;
    return error == X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY ||
                   error == X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN ||
                   error == X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT
               ? "it is revoked, or neither this cluster nor a CA of tls.admin_ca issued it"
               : X509_verify_cert_error_string(error);
}
