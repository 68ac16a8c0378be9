/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/system/expiry_list.h"

#include <math.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <time.h>

#include "base/net/tls_pem.h"
#include "base/net/tls_sni.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/pki/node_cert.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/sso/sso_site.h"
#include "presenced/admin/v1/access.pb-c.h"
#include "proto/auth/sso/saml_metadata.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/object/kinds_sso.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read_node.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

#define EXPIRY_VALID    ADMIN__EXPIRY__STATE__VALID
#define EXPIRY_EXPIRING ADMIN__EXPIRY__STATE__EXPIRING
#define EXPIRY_EXPIRED  ADMIN__EXPIRY__STATE__EXPIRED

enum {
    EXPIRY_DAY_S = 86400,
    EXPIRY_WARN_S = 14 * EXPIRY_DAY_S,
    EXPIRY_TEMPORARY_S = 7 * EXPIRY_DAY_S, /* a credential issued for less is meant to end */
    EXPIRY_US = 1000000,
};

enum expiry_kind {
    EXPIRY_SERVER,
    EXPIRY_SNI,
    EXPIRY_CLIENT_CA,
    EXPIRY_ADMIN_CA,
    EXPIRY_LINK,
    EXPIRY_CLUSTER_CA, /* the first of those that the cluster stores */
    EXPIRY_PEERING,
    EXPIRY_TRUSTED_CA,
    EXPIRY_SAML_PROVIDER,
    EXPIRY_SAML_SERVICE,
    EXPIRY_API_TOKEN,
    EXPIRY_ADMIN_CERTIFICATE,
    EXPIRY_KINDS
};

#define EXPIRY_REPLACE "replace the file; it is loaded without a restart"

static const struct {
    const char *name, *title, *renewal;
} expiry_kinds[EXPIRY_KINDS] = {
    [EXPIRY_SERVER] = {"server", "the certificate", EXPIRY_REPLACE},
    [EXPIRY_SNI] = {"sni", "the certificate", EXPIRY_REPLACE},
    [EXPIRY_CLIENT_CA] = {"client_ca", "the users' CA", EXPIRY_REPLACE},
    [EXPIRY_ADMIN_CA] = {"admin_ca", "the administrators' CA", EXPIRY_REPLACE},
    [EXPIRY_LINK] = {"link", "the link certificate of",
                     "the node renews it while the cluster has a leader; see its log"},
    [EXPIRY_CLUSTER_CA] = {"cluster_ca", "the CA of", "presencectl ca replace"},
    [EXPIRY_PEERING] = {"peering", "the peering CA of",
                        "presencectl ca replace peering, in that cluster"},
    [EXPIRY_TRUSTED_CA] = {"trusted_ca", "the CA certificate of",
                           "update that object with --ca-certificate FILE"},
    [EXPIRY_SAML_PROVIDER] = {"saml_provider", "the signing certificate of",
                              "presencectl idp update NAME --metadata-file FILE"},
    [EXPIRY_SAML_SERVICE] = {"saml_service", "the SAML certificate of",
                             "make the identity provider trust the key regardless of the date"},
    [EXPIRY_API_TOKEN] = {"api_token", "the API token of",
                          "presencectl apitoken add, then apitoken remove ID"},
    [EXPIRY_ADMIN_CERTIFICATE] = {"admin_certificate", "the administrator certificate of",
                                  "presencectl admincert add, then admincert remove ID"},
};

/* ---- Items ------------------------------------------------------------------------------ */

static int64_t expiry_now_s(void)
{
    return (int64_t)(wallclock_us() / EXPIRY_US);
}

Admin__Expiry__State expiry_list_state(int64_t from_s, int64_t until_s, int64_t now_s)
{
    const int64_t quarter_s = (until_s - from_s) / 4;
    if (now_s >= until_s)
        return EXPIRY_EXPIRED;
    return until_s - now_s < MIN(quarter_s, EXPIRY_WARN_S) ? EXPIRY_EXPIRING : EXPIRY_VALID;
}

