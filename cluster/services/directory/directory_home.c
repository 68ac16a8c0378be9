/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_home.h"

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "cluster/services/directory/directory_domain.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_address.h"
#include "replication/read/read_move.h"
#include "replication/read/read_peer.h"

struct home_search {
    const struct statedb_view *view;
    struct arena *arena;
    struct directory_home *home;
    const char *match; /* of a key */
    bool is_ambiguous;
};

/* Fills in the home if a peer's user has the address, which may be NULL. */
static bool home_try_address(const struct home_search *s, const char *address)
{
    const uint64_t id = address ? read_peer_home(s->view, span_text(address)) : 0;
    const Peering__DirectoryEntry *entry =
        id ? read_peer_entry(s->view, id, PEERING__DIRECTORY_ENTRY__KIND__USER,
                             span_text(address), s->arena)
           : NULL;
    const Store__PeerRow *peer = entry ? read_peer(s->view, id, s->arena) : NULL;

    if (!peer)
        return false;
    s->home->address = entry->address;
    s->home->peer = peer;
    s->home->entry = entry;
    s->home->is_reachable = peer->is_up && !peer->silence;
    return true;
}

static bool home_key_matched(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    struct home_search *s = arg;

    (void)peer;
    s->is_ambiguous = s->is_ambiguous || s->match;
    s->match = arena_text(s->arena, span_text(entry->address));
    return !s->is_ambiguous;
}

static bool home_try_key(struct home_search *s, const char *key)
{
    if (key[0])
        read_peer_search(s->view, span_text(key), home_key_matched, s);
    return !s->is_ambiguous && home_try_address(s, s->match);
}

static bool home_try_name(struct home_search *s, struct span name)
{
    CLEANUP(strbuf_done) struct strbuf in_default = {0};
    const char *domain = directory_domain_default(s->view, s->arena);

    if (!domain || name.size == 0 || name.size > ADDRESS_TEXT_MAX ||
        span_index(name, '\0') < name.size)
        return false;
    name = directory_user_unescape(name, s->arena);
    const char *address = directory_user_fold_address(name, s->arena);
    if (home_try_address(s, address) || home_try_key(s, object_rules_fold(name, s->arena)))
        return true;
    if (address && span_is(address_domain_of(span_text(address)), domain)) {
        name = directory_user_local_part(name);
        return home_try_address(s, directory_user_fold_address(name, s->arena)) ||
               home_try_key(s, object_rules_fold(name, s->arena));
    }
    strbuf_printf(&in_default, "%.*s@%s", SPAN_ARG(name), domain);
    return home_try_address(s, directory_user_fold_address(strbuf_span(&in_default), s->arena));
}

static bool home_try_uuid(const struct home_search *s, struct span name)
{
    if (name.size <= 2 || name.ptr[0] != '{' || name.ptr[name.size - 1] != '}')
        return false;
    const char *id = object_rules_fold(span_of(name.ptr + 1, name.size - 2), s->arena);
    const Store__PeerListRow *peers = read_peer_ids(s->view, s->arena);
    for (size_t i = 0; peers && i < peers->n_ids; i++)
        if (home_try_address(s, read_move_find_account(s->view, peers->ids[i], id, s->arena)))
            return true;
    return false;
}

/* Completes a lookup. found: the result of the local one. name: empty to try no other name. */
static int home_decide(struct home_search *s, int found, struct span name)
{
    const Admin__EndUser *user = s->home->user;

    if (found < 0)
        return found;
    if (user)
        s->home->address = user->address;
    /* A user who is being handed over has IM in the entry, but is at home at the peer. */
    if (home_try_address(s, s->home->address))
        return DIRECTORY_HOME_PEER;
    if (!(user && user->home_cluster && user->im_enabled) && home_try_name(s, name))
        return DIRECTORY_HOME_PEER;
    return user ? DIRECTORY_HOME_HERE : DIRECTORY_HOME_NOBODY;
}

int directory_home_find(const struct statedb_view *view, struct span name, struct arena *arena,
                        struct directory_home *ret_home)
{
    struct home_search s = {.view = view, .arena = arena, .home = ret_home};

    *ret_home = (struct directory_home){0};
    return home_decide(&s, directory_user_find(view, name, arena, &ret_home->user), name);
}

int directory_home_of_address(const struct statedb_view *view, struct span address,
                              struct arena *arena, struct directory_home *ret_home)
{
    struct home_search s = {.view = view, .arena = arena, .home = ret_home};

    *ret_home = (struct directory_home){0};
    const int found = directory_user_by_address(view, address, arena, &ret_home->user);
    if (found == 0 && home_try_address(&s, arena_text(arena, address)))
        return DIRECTORY_HOME_PEER;
    return home_decide(&s, found, SPAN(""));
}

int directory_home_resolve(const struct statedb_view *view, struct span name,
                           struct arena *arena, struct directory_home *ret_home,
                           struct object_error *ret_error)
{
    struct home_search s = {.view = view, .arena = arena, .home = ret_home};

