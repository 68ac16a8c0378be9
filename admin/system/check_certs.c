/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/check_certs.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "admin/system/expiry_list.h"
#include "base/net/tls_pem.h"
#include "base/net/tls_sni.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/config/public_url.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/edge/edge_policy.h"
#include "proto/http/url_place.h"
#include "replication/read/read_room.h"
#include "replication/replica.h"

static void certs_free_context(SSL_CTX **context)
{
    SSL_CTX_free(*context);
}

/* Whether it has a policy of the CA/Browser Forum. Such a CA never signs with its root. */
static bool check_certs_is_public(const X509 *leaf)
{
    CERTIFICATEPOLICIES *policies =
        X509_get_ext_d2i(leaf, NID_certificate_policies, NULL, NULL);
    bool is_public = false;
    for (int i = 0; i < sk_POLICYINFO_num(policies); i++) {
        char oid[64] = "";
        (void)OBJ_obj2txt(oid, sizeof(oid), sk_POLICYINFO_value(policies, i)->policyid, 1);
        is_public |= span_has_prefix(span_text(oid), SPAN("2.23.140.1."));
    }
    CERTIFICATEPOLICIES_free(policies);
    return is_public;
}

/* Adds those certificates of the system's CA bundle that contain the name of the leaf's issuer.
 * Decoding all of them takes a tenth of a second or more, and this check runs each minute. */
static void check_certs_load_bundle(X509_STORE *store, const X509 *leaf)
{
    const char *path = getenv(X509_get_default_cert_file_env());
    BIO *bundle = BIO_new_file(path ? path : X509_get_default_cert_file(), "r");
    const unsigned char *name = NULL;
    unsigned char *der = NULL;
    size_t name_size = 0;
    long size = 0;

    while (bundle && X509_NAME_get0_der(X509_get_issuer_name(leaf), &name, &name_size) == 1 &&
           PEM_bytes_read_bio(&der, &size, NULL, PEM_STRING_X509_TRUSTED, bundle, NULL,
                              (void *)"") == 1) {
        const unsigned char *at = der;
        X509 *candidate =
            memmem(der, (size_t)size, name, name_size) ? d2i_X509_AUX(NULL, &at, size) : NULL;
        if (candidate)
            (void)X509_STORE_add_cert(store, candidate);
        X509_free(candidate);
        OPENSSL_free(der);
    }
    BIO_free(bundle);
}

/* Warns of a missing intermediate if only the leaf is served. An issuer that this machine does
 * not know is taken for a private root, which clients have as a trust anchor. */
static void check_certs_chain(struct check_report *c, SSL_CTX *context, X509 *leaf)
{
    const struct node_config *node = c->services->node;
    STACK_OF(X509) *chain = NULL;
    if ((SSL_CTX_get0_chain_certs(context, &chain) == 1 && sk_X509_num(chain) > 0) ||
        X509_self_signed(leaf, 0) == 1)
        return;
    check_certs_load_bundle(SSL_CTX_get_cert_store(context), leaf);
    (void)SSL_CTX_set_default_verify_dir(context);
    if (node->tls.admin_ca[0])
        (void)SSL_CTX_load_verify_file(context, node->tls.admin_ca);
    if (node->tls.client_ca[0])
        (void)SSL_CTX_load_verify_file(context, node->tls.client_ca);
    X509_STORE_CTX *store = X509_STORE_CTX_new();
    X509 *issuer = NULL;
    if (store && X509_STORE_CTX_init(store, SSL_CTX_get_cert_store(context), leaf, NULL) == 1)
        (void)X509_STORE_CTX_get1_issuer(&issuer, store, leaf);
    if (issuer ? X509_self_signed(issuer, 0) != 1 : check_certs_is_public(leaf))
        check_report_add(
            c, "certs.chain", CHECK_REPORT_WARN, "append the issuer's certificate to tls.cert",
            "tls.cert has only the node's own certificate; an intermediate may be missing");
    else if (!issuer)
        check_report_add(c, "certs.chain", CHECK_REPORT_PASS, NULL,
                         "tls.cert has no chain, so clients must trust its issuer directly");
    X509_free(issuer);
    X509_STORE_CTX_free(store);
    ERR_clear_error();
}

