/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/redirect.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "replication/read/read_node.h"

int redirect_read(const struct statedb_view *view, uint64_t self, struct redirect *ret_redirect)
{
    struct redirect s = {.self = self};
    int rc = 0;
    READ_EACH (read_node_table, it, view, &rc) {
        if (it.row->is_removed || it.row->role != STORE__NODE_ROLE__NODE_FULL ||
            !it.row->client_address[0])
            continue;
        struct redirect_node *node = &s.nodes[s.count++];
        *node = (struct redirect_node){.id = it.row->node_id,
                                       .port = (uint16_t)it.row->xmpp_port,
                                       .tls_port = (uint16_t)it.row->xmpps_port};
        (void)snprintf(node->name, sizeof(node->name), "%.63s", it.row->name);
        (void)snprintf(node->address, sizeof(node->address), "%.253s", it.row->client_address);
        if (s.count >= PLACEMENT_NODES_MAX)
            break;
    }
    if (rc == 0)
        rc = placement_read(view, &s.placement);
    if (rc == 0)
        *ret_redirect = s;
    return rc;
}

/* ---- Choosing a target ------------------------------------------------------------------- */

static const struct placement_node *redirect_find_node(const struct redirect *s, uint64_t id)
{
    for (size_t i = 0; i < s->placement.count; i++)
        if (s->placement.nodes[i].id == id)
            return &s->placement.nodes[i];
    return NULL;
}

static const struct redirect_node *redirect_find(const struct redirect *s, uint64_t id)
{
    for (size_t i = 0; i < s->count; i++)
        if (s->nodes[i].id == id)
            return &s->nodes[i];
    return NULL;
}

/* Node `id`, if it is another node, is serving and has this kind of port; otherwise NULL. */
static const struct redirect_node *redirect_other(const struct redirect *s, uint64_t id,
                                                  bool is_direct_tls)
{
    const struct placement_node *standing = redirect_find_node(s, id);
    const struct redirect_node *node = redirect_find(s, id);
    const bool is_good = node && standing && id != s->self &&
                         failover_is_serving(standing->state) &&
                         (is_direct_tls ? node->tls_port : node->port) != 0;
    return is_good ? node : NULL;
}

/* Whether a result of redirect_other() is in this node's site, and so may fail with it. */
static bool redirect_is_local(const struct redirect *s, const struct redirect_node *node)
{
    const struct placement_node *self = redirect_find_node(s, s->self);
    const struct placement_node *other = redirect_find_node(s, node->id);
    return self && other && self->site == other->site;
}

/* Any other serving node. A hash of the key spreads the users over them. */
static const struct redirect_node *redirect_any(const struct redirect *s, struct span key,
                                                bool is_direct_tls)
{
    size_t start = 0;
    for (size_t i = 0; i < key.size; i++)
        start = start * 31 + (unsigned char)key.ptr[i];
    for (size_t i = 0; i < s->count; i++) {
        const struct redirect_node *node =
            redirect_other(s, s->nodes[(start + i) % s->count].id, is_direct_tls);
        if (node)
            return node;
    }
    return NULL;
}

const struct redirect_node *redirect_choose(const struct redirect *s, struct span key,
                                            bool is_direct_tls)
{
    const struct placement_home home = placement_find(&s->placement, key);
    const struct redirect_node *node = redirect_other(s, home.serving, is_direct_tls);
    return node ? node : redirect_any(s, key, is_direct_tls);
}

const struct redirect_node *redirect_failover_target(const struct redirect *s, struct span user,
                                                     bool is_direct_tls)
{
    const struct placement_home home = placement_find(&s->placement, user);
    const struct redirect_node *node = redirect_other(s, home.home, is_direct_tls);
    const struct redirect_node *backup = redirect_other(s, home.backup, is_direct_tls);
    if (!node || (backup && redirect_is_local(s, node) && !redirect_is_local(s, backup)))
        node = backup;
    return node ? node : redirect_any(s, user, is_direct_tls);
}

size_t redirect_homes(const struct redirect *s, struct span user,
                      const struct redirect_node *ret_nodes[2])
{
    const struct placement_home home = placement_find(&s->placement, user);
    const uint64_t second = home.serving == home.home ? home.backup : home.home;
    const struct redirect_node *first = redirect_find(s, home.serving);
    const struct redirect_node *other = redirect_find(s, second);
    if (!first || s->count < 2)
        return 0;
    ret_nodes[0] = first;
    ret_nodes[1] = other;
    return other && other != first ? 2 : 1;
}

size_t redirect_open(const struct redirect *s,
                     const struct redirect_node *ret_nodes[PLACEMENT_NODES_MAX])
{
    size_t count = 0;
    for (size_t i = 0; i < s->count; i++) {
        const struct placement_node *standing = redirect_find_node(s, s->nodes[i].id);
        if (!standing || !failover_is_serving(standing->state))
            continue;
        ret_nodes[count++] = &s->nodes[i];
        if (s->nodes[i].id == s->self) {
            ret_nodes[count - 1] = ret_nodes[0];
            ret_nodes[0] = &s->nodes[i];
        }
    }
    if (count > 0)
        return count;
    for (; count < s->count; count++)
        ret_nodes[count] = &s->nodes[count];
    return count;
}

void redirect_format(const struct redirect_node *node, bool is_direct_tls, struct strbuf *out)
{
    const bool is_v6 = strchr(node->address, ':') != NULL;
    strbuf_printf(out, is_v6 ? "[%s]:%u" : "%s:%u", node->address,
                  (unsigned)(is_direct_tls ? node->tls_port : node->port));
}

void redirect_host(const char *name, const char *address, const char *domain,
                   struct strbuf *out)
{
    struct in_addr literal;
    if (strchr(address, ':') || inet_pton(AF_INET, address, &literal) == 1)
        strbuf_printf(out, "%s.%s", name, domain);
    else
        strbuf_add_text(out, address);
}
