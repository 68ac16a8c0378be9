/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/telephony/phone/phone_admission.h"

#include <strings.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/telephony/phone/phone_certificate.h"
#include "cluster/services/telephony/phone/phone_host.h"
#include "replication/replica.h"

enum {
    ADMISSION_VERDICTS_MAX = 4096,
    ADMISSION_VERDICT_MS = 60000, /* certificates expire without a change of any object */
};

/* Verdicts are cached by this key. */
struct admission_key {
    uint8_t address[CIDR_ADDRESS_SIZE];
    uint8_t is_tls;
    uint8_t fingerprint[32]; /* SHA-256 of the certificate; zero without one */
};

struct phone_admission {
    struct replica *replica;
    uint64_t index, version, loaded_ms;
    struct arena arena; /* the objects and the verdicts */
    struct hashmap verdicts;
    Admin__PresenceGateway **gateways;
    Admin__TlsPeerSubject **subjects;
    const Admin__TelephonyCluster **clusters; /* that each subject follows, or NULL */
    Admin__SipTrunk **trunks;
    size_t gateway_count, subject_count, trunk_count;
    /* Arrays of struct cidr: of all ACLs, of each gateway and of each trunk. */
    struct span acl_networks, *gateway_networks, *trunk_networks;
};

struct phone_admission *phone_admission_new(struct replica *replica)
{
    struct phone_admission *admission = mem_zeroed(1, sizeof(*admission));
    admission->replica = replica;
    return admission;
}

static void admission_unload(struct phone_admission *a)
{
    hashmap_done(&a->verdicts);
    arena_done(&a->arena);
    *a = (struct phone_admission){.replica = a->replica};
}

void phone_admission_free(struct phone_admission *admission)
{
    if (admission)
        admission_unload(admission);
    free(admission);
}

/* ---- The objects ------------------------------------------------------------------------ */

static struct span admission_keep_networks(struct phone_admission *a, struct strbuf *networks)
{
    const struct span bytes = strbuf_span(networks);
    const void *copy = memcpy(arena_zeroed(&a->arena, bytes.size), bytes.ptr, bytes.size);
    strbuf_clear(networks);
    return span_of(copy, bytes.size);
}

static void admission_load(struct phone_admission *a, const struct statedb_view *view)
{
    CLEANUP(strbuf_done) struct strbuf networks = {0};
    Admin__IncomingAcl **acls = NULL;
    struct arena *arena = &a->arena;
    size_t acl_count = 0;
    uint16_t port = 0;

    (void)OBJECT_ALL(view, kinds_phone_acl, arena, &acls, &acl_count);
    (void)OBJECT_ALL(view, kinds_phone_gateway, arena, &a->gateways, &a->gateway_count);
    (void)OBJECT_ALL(view, kinds_phone_subject, arena, &a->subjects, &a->subject_count);
    (void)OBJECT_ALL(view, kinds_phone_trunk, arena, &a->trunks, &a->trunk_count);
    a->clusters = arena_zeroed(arena, a->subject_count * sizeof(void *));
    for (size_t i = 0; i < a->subject_count; i++) {
        a->clusters[i] = phone_host_cluster(view, a->subjects[i], arena);
        if (a->clusters[i])
            a->subjects[i]->ca_certificate = a->clusters[i]->ca_certificate;
    }
    for (size_t i = 0; i < acl_count; i++)
        phone_host_networks(view, acls[i]->address, &networks);
    a->acl_networks = admission_keep_networks(a, &networks);
    a->gateway_networks = arena_zeroed(arena, a->gateway_count * sizeof(struct span));
    for (size_t i = 0; i < a->gateway_count; i++) {
        phone_host_networks(view, a->gateways[i]->address, &networks);
        for (size_t k = 0; k < a->gateways[i]->n_other_addresses; k++)
            phone_host_networks(view, a->gateways[i]->other_addresses[k], &networks);
        a->gateway_networks[i] = admission_keep_networks(a, &networks);
    }
    a->trunk_networks = arena_zeroed(arena, a->trunk_count * sizeof(struct span));
    for (size_t i = 0; i < a->trunk_count; i++) {
        for (size_t k = 0; k < a->trunks[i]->n_destinations; k++)
            phone_host_networks(
                view, phone_host_split(a->trunks[i]->destinations[k], arena, &port), &networks);
        a->trunk_networks[i] = admission_keep_networks(a, &networks);
    }
}

