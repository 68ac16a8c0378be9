/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/cert_renewal.h"

#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "cluster/link/links.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/node_subject.h"
#include "cluster/pki/pem.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum {
    CERT_RENEWAL_RETRY_S = 60,  /* after failing to create or save a certificate */
    CERT_RENEWAL_SWAP_S = 3600, /* time for an offline node to return and learn of a new CA */
};

static int64_t cert_renewal_now_s(void)
{
    return (int64_t)(monoclock_wall_us() / 1000000);
}

/* ---- Credentials ------------------------------------------------------------------------ */

static int cert_renewal_check_owner(const struct cert_renewal *i, struct strbuf *why)
{
    CLEANUP(pem_release_certificate)
    X509 *certificate = pem_read_certificate(strbuf_span(&i->cert.certificate));
    struct node_subject name;
    if (certificate && node_subject_read(certificate, &name) == 0 &&
        name.node_id == i->self->node_id)
        return 0;
    strbuf_add_text(why, "the certificate is not this node's");
    return ERR_DENIED;
}

static int cert_renewal_use(struct cert_renewal *i, struct links *links, struct strbuf *why)
{
    const struct tls_pem pem = node_cert_pem(&i->cert);
    int rc = cert_renewal_check_owner(i, why);
    if (rc == 0)
        rc = cluster_ca_renewal(pem.cert, &i->from_s, &i->renewal_s);
    if (rc == 0)
        rc = links_set_credentials(links, &pem, why);
    i->has_cert = rc == 0;
    return rc;
}

int cert_renewal_open(struct cert_renewal *i, const struct join_client_self *self,
                      struct replica *replica, struct links *links, struct strbuf *why)
{
    CLEANUP(strbuf_done) struct strbuf trouble = {0};
    i->self = self;
    i->replica = replica;
    const int rc = node_cert_load(self->data_dir, &i->cert, why);
    if (rc != 1 || cert_renewal_use(i, links, &trouble) == 0)
        return rc < 0 ? rc : 0;
    /* This happens after a power loss between writing two of the files. */
    log_warn("cluster: the node certificate on disk is unusable, a new one is needed",
             LOG_STR("why", strbuf_span(&trouble).ptr));
    node_cert_done(&i->cert);
    return 0;
}

void cert_renewal_done(struct cert_renewal *i)
{
    node_cert_done(&i->cert);
}

bool cert_renewal_is_known(const struct cert_renewal *i)
{
    return i->has_cert;
}

int cert_renewal_take(struct cert_renewal *i, struct node_cert *cert, struct links *links,
                      struct strbuf *why)
{
    node_cert_done(&i->cert);
    i->cert = *cert;
    *cert = (struct node_cert){0};
    return cert_renewal_use(i, links, why);
}

static void cert_renewal_free_authority(struct cluster_ca **a)
{
    cluster_ca_free(*a);
}

static int64_t cert_renewal_age_s(const Store__AuthorityRow *row)
{
    return cert_renewal_now_s() - (int64_t)(row->created_us / 1000000);
}

/* Appends the trusted CAs: first the issuer of this node's certificate, then its replacement
 * or, for a limited time, its predecessor. */
static void cert_renewal_add_trusted(const Store__AuthorityRow *row, bool is_by_former,
                                     struct strbuf *out)
{
    if (is_by_former)
        strbuf_add_text(out, row->former);
    strbuf_add_text(out, row->certificate);
    if (!is_by_former && cert_renewal_age_s(row) < 2 * (int64_t)CERT_RENEWAL_SWAP_S)
        strbuf_add_text(out, row->former);
}

int cert_renewal_certify(const Store__AuthorityRow *row, const struct cluster_ca_node *node,
                         struct span request, struct node_cert *ret_cert, struct strbuf *why)
{
    CLEANUP(cert_renewal_free_authority) struct cluster_ca *authority = NULL;
    int rc = cluster_ca_open(span_text(row->certificate), span_text(row->key), &authority);
    if (rc < 0) {
        strbuf_add_text(why, "the cluster's CA cannot be read");
        return rc;
    }
    rc = cluster_ca_sign_node(authority, node, request, cert_renewal_now_s(),
                              &ret_cert->certificate, why);
    if (rc == 0)
        cert_renewal_add_trusted(row, false, &ret_cert->authority);
    return rc;
}

