/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/links.h"

#include <assert.h>
#include <openssl/x509.h>
#include <stdio.h>

#include "base/net/dial.h"
#include "base/net/tls_context.h"
#include "base/sys/entropy.h"
#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/fnv.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/link/member_search.h"

/* How long a member that only a probe has found is dialed. By then it has connected back. */
enum { LINKS_FOUND_MS = 15000 };

struct member {
    uint64_t id;
    struct link *link;     /* NULL: not dialed */
    uint64_t listed_place; /* address hash from links_set_peers(); 0: not listed */
    struct member_search *search;
    uint64_t kept_until_ms;
};

struct links {
    struct links_config config;
    struct link_hello_self self;    /* node_id 0: no credentials yet */
    struct tls_context *server_tls; /* the client context is home.tls */
    Link__History history;
    struct link_server *server;
    struct link_home home;
    struct prng prng;
    struct member members[LINKS_PEERS_MAX];
    size_t member_count;
    struct member_search *own_name, *seeds[CLUSTER_SEEDS_MAX];
    size_t seed_count;
    const char *own_addresses[MEMBER_ADDRESSES_ANNOUNCED_MAX];
};

static struct member *links_find(const struct links *l, uint64_t id)
{
    for (size_t i = 0; i < l->member_count; i++)
        if (l->members[i].id == id)
            return UNCONST(&l->members[i]);
    return NULL;
}

/* ---- Link events ------------------------------------------------------------------------- */

static void links_changed(struct link *link, bool is_up, int rc, const char *why, void *arg)
{
    struct links *l = arg;
    const struct member *m = links_find(l, link_peer(link));
    if (m && !is_up)
        member_search_hurry(m->search);
    l->config.events->changed(link_peer(link), is_up, rc, why, l->config.arg);
}

static enum link_server_verdict links_judge(uint64_t node_id, void *arg)
{
    const struct links *l = arg;
    const struct links_events *events = l->config.events;
    return events->judge ? events->judge(node_id, l->config.arg) : LINK_SERVER_WELCOME;
}

static enum link_server_verdict links_compare(const Link__Hello *hello, void *arg)
{
    const struct links *l = arg;
    return l->config.events->compare(hello, l->config.arg);
}

static void links_dial(struct links *l, struct member *m, const char *const *addresses,
                       size_t count, uint16_t port)
{
    if (m->link)
        link_set_addresses(m->link, addresses, count, port);
    else
        m->link = link_open(&l->home, m->id, addresses, count, port);
}

/* For the next dial of a link that is up: its present address, then the announced ones. */
static void links_add_fallbacks(const struct member *m, const struct links_peer *peer)
{
    uint16_t port = 0;
    const char *present = link_address(m->link, &port);
    if (!present || port != peer->port)
        return;
    char *copy = mem_text(present, strlen(present));
    const char *all[DIAL_ADDRESSES_MAX] = {copy};
    size_t count = 1;
    for (size_t i = 0; i < peer->address_count && count < DIAL_ADDRESSES_MAX; i++)
        if (strcmp(peer->addresses[i], copy) != 0)
            all[count++] = peer->addresses[i];
    link_set_addresses(m->link, all, count, port);
    free(copy);
}

/* What a member says of itself may be outdated. So it replaces the link's addresses only if it
 * is new, and never those of a link that is up. */
static void links_announce(struct links *l, struct member *m, const struct links_peer *peer)
{
    const bool is_new = member_addresses_announce(
        &m->search->known, peer->host, peer->addresses, peer->address_count, peer->port);
    if (!m->link || (is_new && !link_is_up(m->link)))
        links_dial(l, m, peer->addresses, peer->address_count, peer->port);
    else if (is_new)
        links_add_fallbacks(m, peer);
}

/* ---- Searches ---------------------------------------------------------------------------- */

/* A seed is needed while a link is down, unless it is known to be a node that we reach. */
static bool links_is_lost(const struct member_search *s, void *arg)
{
    const struct links *l = arg;
    const uint64_t id = s->id ? s->id : s->found_id;
    if (s == l->own_name || (id != 0 && id == l->self.name.node_id) || links_is_up(l, id))
        return false;
    for (size_t i = 0; i < l->member_count; i++)
        if (!links_is_up(l, l->members[i].id))
            return true;
    return false;
}

static const char *links_linked(const struct member_search *s, void *arg)
{
    uint16_t port = 0;
    return links_address(arg, s->id, &port);
}

static struct member *links_add(struct links *l, uint64_t id);

