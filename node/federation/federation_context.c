/* SPDX-License-Identifier: Apache-2.0 */
#include "node/federation/federation_context.h"

#include "base/net/cidr.h"
#include "cluster/services/peering/peer_info.h"
#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "proto/auth/address.h"
#include "replication/read/read_peer.h"

void federation_context_hold(struct federation_context *c)
{
    c->holds++;
}

void federation_context_release(struct federation_context *c)
{
    if (--c->holds == 0)
        c->closed(c->closed_arg);
}

struct read_peer_list federation_context_peers(const struct federation_context *c,
                                               struct arena *arena)
{
    const struct read_peer_list all = read_peer_all(c->view, arena);
    struct read_peer_list found = {.count = 0};

    for (size_t i = 0; c->settings.is_with_peers && i < all.count; i++)
        if (read_peer_federation_policy(all.rows[i]))
            found.rows[found.count++] = all.rows[i];
    return found;
}

bool federation_context_serves(const struct federation_context *c, struct span domain)
{
    CLEANUP(arena_done) struct arena arena = {0};

    if (domain.size == 0 || im_is_local(c->im, domain))
        return domain.size > 0;
    const uint64_t peer = im_peer_of(c->im, domain);
    return peer ? c->settings.is_with_peers &&
                      read_peer_federation_policy(read_peer(c->view, peer, &arena))
                : rooms_is(c->im, domain);
}

static bool federation_list_covers(const char *list, struct span domain)
{
    struct span rest = span_text(list), name;
    struct address_part part;

    for (struct span word = cidr_next(&rest); word.size; word = cidr_next(&rest)) {
        if (address_domain(word, &part, &name) < 0 || name.size > domain.size)
            continue;
        const size_t start = domain.size - name.size;
        if (span_equal(span_from(domain, start), name) &&
            (start == 0 || domain.ptr[start - 1] == '.'))
            return true;
    }
    return false;
}

bool federation_context_lists_permit(const char *allow, const char *deny, struct span domain)
{
    return !federation_list_covers(deny, domain) &&
           (!allow[0] || federation_list_covers(allow, domain));
}

bool federation_context_permits(const struct federation_context *c, struct span domain)
{
    const struct cluster_settings_federation *s = &c->settings;

    return s->is_enabled && domain.size && im_peer_of(c->im, domain) == ROUTING_FEDERATION &&
           federation_context_lists_permit(s->allow, s->deny, domain);
}

struct span federation_context_secret(const struct federation_context *c, struct arena *arena)
{
    const Store__FederationRow *row = read_peer_federation(c->view, arena);
    return row && row->secret.len ? span_of(row->secret.data, row->secret.len) : SPAN("");
}

void federation_context_propose(struct federation_context *c, Store__PeerChange *change,
                                commit_send_fn done, void *arg)
{
    const Store__Command command = peer_info_command(change);
    im_commit(c->worker, &command, done, arg);
}