static void admission_refresh(struct phone_admission *a)
{
    static const struct object_kind *const kinds[] = {
        &kinds_phone_acl,        &kinds_phone_gateway, &kinds_phone_subject,
        &kinds_phone_context,    &kinds_phone_trunk,   &kinds_phone_resolved_host,
        &kinds_telephony_cluster};
    const struct statedb_view *view = replica_view(a->replica);
    const uint64_t index = replica_applied(a->replica), now_ms = monoclock_ms();
    const bool is_spent = now_ms - a->loaded_ms > ADMISSION_VERDICT_MS ||
                          hashmap_count(&a->verdicts) >= ADMISSION_VERDICTS_MAX;
    uint64_t version = 0;

    if (index == a->index && !is_spent)
        return;
    for (size_t i = 0; i < COUNT_OF(kinds); i++)
        version += object_store_cache_version(view, kinds[i]);
    if (version != a->version || is_spent) {
        admission_unload(a);
        admission_load(a, view);
        a->loaded_ms = now_ms;
    }
    a->index = index;
    a->version = version;
}

/* ---- The decision ----------------------------------------------------------------------- */

/* The length of the longest prefix that matches the address, or -1. */
static int admission_match(struct span networks, const uint8_t address[CIDR_ADDRESS_SIZE])
{
    const struct cidr *all = (const void *)networks.ptr;
    int bits = -1;

    for (size_t i = 0; i < networks.size / sizeof(*all); i++)
        if ((int)all[i].bits > bits && cidr_has(&all[i], address))
            bits = (int)all[i].bits;
    return bits;
}

/* Verifies the source's certificate against the CA. Returns NULL or the reason for failure. */
static const char *admission_verify(const char *ca, const struct phone_admission_source *source)
{
    X509_STORE *store = phone_certificate_store(ca);
    const char *reason =
        store ? phone_certificate_verify(store, source->certificate, source->chain)
              : "the CA certificate cannot be read";
    X509_STORE_free(store);
    return reason;
}

static bool admission_context_selects(struct phone_admission *a, const char *name,
                                      const char *subject)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Admin__TlsContext *context = NULL;

    if (OBJECT_READ(replica_view(a->replica), kinds_phone_context,
                    span_text(name[0] ? name : KINDS_PHONE_DEFAULT_CONTEXT), &arena,
                    &context) != 1)
        return false;
    for (size_t i = 0; i < context->n_peer_subjects; i++)
        if (strcasecmp(context->peer_subjects[i], subject) == 0)
            return true;
    return false;
}

/* Whether the source has the address and the name of a node of the cluster, which may be NULL.
 */
static bool admission_is_node(const struct phone_admission *a,
                              const Admin__TelephonyCluster *cluster,
                              const struct phone_admission_source *source)
{
    CLEANUP(strbuf_done) struct strbuf networks = {0};
    uint8_t address[CIDR_ADDRESS_SIZE];

    for (size_t i = 0; cluster && i < cluster->n_servers; i++)
        if (phone_certificate_names(source->certificate, cluster->servers[i]))
            phone_host_networks(replica_view(a->replica), cluster->servers[i], &networks);
    cidr_address(source->address, address);
    return admission_match(strbuf_span(&networks), address) >= 0;
}

/* NULL when a context admits the certificate. Without *gateway, the subject may identify one.
 */
static const char *admission_check_subject(struct phone_admission *a,
                                           const struct phone_admission_source *source,
                                           const Admin__PresenceGateway **gateway)
{
    const char *reason = "its certificate names no TLS peer subject";

    if (!source->certificate)
        return "it sent no client certificate";
    for (size_t i = 0; i < a->subject_count; i++) {
        const Admin__TlsPeerSubject *subject = a->subjects[i];
        const Admin__PresenceGateway *named = *gateway;
        if (!phone_certificate_names(source->certificate, subject->name) &&
            !admission_is_node(a, a->clusters[i], source))
            continue;
        for (size_t k = 0; !named && k < a->gateway_count; k++)
            /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): the array has no NULL */
            if (strcasecmp(a->gateways[k]->address, subject->name) == 0)
                named = a->gateways[k];
        reason = admission_context_selects(a, named ? named->tls_context : "", subject->name)
                     ? admission_verify(subject->ca_certificate, source)
                     : "the TLS context does not select its peer subject";
        if (!reason) {
            *gateway = named;
            break;
        }
    }
    return reason;
}

