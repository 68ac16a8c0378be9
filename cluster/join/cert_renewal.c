/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/join/cert_renewal.h"

#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/link/links.h"
#include "cluster/pki/cluster_ca.h"
#include "cluster/pki/node_subject.h"
#include "cluster/pki/pem.h"
#include "replication/apply/apply_authority.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/raft/level_past.h"
#include "replication/read/read.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

enum { CERT_RENEWAL_RETRY_S = 60 }; /* after failing to create or save a certificate */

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
    strbuf_wipe(&i->cert.key);
    strbuf_clear(&i->cert.certificate);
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

/* Appends the trusted CAs, beginning with the one that signs. */
static void cert_renewal_add_trusted(const Store__AuthorityRow *row, struct strbuf *out)
{
    strbuf_printf(out, "%s%s%s", row->certificate, row->former,
                  row->next ? row->next->certificate : "");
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
        cert_renewal_add_trusted(row, &ret_cert->authority);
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
 * key. A row that may be outdated takes no CA away from the trusted ones. */
static void cert_renewal_sign(struct cert_renewal *i, const Store__AuthorityRow *row,
                              bool is_current, struct links *links)
{
    CLEANUP(node_cert_done) struct node_cert fresh = {0};
    CLEANUP(strbuf_done) struct strbuf request = {0}, why = {0};
    const struct cluster_ca_node node = {.id = i->self->node_id,
                                         .name = i->self->node_name,
                                         .addresses = i->self->addresses,
                                         .address_count = i->self->address_count};
    cluster_ca_request(&request, &fresh.key);
    const int rc = cert_renewal_certify(row, &node, strbuf_span(&request), &fresh, &why);
    if (!is_current &&
        !span_equal(strbuf_span(&fresh.authority), strbuf_span(&i->cert.authority)))
        strbuf_add(&fresh.authority, strbuf_span(&i->cert.authority));
    cert_renewal_renew(i, rc, &fresh, links, &why);
}

/* Updates the list of trusted CAs, keeping the key and certificate. */
static void cert_renewal_trust(struct cert_renewal *i, const Store__AuthorityRow *row,
                               struct links *links)
{
    CLEANUP(node_cert_done) struct node_cert fresh = {0};
    CLEANUP(strbuf_done) struct strbuf why = {0};
    cert_renewal_add_trusted(row, &fresh.authority);
    if (span_equal(strbuf_span(&fresh.authority), strbuf_span(&i->cert.authority))) {
        i->failed_s = 0;
        return;
    }
    strbuf_add(&fresh.certificate, strbuf_span(&i->cert.certificate));
    strbuf_add(&fresh.key, strbuf_span(&i->cert.key));
    cert_renewal_renew(i, 0, &fresh, links, &why);
}

/* ---- Proposals --------------------------------------------------------------------------- */

static void cert_renewal_answered(int rc, const Store__Result *result, void *arg)
{
    struct cert_renewal *i = arg;
    (void)rc;
    (void)result;
    i->is_proposed = false; /* the next check sees the outcome */
}

static void cert_renewal_propose(struct cert_renewal *i, const Store__Command *command)
{
    i->is_proposed = true;
    commit_send(i->replica, i->self->loop, command, cert_renewal_answered, i);
}

bool cert_renewal_new_authority(const struct statedb_view *view, struct arena *arena,
                                Store__AuthorityPut *put)
{
    CLEANUP(strbuf_wipe) struct strbuf certificate = {0}, key = {0};
    READ_OWNED Store__ClusterRow *cluster = NULL;
    if (read_cluster(view, &cluster) != 1)
        return false;
    cluster_ca_make(span_of(cluster->cluster_id.data, cluster->cluster_id.len),
                    cert_renewal_now_s(), &certificate, &key);
    put->certificate = arena_text(arena, strbuf_span(&certificate));
    put->key = arena_text(arena, strbuf_span(&key));
    put->fingerprint.len = CLUSTER_CA_FINGERPRINT_SIZE;
    put->fingerprint.data = arena_zeroed(arena, CLUSTER_CA_FINGERPRINT_SIZE);
    return cluster_ca_fingerprint(strbuf_span(&certificate), put->fingerprint.data) == 0;
}

static void cert_renewal_make_authority(struct cert_renewal *i)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    if (cert_renewal_new_authority(replica_view(i->replica), &arena, &put))
        cert_renewal_propose(i, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
}

static void cert_renewal_take_step(struct cert_renewal *i, const Store__AuthorityRow *row)
{
    uint8_t secrets[2][APPLY_AUTHORITY_SECRET_SIZE];
    Store__AuthorityPut put = STORE__AUTHORITY_PUT__INIT;
    put.step = apply_authority_next_step(row);
    put.after = row->index;
    if (put.step == STORE__AUTHORITY_PUT__STEP__PREPARE)
        return;
    if (put.step == STORE__AUTHORITY_PUT__STEP__FINISH) {
        entropy_fill(secrets, sizeof(secrets));
        put.ticket_secret = (ProtobufCBinaryData){sizeof(secrets[0]), secrets[0]};
        put.dialback_secret = (ProtobufCBinaryData){sizeof(secrets[1]), secrets[1]};
    }
    cert_renewal_propose(i, STORE_COMMAND(AUTHORITY_PUT, authority_put, &put));
    explicit_bzero(secrets, sizeof(secrets));
}

/* What this node's row should hold. Its site and host name need command level 3, and so does an
 * address for clients that is longer than an IP address. */
static Store__NodeData cert_renewal_data(const struct cert_renewal *i,
                                         const Store__NodeRow *row)
{
    const struct join_client_self *self = i->self;
    const char *site = self->site ? self->site : "", *host = self->host ? self->host : "";
    Store__NodeData data = STORE__NODE_DATA__INIT;
    data.addresses = UNCONST(self->addresses);
    data.n_addresses = self->address_count;
    data.port = self->port;
    data.version = UNCONST(self->version);
    data.group = row->group;
    data.client_address = UNCONST(self->clients.address);
    data.xmpp_port = self->clients.xmpp_port;
    data.xmpps_port = self->clients.xmpps_port;
    if ((site[0] || host[0]) &&
        read_node_has_level(replica_view(i->replica), LEVEL_NODE_SITES)) {
        data.site = UNCONST(site);
        data.host = UNCONST(host);
    } else if (strlen(data.client_address) >= INET6_ADDRSTRLEN) {
        data.client_address = data.addresses[0];
    }
    return data;
}

static bool cert_renewal_is_reported(const Store__NodeData *data, const Store__NodeRow *row)
{
    if (strcmp(row->client_address, data->client_address) != 0 ||
        row->xmpp_port != data->xmpp_port || row->xmpps_port != data->xmpps_port ||
        strcmp(row->site, data->site) != 0 || strcmp(row->host, data->host) != 0)
        return false;
    if (row->port != data->port || strcmp(row->version, data->version) != 0 ||
        row->n_addresses != data->n_addresses)
        return false;
    for (size_t i = 0; i < row->n_addresses; i++)
        if (strcmp(row->addresses[i], data->addresses[i]) != 0)
            return false;
    return true;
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

static size_t cert_renewal_trusted_count(const struct cert_renewal *i)
{
    size_t count = 0;
    for (const char *at = strbuf_span(&i->cert.authority).ptr; (at = strstr(at, "-----BEGIN"));
         at++)
        count++;
    return count;
}

/* Renews the certificate or updates the trusted CAs. After a crash or a repair, the state may
 * be older than the credentials on disk. Following it then could lock this node out. */
static void cert_renewal_keep(struct cert_renewal *i, const Store__AuthorityRow *row,
                              struct links *links)
{
    const bool is_good = cert_renewal_is_good(i, cert_renewal_now_s());
    const size_t trusted_count = cert_renewal_trusted_count(i);
    struct replica_status status;
    replica_status(i->replica, &status);
    const bool is_current = status.is_ready && row->index >= i->authority_index;
    if (cert_renewal_is_resting(i, cert_renewal_now_s()) || (is_good && !is_current))
        return;
    if (is_good && cert_renewal_is_by(i, row->certificate))
        cert_renewal_trust(i, row, links);
    else
        cert_renewal_sign(i, row, is_current, links);
    if (i->failed_s || !is_current)
        return;
    i->authority_index = row->index;
    if (cert_renewal_trusted_count(i) < trusted_count)
        links_reconnect(
            links); /* a connection may have been authenticated by the previous CA */
}

void cert_renewal_look(struct cert_renewal *i, const Store__NodeRow *row, uint64_t known_index,
                       bool is_leader, struct links *links)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *authority = NULL;
    if (!row || row->is_removed)
        return;
    if (read_node_authority(replica_view(i->replica), &authority) == 1)
        cert_renewal_keep(i, authority, links);
    if (i->is_proposed)
        return;
    Store__NodeData data = cert_renewal_data(i, row);
    Store__NodePut put = STORE__NODE_PUT__INIT;
    put.node_id = i->self->node_id;
    put.node = &data;
    if (!authority && is_leader)
        cert_renewal_make_authority(i);
    else if (authority && !cert_renewal_is_reported(&data, row))
        cert_renewal_propose(i, STORE_COMMAND(NODE_PUT, node_put, &put));
    else if (authority && is_leader && MIN(known_index, i->authority_index) >= authority->index)
        cert_renewal_take_step(i, authority);
}
