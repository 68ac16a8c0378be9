/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_certs.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>

#include "admin/core/admin_api.h"
#include "admin/core/cluster_settings.h"
#include "admin/core/node_config.h"
#include "admin/directory/directory_domain.h"
#include "base/net/tlssni.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "replication/replica.h"

static void certificate_free(X509 **certificate)
{
    X509_free(*certificate);
}

static void key_free(EVP_PKEY **key)
{
    EVP_PKEY_free(*key);
}

static X509 *certificate_read(const char *path)
{
    FILE *file = fopen(path, "re");
    X509 *certificate = file ? PEM_read_X509(file, NULL, NULL, NULL) : NULL;
    if (file)
        (void)fclose(file);
    return certificate;
}

static EVP_PKEY *key_read(const char *path)
{
    FILE *file = fopen(path, "re");
    EVP_PKEY *key = file ? PEM_read_PrivateKey(file, NULL, NULL, NULL) : NULL;
    if (file)
        (void)fclose(file);
    return key;
}

static void check_expiry(struct admin_check *c, const X509 *certificate)
{
    int days = 0, seconds = 0;
    if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0) {
        admin_check_found(c, "certs.not_before", ADMIN_CHECK_FAIL,
                          "set the clock, or make a new certificate",
                          "the certificate is not valid yet");
        return;
    }
    (void)ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(certificate));
    const char *fix = "renew the certificate; it is taken up without a restart";
    if (days < 0 || seconds < 0)
        admin_check_found(c, "certs.expiry", ADMIN_CHECK_FAIL, fix,
                          "the certificate has expired");
    else if (days < 1)
        admin_check_found(c, "certs.expiry", ADMIN_CHECK_FAIL, fix,
                          "the certificate expires within a day");
    else if (days < 7)
        admin_check_found(c, "certs.expiry", ADMIN_CHECK_WARN, fix,
                          "the certificate expires in %d days", days);
    else
        admin_check_found(c, "certs.expiry", ADMIN_CHECK_PASS, NULL, "valid for %d days more",
                          days);
}

static bool check_certs_covers(const struct admin_api *api, X509 *certificate, const char *host)
{
    const char *directory = api->node->tls.sni_dir;
    return X509_check_host(certificate, host, 0, 0, NULL) == 1 ||
           (directory[0] && tlssni_covers(directory, host));
}

/* With the setting upload.url, a proxy with its own certificate may serve the files. */
static void check_certs_upload(struct admin_check *c, X509 *certificate, const char *domain)
{
    const struct admin_api *api = admin_check_api(c);
    CLEANUP(strbuf_done) struct strbuf host = {0};
    struct cluster_settings settings;

    (void)cluster_settings_load(&settings, replica_view(api->replica));
    if (!api->node->listeners.web.is_enabled || settings.upload_url[0] ||
        settings.upload_max == 0 || settings.upload_day_max == 0)
        return;
    strbuf_printf(&host, "upload.%s", domain);
    if (check_certs_covers(api, certificate, host.data))
        admin_check_found(c, "certs.upload", ADMIN_CHECK_PASS, NULL, "a certificate covers %s",
                          host.data);
    else
        admin_check_found(c, "certs.upload", ADMIN_CHECK_WARN,
                          "add the name to the certificate's subjectAltName, or set upload.url",
                          "no certificate covers %s, so file uploads fail", host.data);
}

/* The default domain must be covered; a further one may be on its way. */
static void check_certs_domains(struct admin_check *c, X509 *certificate)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct admin_api *api = admin_check_api(c);
    const struct directory_domain_list domains =
        directory_domain_all(replica_view(api->replica), &arena);

    for (size_t i = 0; i < domains.count; i++) {
        const char *domain = domains.names[i];
        if (check_certs_covers(api, certificate, domain))
            admin_check_found(c, "certs.domain", ADMIN_CHECK_PASS, NULL,
                              "a certificate covers %s", domain);
        else
            admin_check_found(c, "certs.domain", i == 0 ? ADMIN_CHECK_FAIL : ADMIN_CHECK_WARN,
                              "add the domain to the certificate's subjectAltName, or put one "
                              "for it into tls.sni_dir",
                              "no certificate covers %s", domain);
    }
    if (domains.count)
        check_certs_upload(c, certificate, domains.names[0]);
}

void check_certs_run(struct admin_check *c)
{
    const struct node_config *node = admin_check_api(c)->node;
    CLEANUP(certificate_free) X509 *certificate = certificate_read(node->tls.cert);
    CLEANUP(key_free) EVP_PKEY *key = key_read(node->tls.key);
    if (!certificate || !key) {
        admin_check_found(c, "certs.files", ADMIN_CHECK_FAIL,
                          "see tls.cert and tls.key in node.yaml", "%s cannot be read as PEM",
                          certificate ? node->tls.key : node->tls.cert);
        return;
    }
    if (X509_check_private_key(certificate, key) == 1)
        admin_check_found(c, "certs.key", ADMIN_CHECK_PASS, NULL,
                          "the key belongs to the certificate");
    else
        admin_check_found(c, "certs.key", ADMIN_CHECK_FAIL,
                          "see tls.cert and tls.key in node.yaml",
                          "the key is another certificate's");
    check_expiry(c, certificate);
    if (node->kind == NODE_CONFIG_CENTRAL)
        check_certs_domains(c, certificate);
}