static bool admission_is_trunk(struct phone_admission *a, size_t n,
                               const struct phone_admission_source *source,
                               const uint8_t address[CIDR_ADDRESS_SIZE])
{
    const Admin__SipTrunk *trunk = a->trunks[n];
    bool is_named = false;
    uint16_t port = 0;

    if (admission_match(a->trunk_networks[n], address) < 0)
        return false;
    if (strcmp(trunk->transport, "tls") != 0)
        return true;
    for (size_t i = 0; source->certificate && i < trunk->n_destinations; i++)
        is_named |= phone_certificate_names(
            source->certificate, phone_host_split(trunk->destinations[i], &a->arena, &port));
    return is_named && !admission_verify(trunk->ca_certificate, source);
}

static struct phone_admission_verdict
admission_decide(struct phone_admission *a, const struct phone_admission_source *source,
                 const uint8_t address[CIDR_ADDRESS_SIZE])
{
    const Admin__PresenceGateway *gateway = NULL;
    const char *reason = NULL;
    int best = -1;

    for (size_t i = 0; i < a->trunk_count; i++)
        if (admission_is_trunk(a, i, source, address))
            return (struct phone_admission_verdict){.is_trusted = true,
                                                    .trunk = a->trunks[i]->name};
    for (size_t i = 0; i < a->gateway_count; i++) {
        const int bits = admission_match(a->gateway_networks[i], address);
        if (bits > best) {
            best = bits;
            gateway = a->gateways[i];
        }
    }
    if (admission_match(a->acl_networks, address) < 0)
        return (struct phone_admission_verdict){.reason = "no incoming ACL has its address",
                                                .is_known = gateway != NULL};
    if (source->is_tls)
        reason = admission_check_subject(a, source, &gateway);
    else if (gateway && strcmp(gateway->transport, "tls") == 0)
        reason = "its presence gateway requires TLS";
    if (reason)
        return (struct phone_admission_verdict){.reason = reason,
                                                .is_known = gateway || source->certificate};
    return (struct phone_admission_verdict){.is_trusted = true,
                                            .gateway = gateway ? gateway->name : NULL};
}

/* A further node of a telephony cluster is admitted as if it had the cluster's address. */
static struct phone_admission_verdict
admission_decide_tls(struct phone_admission *a, const struct phone_admission_source *source,
                     const uint8_t address[CIDR_ADDRESS_SIZE])
{
    struct phone_admission_verdict verdict = admission_decide(a, source, address);

    for (size_t i = 0; i < a->subject_count && !verdict.is_trusted; i++) {
        CLEANUP(strbuf_done) struct strbuf networks = {0};
        if (admission_is_node(a, a->clusters[i], source))
            phone_host_networks(replica_view(a->replica), a->subjects[i]->name, &networks);
        const struct cidr *first = (const void *)networks.data;
        if (networks.size > 0)
            verdict = admission_decide(a, source, first->bytes);
    }
    return verdict;
}

struct phone_admission_verdict
phone_admission_check(struct phone_admission *admission,
                      const struct phone_admission_source *source)
{
    struct admission_key key = {.is_tls = source->is_tls};
    unsigned size = 0;

    admission_refresh(admission);
    cidr_address(source->address, key.address);
    if (!source->certificate)
        return admission_decide(admission, source, key.address);
    if (X509_digest(source->certificate, EVP_sha256(), key.fingerprint, &size) != 1)
        return (struct phone_admission_verdict){.reason = "its certificate cannot be read"};
    struct phone_admission_verdict *verdict =
        hashmap_find(&admission->verdicts, span_of(&key, sizeof(key)));
    if (!verdict) {
        verdict = arena_zeroed(&admission->arena, sizeof(*verdict));
        *verdict = admission_decide_tls(admission, source, key.address);
        (void)hashmap_set(&admission->verdicts, span_of(&key, sizeof(key)), verdict);
    }
    return *verdict;
}

bool phone_admission_lists(struct phone_admission *admission,
                           const struct sockaddr_storage *address)
{
    uint8_t bytes[CIDR_ADDRESS_SIZE];

    admission_refresh(admission);
    cidr_address(address, bytes);
    for (size_t i = 0; i < admission->trunk_count; i++)
        if (admission_match(admission->trunk_networks[i], bytes) >= 0)
            return true;
    return admission_match(admission->acl_networks, bytes) >= 0;
}

uint64_t phone_admission_version(const struct phone_admission *admission)
{
    static const struct object_kind *const kinds[] = {&kinds_phone_acl, &kinds_phone_subject,
                                                      &kinds_phone_context, &kinds_phone_trunk};
    uint64_t version = 0;

    for (size_t i = 0; i < COUNT_OF(kinds); i++)
        version += object_store_version(replica_view(admission->replica), kinds[i]);
    return version;
}