void expiry_list_append(struct expiry_list *list, Admin__Expiry *item)
{
    if (list->count == list->capacity) {
        list->capacity = list->capacity * 2 + 16;
        void *larger = arena_zeroed(list->arena, list->capacity * sizeof(void *));
        if (list->count > 0)
            memcpy(larger, list->items, list->count * sizeof(void *));
        list->items = larger;
    }
    list->items[list->count++] = item;
}

static Admin__Expiry *expiry_add(struct expiry_list *list, enum expiry_kind kind,
                                 const char *name, int64_t from_s, int64_t until_s)
{
    Admin__Expiry *item = RPC_MESSAGE_NEW(list->arena, admin__expiry);
    item->kind = UNCONST(expiry_kinds[kind].name);
    item->name = arena_text(list->arena, span_text(name));
    utf8_repair(item->name);
    item->expires_us = until_s > 0 ? (uint64_t)until_s * EXPIRY_US : 0;
    item->state = expiry_list_state(from_s, until_s, expiry_now_s());
    item->renewal = UNCONST(expiry_kinds[kind].renewal);
    expiry_list_append(list, item);
    return item;
}

static int64_t expiry_seconds(const ASN1_TIME *time)
{
    struct tm utc = {0};
    return ASN1_TIME_to_tm(time, &utc) == 1 ? (int64_t)timegm(&utc) : 0;
}

static void expiry_add_certificate(struct expiry_list *list, enum expiry_kind kind,
                                   const char *name, const X509 *certificate)
{
    if (certificate)
        (void)expiry_add(list, kind, name, expiry_seconds(X509_get0_notBefore(certificate)),
                         expiry_seconds(X509_get0_notAfter(certificate)));
}

/* Of several, the one that lasts longest: a bundle keeps old CAs during a change. Frees pem. */
static void expiry_add_bundle(struct expiry_list *list, enum expiry_kind kind, const char *name,
                              BIO *pem)
{
    X509 *last = NULL, *next = NULL;
    while (pem && (next = PEM_read_bio_X509(pem, NULL, NULL, NULL))) {
        const bool is_later =
            !last || ASN1_TIME_compare(X509_get0_notAfter(next), X509_get0_notAfter(last)) > 0;
        X509_free(is_later ? last : next);
        last = is_later ? next : last;
    }
    expiry_add_certificate(list, kind, name, last);
    X509_free(last);
    BIO_free(pem);
    ERR_clear_error();
}

static void expiry_add_pem(struct expiry_list *list, enum expiry_kind kind, const char *name,
                           const char *pem)
{
    if (pem && pem[0])
        expiry_add_bundle(list, kind, name, BIO_new_mem_buf(pem, -1));
}

/* ---- This node's files ------------------------------------------------------------------ */

static void expiry_add_sni(const char *file, X509 *certificate, void *list)
{
    expiry_add_certificate(list, EXPIRY_SNI, file, certificate);
}

void expiry_list_add_node(struct expiry_list *list, const struct services_context *services)
{
    const struct node_config *node = services->node;
    const size_t first = list->count;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    CLEANUP(node_cert_done) struct node_cert link = {0};
    SSL_CTX *context = SSL_CTX_new(TLS_server_method());

    if (context && tls_pem_load_files(node->tls.cert, node->tls.key, context, &why) == 0)
        expiry_add_certificate(list, EXPIRY_SERVER, node->tls.cert,
                               SSL_CTX_get0_certificate(context));
    SSL_CTX_free(context);
    if (node->tls.sni_dir[0])
        (void)tls_sni_walk(node->tls.sni_dir, expiry_add_sni, list, &why);
    if (node->tls.client_ca[0])
        expiry_add_bundle(list, EXPIRY_CLIENT_CA, node->tls.client_ca,
                          BIO_new_file(node->tls.client_ca, "r"));
    if (node->tls.admin_ca[0])
        expiry_add_bundle(list, EXPIRY_ADMIN_CA, node->tls.admin_ca,
                          BIO_new_file(node->tls.admin_ca, "r"));
    if (node_cert_load(node->data_dir, &link, &why) == 1) {
        BIO *pem = BIO_new_mem_buf(link.certificate.data, (int)link.certificate.size);
        X509 *leaf = pem ? PEM_read_bio_X509(pem, NULL, NULL, NULL) : NULL;
        expiry_add_certificate(list, EXPIRY_LINK, node->name, leaf);
        X509_free(leaf);
        BIO_free(pem);
    }
    for (size_t i = first; i < list->count; i++)
        list->items[i]->node = UNCONST(node->name);
}