    *ret_home = (struct directory_home){0};
    const int found = directory_user_resolve(view, name, arena, &ret_home->user, ret_error);
    if (found == 0 && ret_error->status != RPC_STATUS_NOT_FOUND)
        return DIRECTORY_HOME_NOBODY;
    if (found == 0 && home_try_uuid(&s, name))
        return DIRECTORY_HOME_PEER;
    const char *address = found == 0 ? directory_user_fold_address(name, arena) : NULL;
    if (address && read_address_had_other_holder(view, span_text(address), arena) == 1)
        return home_try_address(&s, address) ? DIRECTORY_HOME_PEER : DIRECTORY_HOME_NOBODY;
    return home_decide(&s, found, name);
}

int directory_home_of_user(const struct statedb_view *view, const Admin__EndUser *user,
                           struct arena *arena, struct directory_home *ret_home)
{
    struct home_search s = {.view = view, .arena = arena, .home = ret_home};

    *ret_home = (struct directory_home){.user = UNCONST(user)};
    return home_decide(&s, 1, span_text(user->name));
}

int directory_home_local(const struct statedb_view *view, struct span name, struct arena *arena,
                         Admin__EndUser **ret_user, struct object_error *ret_error)
{
    struct directory_home home;
    const int rc = directory_home_resolve(view, name, arena, &home, ret_error);

    if (home.user)
        *ret_user = home.user;
    else if (home.peer)
        (void)object_value_fail(ret_error, RPC_STATUS_NOT_FOUND, "run the command there",
                                "%.200s: %s", home.address, directory_home_text(&home, arena));
    return rc < 0 ? rc : home.user != NULL;
}

struct span directory_home_digits(struct span text, struct arena *arena)
{
    char *digits = arena_zeroed(arena, text.size + 1);
    size_t size = 0;

    for (size_t i = 0; i < text.size && text.ptr[i] != ';'; i++) {
        if (!text.ptr[i] || !strchr("0123456789+*#-.()/ ", text.ptr[i]))
            return SPAN("");
        if (!strchr("-.()/ ", text.ptr[i]))
            digits[size++] = text.ptr[i];
    }
    return span_of(digits, size);
}

int directory_home_of_number(const struct statedb_view *view, struct span number,
                             struct arena *arena, struct directory_home *ret_home)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct home_search s = {.view = view, .arena = arena, .home = ret_home};

    *ret_home = (struct directory_home){0};
    strbuf_add_text(&key, DIRECTORY_HOME_NUMBER_KEY);
    strbuf_add(&key, directory_home_digits(number, arena));
    return home_try_key(&s, key.data) ? DIRECTORY_HOME_PEER : DIRECTORY_HOME_NOBODY;
}

static uint32_t home_port(const Peering__HomeInfo *info, const Peering__Endpoint *node,
                          enum directory_home_service service)
{
    static const Peering__ClientPorts defaults = {
        .sip = 5060, .sips = 5061, .sip_wss = 5063, .pws = 8083, .web = 5443};
    const Peering__ClientPorts *more = &defaults;

    for (size_t i = 0; info && i < info->n_nodes && more == &defaults; i++)
        if (info->nodes[i]->peering_port == node->port &&
            strcmp(info->nodes[i]->client_host, node->client_host) == 0)
            more = info->nodes[i];
    const uint32_t ports[] = {
        [DIRECTORY_HOME_XMPP] = node->xmpp_port,
        [DIRECTORY_HOME_XMPPS] = node->xmpps_port,
        [DIRECTORY_HOME_SERVICES] = node->services_port,
        [DIRECTORY_HOME_SIP] = more->sip,
        [DIRECTORY_HOME_SIPS] = more->sips,
        [DIRECTORY_HOME_SIP_WSS] = more->sip_wss,
        [DIRECTORY_HOME_PWS] = more->pws,
        [DIRECTORY_HOME_WEB] = more->web,
    };
    return ports[service];
}

struct directory_home_servers directory_home_servers(const struct directory_home *home,
                                                     enum directory_home_service service)
{
    struct directory_home_servers servers = {0};
    const size_t count = home->peer ? home->peer->cluster->n_endpoints : 0;
    const size_t first = count ? hashmap_hash(span_text(home->address)) % count : 0;

    for (size_t i = 0; i < count && servers.count < COUNT_OF(servers.at); i++) {
        const Peering__Endpoint *node = home->peer->cluster->endpoints[(first + i) % count];
        const uint16_t port =
            (uint16_t)home_port(directory_home_info(home->peer), node, service);
        if (node->client_host[0] && port)
            servers.at[servers.count++] =
                (struct directory_home_server){node->client_host, port};
    }
    return servers;
}

const char *directory_home_text(const struct directory_home *home, struct arena *arena)
{
    return arena_printf(arena, "the user's home cluster is %s%s", home->peer->name,
                        home->is_reachable ? "" : ", which is unreachable");
}