/* This node's name leads to it at an address that it does not announce yet. */
static void links_follow_own_name(struct links *l, const char *address)
{
    struct member_addresses *own = &l->own_name->known;
    member_addresses_move(own, address, &l->own_name->resolved);
    for (size_t i = 0; i < own->announced_count; i++)
        l->own_addresses[i] = own->announced[i];
    l->self.addresses = l->own_addresses;
    l->self.address_count = own->announced_count;
    log_info("cluster: this node has a new address", LOG_STR("address", address));
}

static void links_found(struct member_search *s, const struct member_addresses_endpoint *at,
                        void *arg)
{
    struct links *l = arg;
    if (s->found_id == l->self.name.node_id) {
        if (s == l->own_name && !member_addresses_is_announced(&s->known, at->address))
            links_follow_own_name(l, at->address);
        return;
    }
    struct member *m =
        links_judge(s->found_id, l) == LINK_SERVER_WELCOME ? links_add(l, s->found_id) : NULL;
    if (!m || links_is_up(l, m->id))
        return;
    m->kept_until_ms = m->listed_place ? 0 : loop_now_ms(l->config.loop) + LINKS_FOUND_MS;
    links_dial(l, m, (const char *const[]){at->address}, 1, at->port);
}

static const struct member_search_events links_search_events = {
    .is_lost = links_is_lost, .linked = links_linked, .found = links_found};

/* Finds or adds the member; NULL if there are too many. */
static struct member *links_add(struct links *l, uint64_t id)
{
    struct member *m = links_find(l, id);
    if (m || l->member_count == LINKS_PEERS_MAX)
        return m;
    m = &l->members[l->member_count++];
    *m = (struct member){.id = id,
                         .search = member_search_open(&l->home, id, &links_search_events)};
    return m;
}

static void links_drop(const struct member *m)
{
    link_close(m->link);
    member_search_close(m->search);
}

static void links_open_searches(struct links *l)
{
    const struct links_config *config = &l->config;
    l->own_name = member_search_open(&l->home, 0, &links_search_events);
    member_addresses_announce(&l->own_name->known, config->host, config->addresses,
                              config->address_count, l->self.port);
    for (; l->seed_count < MIN(config->seed_count, CLUSTER_SEEDS_MAX); l->seed_count++) {
        const struct cluster_seed *seed = &config->seeds[l->seed_count];
        struct member_search *s = member_search_open(&l->home, 0, &links_search_events);
        member_addresses_announce(&s->known,
                                  name_lookup_is_literal(seed->host) ? "" : seed->host,
                                  (const char *const[]){seed->host}, 1, seed->port);
        l->seeds[l->seed_count] = s;
    }
}

const char *const *links_own_addresses(const struct links *l, size_t *ret_count)
{
    *ret_count = l->self.address_count;
    return l->self.addresses;
}

const char *links_address(const struct links *l, uint64_t peer, uint16_t *ret_port)
{
    const struct member *m = links_find(l, peer);
    return m && m->link ? link_address(m->link, ret_port) : NULL;
}

void links_hint(struct links *l, uint64_t peer, const char *address, uint32_t port)
{
    const struct member *m = links_find(l, peer);
    if (m && member_addresses_hint(&m->search->known, address, port))
        member_search_hurry(m->search);
}

bool links_resolves_to(const struct links *l, uint64_t peer, const char *host,
                       const char *address)
{
    const struct member *m = links_find(l, peer);
    return m && strcmp(m->search->known.host, host) == 0 &&
           name_lookup_has(&m->search->resolved, address);
}

void links_name_trouble(const struct links *l, uint64_t id,
                        char ret_text[CLUSTER_NAME_TROUBLE_SIZE])
{
    const struct member *m = links_find(l, id);
    const struct member_search *s = m ? m->search : id == l->own_name->id ? l->own_name : NULL;
    for (size_t i = 0; id == 0 && i < l->seed_count && !(s && s->trouble[0]); i++)
        s = l->seeds[i];
    ret_text[0] = '\0';
    if (s && s->trouble[0])
        (void)snprintf(ret_text, CLUSTER_NAME_TROUBLE_SIZE, "%s %s", s->known.host, s->trouble);
}

/* ---- Server events ----------------------------------------------------------------------- */

/* A node has connected to us: dial it back at the addresses in its Hello, without waiting for
 * the backoff. They are those of its start, so its source address is a candidate too. */
static void links_node_accepted(const Link__Hello *hello, const char *source, void *arg)
{
    struct links *l = arg;
    struct member *m = links_add(l, hello->node_id);
    const struct links_peer peer = {.addresses = (const char *const *)hello->addresses,
                                    .address_count =
                                        MIN(hello->n_addresses, DIAL_ADDRESSES_MAX),
                                    .port = (uint16_t)hello->port,
                                    .host = hello->host[0] ? hello->host : NULL};
    if (m && peer.address_count > 0 && hello->port > 0 && hello->port <= UINT16_MAX) {
        links_announce(l, m, &peer);
        links_hint(l, m->id, source, hello->port);
    }
    if (m && m->link)
        link_hurry(m->link);
}