/* ---- What the cluster stores ------------------------------------------------------------ */

static void expiry_add_credential(struct expiry_list *list, const struct object_kind *kind,
                                  const Admin__AdminCredential *c)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    const int64_t from_s = (int64_t)(c->created_us / EXPIRY_US),
                  until_s = (int64_t)(c->expires_us / EXPIRY_US);

    if (!c->role[0] || until_s <= expiry_now_s()) /* a revocation, or about to be purged */
        return;
    strbuf_printf(&name, "%s (%s)", c->holder, c->name);
    Admin__Expiry *item = expiry_add(
        list, kind == &kinds_access_token ? EXPIRY_API_TOKEN : EXPIRY_ADMIN_CERTIFICATE,
        name.data, from_s, until_s);
    if (until_s - from_s < EXPIRY_TEMPORARY_S)
        item->state = EXPIRY_VALID;
}

static void expiry_add_trusted(struct expiry_list *list, const struct object_kind *kind,
                               const void *object)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    strbuf_printf(&name, "%s%s%s", kind->noun, kind->list ? " " : "",
                  kind->list ? *object_value_name(object) : "");
    expiry_add_pem(list, EXPIRY_TRUSTED_CA, name.data,
                   *(char **)object_value_at(object, "ca_certificate"));
}

static void expiry_add_authorities(struct expiry_list *list, const struct statedb_view *view)
{
    CLEANUP(arena_wipe) struct arena arena = {0}; /* holds the peering CA's key */
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    const Store__PeeringRow *identity = read_peer_identity(view, &arena);
    const struct read_peer_list peers = read_peer_all(view, &arena);

    if (read_node_authority(view, &authority) == 1)
        expiry_add_pem(list, EXPIRY_CLUSTER_CA, "this cluster", authority->certificate);
    if (identity)
        expiry_add_pem(list, EXPIRY_PEERING, "this cluster", identity->certificate);
    for (size_t i = 0; i < peers.count; i++)
        if (peers.rows[i]->cluster)
            expiry_add_pem(list, EXPIRY_PEERING, peers.rows[i]->name,
                           peers.rows[i]->cluster->authority);
}

static void expiry_add_saml(struct expiry_list *list, const struct statedb_view *view)
{
    OBJECT_EACH (kinds_sso_provider, provider, view, NULL) {
        CLEANUP(arena_done) struct arena arena = {0};
        struct saml_metadata metadata;
        if (sso_site_is_saml(provider) &&
            !saml_metadata_parse(span_text(provider->metadata), &arena, &metadata))
            (void)expiry_add(list, EXPIRY_SAML_PROVIDER, provider->name, 0, metadata.expires_s);
    }
    OBJECT_EACH (kinds_sso_key, key, view, NULL) {
        CLEANUP(strbuf_done) struct strbuf der = {0};
        if (base64_decode(&der, span_text(key->certificate)) < 0)
            continue;
        const unsigned char *bytes = (const unsigned char *)strbuf_span(&der).ptr;
        X509 *certificate = d2i_X509(NULL, &bytes, (long)der.size);
        expiry_add_certificate(list, EXPIRY_SAML_SERVICE, "this cluster", certificate);
        X509_free(certificate);
    }
}