/* The certificates that this node serves: tls.cert first, then those of tls.sni_dir. */
struct certs_served {
    X509 *leaves[1 + TLS_SNI_CERTIFICATES_MAX];
    size_t count;
};

static void certs_add_served(const char *file, X509 *leaf, void *arg)
{
    struct certs_served *served = arg;
    (void)file;
    if (X509_up_ref(leaf) == 1)
        served->leaves[served->count++] = leaf;
}

static void certs_free_served(struct certs_served *served)
{
    for (size_t i = 0; i < served->count; i++)
        X509_free(served->leaves[i]);
}

/* A client that connects to an IP address sends no SNI, and gets tls.cert. */
static bool check_certs_covers(const struct certs_served *served, const char *host)
{
    for (size_t i = 0; i < served->count; i++)
        if (X509_check_host(served->leaves[i], host, 0, 0, NULL) == 1)
            return true;
    return X509_check_ip_asc(served->leaves[0], host, 0) == 1;
}

static void check_certs_host(struct check_report *c, const struct certs_served *served,
                             const char *host, const char *use)
{
    if (check_certs_covers(served, host))
        check_report_add(c, "certs.host", CHECK_REPORT_PASS, NULL, "a certificate covers %s",
                         host);
    else
        check_report_add(c, "certs.host", CHECK_REPORT_WARN,
                         "add it to the certificate's subjectAltName, or put a host name that "
                         "the certificate covers first in the node file's addresses",
                         "no certificate covers %s, which clients are given %s", host, use);
}

/* The names of this node that clients are given. domain is NULL without a cluster. */
static void check_certs_hosts(struct check_report *c, const struct certs_served *served,
                              const char *domain)
{
    const struct node_config *node = c->services->node;
    const struct node_config_listener *web[] = {&node->listeners.services,
                                                &node->listeners.profiles};
    const char *address = node_config_client_address(node), *previous = address;
    CLEANUP(strbuf_done) struct strbuf host = {0};

    if (!address[0])
        return;
    check_certs_host(c, served, address, "in URLs and as their server");
    for (size_t i = 0; i < COUNT_OF(web); i++) {
        const char *name = node_config_url_host(node, web[i], NULL);
        if (!web[i]->is_enabled || !name || !strcmp(name, address) || !strcmp(name, previous))
            continue;
        check_certs_host(c, served, name, "in the URLs of UDS");
        previous = name;
    }
    if (!domain || node->kind != NODE_CONFIG_CENTRAL)
        return;
    redirect_host(node->name, address, domain, &host);
    if (strcmp(host.data, address) != 0)
        check_certs_host(c, served, host.data, "for WebSocket and BOSH, and in SRV records");
}

/* A proxy that sets a forwarding header ends TLS. The family "endpoints" looks at its
 * certificate. */
static void check_certs_public_url(struct check_report *c, const struct certs_served *served)
{
    const struct statedb_view *view = replica_view(c->services->replica);
    const Admin__RemoteAccess *edge = edge_policy_read(view, &c->arena);
    const char *url = public_url_read(view, &c->arena);
    struct url_place place;

    if (!url_place_parse(span_text(url), 0, &place) ||
        ((edge->forwarded || edge->forwarded_for) && strcmp(edge->proxy_protocol, "all") != 0))
        return;
    const bool is_covered = check_certs_covers(served, arena_text(&c->arena, place.host));
    check_report_add(
        c, "certs.public_url", is_covered ? CHECK_REPORT_PASS : CHECK_REPORT_WARN,
        is_covered ? NULL
                   : "add its host to the certificate's subjectAltName; if a load balancer "
                     "ends TLS: presencectl edge update --proxy-protocol xmpp --forwarded-for",
        "%s certificate covers the public URL %s", is_covered ? "a" : "no", url);
}