/* Saves and installs new credentials. rc < 0: creating them failed, so only log the error. */
static void cert_renewal_renew(struct cert_renewal *i, int rc, struct node_cert *fresh,
                               struct links *links, struct strbuf *why)
{
    if (rc == 0)
        rc = node_cert_save(i->self->data_dir, fresh, why);
    if (rc == 0)
        rc = cert_renewal_take(i, fresh, links, why);
    i->failed_s = rc < 0 ? cert_renewal_now_s() : 0;
    if (rc < 0)
        log_error("cluster: cannot obtain a node certificate",
                  LOG_STR("why", strbuf_span(why).ptr), LOG_RC(rc));
    else
        log_info("cluster: new node certificate installed");
}

/* Issues this node's own certificate. Any node with the store can, because it has the CA's
 * key. */
static void cert_renewal_sign(struct cert_renewal *i, const Store__AuthorityRow *row,
                              struct links *links)
{
    CLEANUP(node_cert_done) struct node_cert fresh = {0};
    CLEANUP(strbuf_done) struct strbuf request = {0}, why = {0};
    const struct cluster_ca_node node = {.id = i->self->node_id,
                                         .name = i->self->node_name,
                                         .addresses = i->self->addresses,
                                         .address_count = i->self->address_count};
    cluster_ca_request(&request, &fresh.key);
    const int rc = cert_renewal_certify(row, &node, strbuf_span(&request), &fresh, &why);
    cert_renewal_renew(i, rc, &fresh, links, &why);
}

/* Updates the list of trusted CAs, keeping the key and certificate. */
static void cert_renewal_trust(struct cert_renewal *i, const Store__AuthorityRow *row,
                               bool is_by_former, struct links *links)
{
    CLEANUP(node_cert_done) struct node_cert fresh = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    cert_renewal_add_trusted(row, is_by_former, &fresh.authority);
    if (span_equal(strbuf_span(&fresh.authority), strbuf_span(&i->cert.authority)))
        return;
    const bool is_fewer = fresh.authority.size < i->cert.authority.size;
    strbuf_add(&fresh.certificate, strbuf_span(&i->cert.certificate));
    strbuf_add(&fresh.key, strbuf_span(&i->cert.key));
    cert_renewal_renew(i, 0, &fresh, links, &why);
    if (is_fewer) /* a connection may have used a certificate forged with the old CA */
        links_cut_callers(links);
}

/* ---- Proposals --------------------------------------------------------------------------- */

static void cert_renewal_answered(struct proposal *p, void *owner)
{
    struct cert_renewal *i = CONTAINER_OF(p, struct cert_renewal, proposal);
    (void)owner;
    i->is_proposed = false; /* the next check sees the outcome */
    proposal_release(p);
}

static void cert_renewal_propose(struct cert_renewal *i, const Store__Command *command)
{
    i->proposal.home = i->self->loop;
    i->proposal.answered = cert_renewal_answered;
    proposal_fill(&i->proposal, command);
    i->is_proposed = replica_propose(i->replica, &i->proposal) == 0;
    if (!i->is_proposed)
        proposal_release(&i->proposal);
}