static void links_received(uint64_t from, enum link_batch_channel channel, struct span message,
                           void *arg)
{
    const struct links *l = arg;
    l->config.events->received(from, channel, message, l->config.arg);
}

static void links_closed(void *arg)
{
    struct links *l = arg;
    const struct links_config config = l->config;
    tls_context_free(l->server_tls);
    tls_context_free(l->home.tls);
    free(l);
    if (config.events->closed)
        config.events->closed(config.arg);
}

static const struct link_server_events server_events = {.judge = links_judge,
                                                        .compare = links_compare,
                                                        .accepted = links_node_accepted,
                                                        .received = links_received,
                                                        .closed = links_closed};

/* ---- Opening and closing ----------------------------------------------------------------- */

static void links_accept_secret(struct links *l);

int links_open(const struct links_config *config, struct links **ret_links)
{
    CLEANUP(mem_release) struct links *l = mem_zeroed(1, sizeof(*l));
    uint64_t seed;
    entropy_fill(&seed, sizeof(seed));
    prng_seed(&l->prng, seed);
    l->config = *config;
    l->self.product = config->product;
    l->self.kind = config->kind;
    l->self.host = config->host;
    l->self.addresses = config->addresses;
    l->self.address_count = config->address_count;
    l->home = (struct link_home){.loop = config->loop,
                                 .self = &l->self,
                                 .prng = &l->prng,
                                 .ping_ms = config->ping_ms,
                                 .silent_ms = config->silent_ms,
                                 .changed = links_changed,
                                 .arg = l};
    const struct link_server_config server = {.loop = config->loop,
                                              .address = config->address,
                                              .port = config->port,
                                              .self = &l->self,
                                              .ping_ms = config->ping_ms,
                                              .table = config->table,
                                              .context = config->context,
                                              .events = &server_events,
                                              .arg = l};
    const int rc = link_server_open(&server, &l->server);
    if (rc < 0)
        return rc;
    l->self.port = link_server_port(l->server);
    links_accept_secret(l);
    links_open_searches(l);
    *ret_links = STEAL(l);
    return 0;
}

void links_close(struct links *l)
{
    if (!l)
        return;
    for (size_t i = 0; i < l->member_count; i++)
        links_drop(&l->members[i]);
    l->member_count = 0;
    member_search_close(l->own_name);
    while (l->seed_count > 0)
        member_search_close(l->seeds[--l->seed_count]);
    link_server_close(l->server);
}

uint16_t links_port(const struct links *l)
{
    return link_server_port(l->server);
}

/* ---- Credentials ------------------------------------------------------------------------- */

static int links_identify(struct tls_context *tls, struct node_subject *ret_name,
                          struct strbuf *ret_why)
{
    SSL *ssl = tls_context_ssl(tls);
    if (!ssl)
        abort(); /* out of memory */
    const int rc = node_subject_read(SSL_get_certificate(ssl), ret_name);
    SSL_free(ssl);
    if (rc < 0)
        strbuf_add_text(ret_why, "not a node certificate");
    return rc;
}

/* Both ends are our own nodes, so require TLS 1.3 and ALPN. */
static int links_make_tls(enum tls_context_side side, const struct tls_pem *pem,
                          struct tls_context **ret_tls, struct strbuf *ret_why)
{
    const struct tls_context_config config = {.pem = pem,
                                              .alpn = {"h2"},
                                              .session_id_context = "presenced-link",
                                              .is_alpn_required = true,
                                              .is_tls13_only = true,
                                              .side = side};
    return tls_context_new(&config, ret_tls, ret_why);
}

/* Until the node has credentials, only the formation secret opens a connection. */
static void links_accept_secret(struct links *l)
{
    CLEANUP(strbuf_done) struct strbuf why = {0};
    if (links_make_tls(TLS_CONTEXT_SERVER, &(struct tls_pem){.has_psk = true}, &l->server_tls,
                       &why) < 0)
        abort(); /* there is nothing to load */
    link_server_set_tls(l->server, l->server_tls);
}

static void links_free_tls(struct tls_context **tls)
{
    tls_context_free(*tls);
}

