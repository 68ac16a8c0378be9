/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_redirect.h"

#include "base/event/loop.h"
#include "base/net/bytestream.h"
#include "base/util/cleanup.h"
#include "cluster/ha/admission.h"
#include "cluster/ha/redirect.h"
#include "cluster/services/config/host_port.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/edge/edge_policy.h"
#include "cluster/services/peering/peer_home.h"
#include "node/auth/credentials.h"
#include "node/im/core/im.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "proto/auth/address.h"
#include "replication/read/read_peer.h"
#include "replication/read/routing.h"

/* A client of the edge proxy or of the public URL may reach nothing else, so it is never
 * redirected to a node. */
static const struct redirect *c2s_redirect_table(const struct c2s *c)
{
    return c->service->config.limits.hides_nodes || edge_policy_has(&c->peer, EDGE_OUTSIDE) ||
                   edge_policy_has(&c->peer, EDGE_PUBLIC)
               ? NULL
               : c->service->config.redirect;
}

/* The bare JID in the stream header's `from`, or SPAN_NONE. It is not authenticated. */
static struct span hints_claimed(const struct c2s *c, struct address_text *storage)
{
    struct address address;
    const struct span from = xmpp_stream_from(c->xmpp);
    if (from.size == 0 || address_parse(from, storage, &address) < 0 ||
        span_is_none(address.local))
        return SPAN_NONE;
    return address_bare(&address);
}

void c2s_redirect_homes(const struct c2s *c, struct xmpp_stream_offer *offer)
{
    struct address_text storage;
    const struct redirect_node *homes[2];
    const struct redirect *redirect = c2s_redirect_table(c);
    const struct span user = redirect ? hints_claimed(c, &storage) : SPAN_NONE;
    if (user.size == 0)
        return;
    offer->home_count = redirect_homes(redirect, user, homes);
    for (size_t i = 0; i < offer->home_count; i++)
        offer->homes[i] = homes[i]->address;
}

bool c2s_redirect_to_peer(const struct c2s *c, const struct directory_home *home,
                          struct strbuf *ret_host)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct directory_home_servers servers = directory_home_servers(
        home, c->is_direct_tls ? DIRECTORY_HOME_XMPPS : DIRECTORY_HOME_XMPP);

    const char *target = NULL;
    if (servers.count == 0 || c->listener_kind >= C2S_LISTENER_WEB)
        return false;
    if (!edge_policy_has(&c->peer, EDGE_OUTSIDE))
        target = host_port_format(servers.at[0].host, servers.at[0].port, &arena);
    else
        target = peer_home_edge(im_view(c->service->config.im), home->peer,
                                c->is_direct_tls ? servers.at[0].port : 0, &arena);
    if (target)
        strbuf_add_text(ret_host, target);
    return target != NULL;
}

/* By the stream header. Any address in a domain that only a peer serves goes there. For another
 * user of an unreachable peer, the SASL failure names that peer. */
static bool c2s_redirect_by_header(const struct c2s *c, struct span user,
                                   struct strbuf *ret_host)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct im *im = c->service->config.im;
    const struct c2s_sasl_service *sasl = &c->service->config.sign_in;
    const uint64_t peer = user.size ? im_peer_of(im, user) : 0;
    struct directory_home home;

    if (user.size && !peer && im_is_peered(im))
        credentials_count_unknown(sasl->penalty, im_view(im), user, &c->peer,
                                  loop_now_ms(sasl->loop));
    if (peer <= ROUTING_FEDERATION)
        return false;
    if (im_peer_of(im, address_domain_of(user)))
        home = (struct directory_home){.address = arena_text(&arena, user),
                                       .peer = read_peer(im_view(im), peer, &arena)};
    else if (directory_home_of_address(im_view(im), user, &arena, &home) !=
                 DIRECTORY_HOME_PEER ||
             !home.is_reachable ||
             !credentials_may_refer(sasl->penalty, im_view(im), &c->peer,
                                    loop_now_ms(sasl->loop)))
        return false;
    return c2s_redirect_to_peer(c, &home, ret_host);
}

bool c2s_redirect_choose(const struct c2s *c, struct strbuf *ret_host)
{
    struct address_text storage;
    if (bytestream_tls_version(c->stream) &&
        c2s_redirect_by_header(c, hints_claimed(c, &storage), ret_host))
        return true;
    /* A login that began before a drain closed the port may finish, and is then drained. */
    return c->service->config.admission->is_unfit;
}

void c2s_redirect_failover_target(const struct c2s *c, struct span user,
                                  struct strbuf *ret_host)
{
    const struct redirect *redirect = c2s_redirect_table(c);
    const struct redirect_node *node =
        redirect ? redirect_failover_target(redirect, user, c->is_direct_tls) : NULL;
    /* XEP-0198 `location` is for TCP only; web clients use host-meta. */
    if (node && c->listener_kind < C2S_LISTENER_WEB)
        redirect_format(node, c->is_direct_tls, ret_host);
}