static void cert_renewal_make_authority(struct cert_renewal *i)
{
    CLEANUP(strbuf_done) struct strbuf certificate = {0};
    CLEANUP(strbuf_wipe) struct strbuf key = {0};
    uint8_t fingerprint[CLUSTER_CA_FINGERPRINT_SIZE];
    Store__ClusterRow *cluster = NULL;
    if (read_cluster(replica_view(i->replica), &cluster) != 1)
        return;
    cluster_ca_make(span_of(cluster->cluster_id.data, cluster->cluster_id.len),
                    cert_renewal_now_s(), &certificate, &key);
    store__cluster_row__free_unpacked(cluster, NULL);
    (void)cluster_ca_fingerprint(strbuf_span(&certificate), fingerprint);

    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    put.certificate = certificate.data;
    put.key = key.data;
    put.fingerprint = (ProtobufCBinaryData){.len = sizeof(fingerprint), .data = fingerprint};
    cert_renewal_propose(i, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
}

static bool cert_renewal_is_reported(const struct join_client_self *self,
                                     const Store__NodeRow *row)
{
    const struct cluster_clients *clients = &self->clients;
    if (strcmp(row->client_address, clients->address) != 0 ||
        row->xmpp_port != clients->xmpp_port || row->xmpps_port != clients->xmpps_port)
        return false;
    if (row->port != self->port || strcmp(row->version, self->version) != 0 ||
        row->n_addresses != self->address_count)
        return false;
    for (size_t i = 0; i < row->n_addresses; i++)
        if (strcmp(row->addresses[i], self->addresses[i]) != 0)
            return false;
    return true;
}

static void cert_renewal_report(struct cert_renewal *i, const Store__NodeRow *row)
{
    Store__NodeData data = STORE__NODE_DATA__INIT;
    Store__NodePut put = STORE__NODE_PUT__INIT;
    data.addresses = UNCONST(i->self->addresses);
    data.n_addresses = i->self->address_count;
    data.port = i->self->port;
    data.version = UNCONST(i->self->version);
    data.group = row->group;
    data.client_address = UNCONST(i->self->clients.address);
    data.xmpp_port = i->self->clients.xmpp_port;
    data.xmpps_port = i->self->clients.xmpps_port;
    put.node_id = i->self->node_id;
    put.node = &data;
    cert_renewal_propose(i, STORE_COMMAND(NODE_PUT, node_put, &put));
}

/* Also rejects a certificate that is not valid yet: it was issued with a wrong clock, and the
 * other nodes refuse it. */
static bool cert_renewal_is_good(const struct cert_renewal *i, int64_t now_s)
{
    return i->has_cert && now_s >= i->from_s && now_s < i->renewal_s;
}

static bool cert_renewal_is_resting(const struct cert_renewal *i, int64_t now_s)
{
    return i->failed_s && now_s >= i->failed_s && now_s < i->failed_s + CERT_RENEWAL_RETRY_S;
}

/* Whether that CA issued this node's certificate. The issuer is first in the trusted list. */
static bool cert_renewal_is_by(const struct cert_renewal *i, const char *authority)
{
    return strncmp(strbuf_span(&i->cert.authority).ptr, authority, strlen(authority)) == 0;
}

/* Renews the certificate or updates the trusted CAs. It switches to a new CA only once the
 * other nodes know it: a node that trusts only the old CA would refuse our links, and so could
 * never learn of the new one. */
static void cert_renewal_keep(struct cert_renewal *i, const Store__AuthorityRow *row,
                              uint64_t known_index, struct links *links)
{
    const bool is_by_former = row->former[0] && cert_renewal_is_by(i, row->former);
    const bool is_known =
        known_index >= row->index || cert_renewal_age_s(row) >= CERT_RENEWAL_SWAP_S;
    const bool is_ours = is_by_former ? !is_known : cert_renewal_is_by(i, row->certificate);
    if (cert_renewal_is_resting(i, cert_renewal_now_s()))
        return;
    if (cert_renewal_is_good(i, cert_renewal_now_s()) && is_ours)
        cert_renewal_trust(i, row, is_by_former, links);
    else
        cert_renewal_sign(i, row, links);
}

void cert_renewal_look(struct cert_renewal *i, const Store__NodeRow *row, uint64_t known_index,
                       bool is_leader, struct links *links)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    if (!row || row->is_removed)
        return;
    /* Do this even while a proposal is pending: our health report already shows the other nodes
     * that we have applied the new CA. */
    if (read_node_authority(replica_view(i->replica), &authority) == 1)
        cert_renewal_keep(i, authority, known_index, links);
    if (i->is_proposed)
        return;
    if (!authority && is_leader)
        cert_renewal_make_authority(i);
    else if (authority && !cert_renewal_is_reported(i->self, row))
        cert_renewal_report(i, row);
}