int links_set_credentials(struct links *l, const struct tls_pem *pem, struct strbuf *ret_why)
{
    CLEANUP(links_free_tls) struct tls_context *server = NULL;
    CLEANUP(links_free_tls) struct tls_context *client = NULL;
    struct node_subject name = {0};
    struct tls_pem doubting = *pem;
    doubting.is_clock_doubted = true;
    pem = &doubting;
    int rc = links_make_tls(TLS_CONTEXT_SERVER, pem, &server, ret_why);
    if (rc == 0)
        rc = links_identify(server, &name, ret_why);
    if (rc == 0 && !l->home.tls)
        rc = links_make_tls(TLS_CONTEXT_CLIENT, pem, &client, ret_why);
    else if (rc == 0) /* replace in place: a pending connection may be using the context */
        rc = tls_context_replace(l->home.tls, pem, ret_why);
    doubting.has_psk = true;
    if (rc == 0)
        rc = tls_context_replace(l->server_tls, pem, ret_why); /* pem was validated above */
    if (rc < 0)
        return rc;
    if (client)
        l->home.tls = STEAL(client);
    l->self.name = name;
    l->own_name->id = name.node_id;
    return 0;
}

void links_reconnect(struct links *l)
{
    link_server_cut(l->server);
    for (size_t i = 0; i < l->member_count; i++)
        link_reconnect(l->members[i].link);
}

void links_set_duplicate(struct links *l)
{
    if (l->self.is_duplicate)
        return;
    l->self.is_duplicate = true;
    link_server_cut(l->server);
    while (l->member_count > 0) /* links_set_peers() dials them again */
        links_drop(&l->members[--l->member_count]);
}

const char *links_duplicate(const struct links *l)
{
    return link_server_duplicate(l->server);
}

const char *links_removed(const struct links *l)
{
    return link_server_removed(l->server);
}

void links_set_epoch(struct links *l, uint64_t epoch)
{
    l->self.epoch = epoch;
}

void links_set_history(struct links *l, const Link__History *history)
{
    l->history = *history;
    l->self.history = &l->history;
}

/* ---- The node list ----------------------------------------------------------------------- */

/* Hashes a node's name, addresses and port; never 0. The addresses from a node's Hello stay in
 * use until this hash changes. */
static uint64_t links_place(const struct links_peer *peer)
{
    uint64_t hash = peer->port + hashmap_hash(span_text(peer->host ? peer->host : ""));
    for (size_t i = 0; i < peer->address_count; i++)
        hash = fnv_64_add(hash, span_text(peer->addresses[i]));
    return hash | 1;
}

static void links_take_peer(struct links *l, const struct links_peer *peer, struct member *m)
{
    const uint64_t place = links_place(peer);
    m->id = peer->id;
    if (!m->search)
        m->search = member_search_open(&l->home, m->id, &links_search_events);
    if (!m->link || m->listed_place != place)
        links_announce(l, m, peer);
    m->listed_place = place;
    m->kept_until_ms = 0;
}

void links_set_peers(struct links *l, const struct links_peer *peers, size_t count)
{
    assert(count <= LINKS_PEERS_MAX);
    struct member fresh[LINKS_PEERS_MAX] = {{.id = 0}};
    size_t fresh_count = 0;
    link_server_review(l->server);
    for (size_t i = 0; i < count; i++) {
        if (peers[i].id == l->self.name.node_id || peers[i].address_count == 0)
            continue;
        struct member *former = links_find(l, peers[i].id);
        if (former) {
            fresh[fresh_count] = *former;
            former->link = NULL;
            former->search = NULL;
        }
        links_take_peer(l, &peers[i], &fresh[fresh_count++]);
    }
    for (size_t i = 0; i < l->member_count; i++) {
        const struct member *m = &l->members[i];
        const bool is_wanted = link_server_is_called_by(l->server, m->id) ||
                               loop_now_ms(l->config.loop) < m->kept_until_ms;
        if (m->link && is_wanted && fresh_count < LINKS_PEERS_MAX)
            fresh[fresh_count++] = *m;
        else
            links_drop(m);
    }
    memcpy(l->members, fresh, sizeof(fresh));
    l->member_count = fresh_count;
}

bool links_is_up(const struct links *l, uint64_t peer)
{
    const struct member *m = links_find(l, peer);
    return m && m->link && link_is_up(m->link);
}

bool links_is_called_by(const struct links *l, uint64_t peer)
{
    return link_server_is_called_by(l->server, peer);
}

int links_send(struct links *l, uint64_t to, enum link_class class,
               enum link_batch_channel channel, struct span message)
{
    const struct member *m = links_find(l, to);
    return m && m->link ? link_send(m->link, class, channel, message) : ERR_CLOSED;
}

void links_call(struct links *l, uint64_t to, const char *path, const ProtobufCMessage *request,
                uint32_t deadline_ms, node_call_done_fn done, void *arg)
{
    const struct member *m = links_find(l, to);
    struct node_call *call =
        node_call_new(l->config.loop, path, request, deadline_ms, done, arg);
    if (m && m->link)
        link_ask(m->link, call);
    else
        node_call_start(call, NULL);
}