/* With upload.url or web.public_url, a proxy with its own certificate may serve the files. */
static void check_certs_upload(struct check_report *c, const struct certs_served *served,
                               const char *domain)
{
    const struct services_context *services = c->services;
    CLEANUP(strbuf_done) struct strbuf host = {0};
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(services->replica));
    if (!services->node->listeners.web.is_enabled || settings.upload_url[0] ||
        settings.public_url[0] || settings.has_node_links || settings.upload_max == 0 ||
        settings.upload_day_max == 0)
        return;
    strbuf_printf(&host, "upload.%s", domain);
    if (check_certs_covers(served, host.data))
        check_report_add(c, "certs.upload", CHECK_REPORT_PASS, NULL, "a certificate covers %s",
                         host.data);
    else
        check_report_add(c, "certs.upload", CHECK_REPORT_WARN,
                         "add the name to the certificate's subjectAltName, or set upload.url",
                         "no certificate covers %s, so file uploads fail", host.data);
}

static void check_certs_rooms(struct check_report *c, const struct certs_served *served,
                              const char *domain)
{
    const struct services_context *services = c->services;
    CLEANUP(strbuf_done) struct strbuf host = {0};
    struct cluster_settings settings;

    cluster_settings_get(&settings, replica_view(services->replica));
    strbuf_printf(&host, READ_ROOM_SERVICE "%s", domain);
    if (settings.federation.is_enabled && !check_certs_covers(served, host.data))
        check_report_add(c, "certs.rooms", CHECK_REPORT_WARN,
                         "add the name to the certificate's subjectAltName",
                         "no certificate covers %s, so most other servers cannot use its rooms",
                         host.data);
}

/* A missing certificate is a failure for the default domain, and a warning for the others,
 * which may still be being set up. */
static void check_certs_domains(struct check_report *c, const struct certs_served *served,
                                struct directory_domain_list domains)
{
    for (size_t i = 0; i < domains.count; i++) {
        const char *domain = domains.names[i];
        if (check_certs_covers(served, domain))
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
    check_certs_upload(c, served, domains.names[0]);
    check_certs_rooms(c, served, domains.names[0]);
}

void check_certs_run(struct check_report *c)
{
    const struct node_config *node = c->services->node;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(certs_free_served) struct certs_served served = {.count = 0};
    CLEANUP(certs_free_context) SSL_CTX *context = SSL_CTX_new(TLS_server_method());
    if (!context)
        abort(); /* out of memory */
    if (tls_pem_load_files(node->tls.cert, node->tls.key, context, &why) < 0) {
        check_report_add(c, strstr(why.data, "does not match") ? "certs.key" : "certs.files",
                         CHECK_REPORT_FAIL, "see tls.cert and tls.key in node.yaml", "%s",
                         why.data);
        return;
    }
    X509 *certificate = SSL_CTX_get0_certificate(context);
    check_report_add(c, "certs.key", CHECK_REPORT_PASS, NULL,
                     "the key belongs to the certificate");
    check_certs_chain(c, context, certificate);
    if (X509_cmp_current_time(X509_get0_notBefore(certificate)) > 0)
        check_report_add(c, "certs.not_before", CHECK_REPORT_FAIL,
                         "set the clock, or make a new certificate",
                         "the certificate is not valid yet");
    expiry_list_check_node(c);
    certs_add_served(node->tls.cert, certificate, &served);
    if (node->tls.sni_dir[0] &&
        tls_sni_walk(node->tls.sni_dir, certs_add_served, &served, &why) < 0)
        check_report_add(c, "certs.files", CHECK_REPORT_FAIL, "see tls.sni_dir in node.yaml",
                         "%s", why.data);
    if (node->role != NODE_CONFIG_FULL)
        return;
    const struct directory_domain_list domains =
        directory_domain_all(replica_view(c->services->replica), &c->arena);
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(c->services->replica));
    if (settings.names_nodes || !settings.public_url[0])
        check_certs_hosts(c, &served, domains.count ? domains.names[0] : NULL);
    check_certs_public_url(c, &served);
    if (node->kind == NODE_CONFIG_CENTRAL)
        check_certs_domains(c, &served, domains);
}