void expiry_list_add_cluster(struct expiry_list *list, const struct services_context *services)
{
    const struct statedb_view *view = replica_view(services->replica);
    const struct object_kind *kind = NULL;

    expiry_add_authorities(list, view);
    expiry_add_saml(list, view);
    for (size_t n = 0; (kind = object_kind_at(n)); n++) {
        const bool is_credential =
            kind == &kinds_access_token || kind == &kinds_access_certificate;
        if (!is_credential && !(kind->noun && object_kind_field(kind, SPAN("ca_certificate"))))
            continue;
        OBJECT_LOOP (void, object, object_store_open(view, kind, SPAN(""), SPAN(""), NULL)) {
            if (is_credential)
                expiry_add_credential(list, kind, object);
            else
                expiry_add_trusted(list, kind, object);
        }
    }
}

/* ---- Checks and the metric -------------------------------------------------------------- */

static void expiry_set_metric(enum expiry_kind kind, double earliest_s)
{
    metric_set(metric_gauge("expiry_timestamp_seconds",
                            "When the first certificate or credential of a kind expires.",
                            "kind", expiry_kinds[kind].name),
               earliest_s);
}

void expiry_list_open_metrics(void)
{
    for (enum expiry_kind kind = 0; kind < EXPIRY_KINDS; kind++)
        expiry_set_metric(kind, INFINITY);
}

/* Returns whether it needs attention. */
static bool expiry_report(struct check_report *c, const char *id, enum expiry_kind kind,
                          const Admin__Expiry *item)
{
    const long long left_s = (int64_t)(item->expires_us / EXPIRY_US) - expiry_now_s();
    const char *title = expiry_kinds[kind].title;

    /* sso.certificate reports the provider that is in use. */
    if (item->state == EXPIRY_VALID || kind == EXPIRY_SAML_PROVIDER)
        return false;
    if (left_s < EXPIRY_DAY_S)
        check_report_add(c, id, CHECK_REPORT_FAIL, item->renewal, "%s %s %s", title, item->name,
                         item->state == EXPIRY_EXPIRED ? "has expired"
                                                       : "expires within a day");
    else
        check_report_add(c, id, CHECK_REPORT_WARN, item->renewal, "%s %s expires in %lld days",
                         title, item->name, left_s / EXPIRY_DAY_S);
    return true;
}

static void expiry_check(struct check_report *c, const char *id, const struct expiry_list *list,
                         enum expiry_kind first, enum expiry_kind end)
{
    bool has_findings = false;

    for (enum expiry_kind kind = first; kind < end; kind++) {
        double earliest_s = INFINITY;
        for (size_t i = 0; i < list->count; i++) {
            const Admin__Expiry *item = list->items[i];
            const double until_s = (double)item->expires_us / (double)EXPIRY_US;
            if (strcmp(item->kind, expiry_kinds[kind].name) != 0)
                continue;
            earliest_s = MIN(until_s, earliest_s);
            has_findings |= expiry_report(c, id, kind, item);
        }
        expiry_set_metric(kind, earliest_s);
    }
    if (!has_findings)
        check_report_add(c, id, CHECK_REPORT_PASS, NULL, "nothing is due for renewal");
}

void expiry_list_check_node(struct check_report *c)
{
    struct expiry_list list = {.arena = &c->arena};
    expiry_list_add_node(&list, c->services);
    expiry_check(c, "certs.expiry", &list, EXPIRY_SERVER, EXPIRY_CLUSTER_CA);
}

void expiry_list_check_cluster(struct check_report *c)
{
    struct expiry_list list = {.arena = &c->arena};
    if (c->services->node->role != NODE_CONFIG_FULL)
        return;
    expiry_list_add_cluster(&list, c->services);
    expiry_check(c, "credentials.expiry", &list, EXPIRY_CLUSTER_CA, EXPIRY_KINDS);
}
