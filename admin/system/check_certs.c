/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_certs.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "base/net/tlspem.h"
#include "base/net/tlssni.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

static void certs_free_context(SSL_CTX **context)
{
    SSL_CTX_free(*context);
}

/* Warns of a missing intermediate. If only the leaf is served, a client needs its issuer as a
 * trust anchor, which is plausible if this machine trusts that issuer. */
static void check_certs_chain(struct check_report *c, SSL_CTX *context, X509 *leaf)
{
    const struct node_config *node = c->services->node;
    STACK_OF(X509) *chain = NULL;
    if ((SSL_CTX_get0_chain_certs(context, &chain) == 1 && sk_X509_num(chain) > 0) ||
        X509_self_signed(leaf, 0) == 1)
        return;
    (void)SSL_CTX_set_default_verify_paths(context);
    if (node->tls.admin_ca[0])
        (void)SSL_CTX_load_verify_file(context, node->tls.admin_ca);
    if (node->tls.client_ca[0])
        (void)SSL_CTX_load_verify_file(context, node->tls.client_ca);
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    X509 *issuer = NULL;
    if (store && X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(context), leaf, NULL) == 1)
        (void)X509_STORE_CTX_get1_issuer(&issuer, store, leaf);
    if (!issuer || X509_self_signed(issuer, 0) != 1)
        check_report_add(
            c, "certs.chain", CHECK_REPORT_WARN, "append the issuer's certificate to tls.cert",
            "tls.cert has only the node's own certificate; an intermediate may be missing");
    X509_free(issuer);
    X509_STORE_CTX_free(store);
    ERR_clear_error();
}

static void check_expiry(struct check_report *c, const X509 *certificate)
{
    int days = 0, seconds = 0;
    if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0) {
        check_report_add(c, "certs.not_before", CHECK_REPORT_FAIL,
                         "set the clock, or make a new certificate",
                         "the certificate is not valid yet");
        return;
    }
    (void)ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(certificate));
    const char *fix = "renew the certificate; it is taken up without a restart";
    if (days < 0 || seconds < 0)
        check_report_add(c, "certs.expiry", CHECK_REPORT_FAIL, fix,
                         "the certificate has expired");
    else if (days < 1)
        check_report_add(c, "certs.expiry", CHECK_REPORT_FAIL, fix,
                         "the certificate expires within a day");
    else if (days < 7)
        check_report_add(c, "certs.expiry", CHECK_REPORT_WARN, fix,
                         "the certificate expires in %d days", days);
    else
        check_report_add(c, "certs.expiry", CHECK_REPORT_PASS, NULL, "valid for %d days more",
                         days);
}

static bool check_certs_covers(const struct services_context *services, X509 *certificate,
                               const char *host)
{
    const char *directory = services->node->tls.sni_dir;
    return X509_check_host(certificate, host, 0, 0, NULL) == 1 ||
           (directory[0] && tlssni_covers(directory, host));
}

/* With the setting upload.url, a proxy with its own certificate may serve the files. */
static void check_certs_upload(struct check_report *c, X509 *certificate, const char *domain)
{
    const struct services_context *services = c->services;
    CLEANUP(strbuf_done) struct strbuf host = {0};
    struct cluster_settings settings;

    (void)cluster_settings_load(&settings, replica_view(services->replica));
    if (!services->node->listeners.web.is_enabled || settings.upload_url[0] ||
        settings.upload_max == 0 || settings.upload_day_max == 0)
        return;
    strbuf_printf(&host, "upload.%s", domain);
    if (check_certs_covers(services, certificate, host.data))
        check_report_add(c, "certs.upload", CHECK_REPORT_PASS, NULL, "a certificate covers %s",
                         host.data);
    else
        check_report_add(c, "certs.upload", CHECK_REPORT_WARN,
                         "add the name to the certificate's subjectAltName, or set upload.url",
                         "no certificate covers %s, so file uploads fail", host.data);
}

static void check_certs_rooms(struct check_report *c, X509 *certificate, const char *domain)
{
    const struct services_context *services = c->services;
    CLEANUP(strbuf_done) struct strbuf host = {0};
    struct cluster_settings settings;

    (void)cluster_settings_load(&settings, replica_view(services->replica));
    strbuf_printf(&host, READ_ROOM_SERVICE "%s", domain);
    if (settings.federation.is_enabled && !check_certs_covers(services, certificate, host.data))
        check_report_add(c, "certs.rooms", CHECK_REPORT_WARN,
                         "add the name to the certificate's subjectAltName",
                         "no certificate covers %s, so most other servers cannot use its rooms",
                         host.data);
}

/* A missing certificate is a failure for the default domain, and a warning for the others,
 * which may still be being set up. */
static void check_certs_domains(struct check_report *c, X509 *certificate)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct services_context *services = c->services;
    const struct directory_domain_list domains =
        directory_domain_all(replica_view(services->replica), &arena);

    for (size_t i = 0; i < domains.count; i++) {
        const char *domain = domains.names[i];
        if (check_certs_covers(services, certificate, domain))
            check_report_add(c, "certs.domain", CHECK_REPORT_PASS, NULL,
                             "a certificate covers %s", domain);
        else
            check_report_add(c, "certs.domain", i == 0 ? CHECK_REPORT_FAIL : CHECK_REPORT_WARN,
                             "add the domain to the certificate's subjectAltName, or put one "
                             "for it into tls.sni_dir",
                             "no certificate covers %s", domain);
    }
    if (domains.count == 0)
        return;
    check_certs_upload(c, certificate, domains.names[0]);
    check_certs_rooms(c, certificate, domains.names[0]);
}

void check_certs_run(struct check_report *c)
{
    const struct node_config *node = c->services->node;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(certs_free_context) SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    if (!context)
        abort(); /* out of memory */
    if (tlspem_load_files(node->tls.cert, node->tls.key, context, &why) < 0) {
        check_report_add(c, strstr(why.data, "does not match") ? "certs.key" : "certs.files",
                         CHECK_REPORT_FAIL, "see tls.cert and tls.key in node.yaml", "%s",
                         why.data);
        return;
    }
    X509 *certificate = SSL_CTX_get0_certificate(context);
    check_report_add(c, "certs.key", CHECK_REPORT_PASS, NULL,
                     "the key belongs to the certificate");
    check_certs_chain(c, context, certificate);
    check_expiry(c, certificate);
    if (node->kind == NODE_CONFIG_CENTRAL)
        check_certs_domains(c, certificate);
}
