/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/gateway_users.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/telephony/phone/phone_line.h"
#include "node/im/hub/im_hub.h"
#include "node/sip/phone/gateway_link.h"
#include "node/sip/presence/sip_lamp.h"
#include "node/sip/presence/sip_subscription.h"
#include "replication/replica.h"

enum {
    /* Paces the work for many users, such as after a gateway is added: 2,500 a second. */
    GATEWAY_STEP_USERS = 50,
    GATEWAY_STEP_MS = 20,
    GATEWAY_LIST_USERS = 2000, /* read from the directory each second */
    GATEWAY_RETRY_MS = 600000, /* refused subscriptions are tried again */
};

struct gateway_user {
    struct gateway_user *next; /* in a queue */
    bool is_queued, is_signed_in, is_dnd, was_dnd, retries, refreshes;
    /* DND ended while another node was responsible, which may have failed before it notified
     * the gateway. Until this time the gateway may still have it set. */
    uint64_t dnd_until_ms;
    uint64_t lamp_until_ms; /* when the last lamp that shows the user expires */
    char address[];
};

struct gateway_users {
    struct sip_context *context;
    struct arena arena; /* the gateways and the array of links */
    Admin__PresenceGateway **gateways;
    struct gateway_link **links;
    size_t count;
    uint64_t gateway_version, user_version, retried_ms;
    struct hashmap users; /* followed or queued users, while there are gateways */
    bool follows_all, is_listing;
    struct strbuf listed; /* the name of the last user read from the directory */
    size_t list_count;
    struct gateway_user *queue, **queue_end;
    struct wheel_timer step;
};

/* ---- One user --------------------------------------------------------------------------- */

static bool gateway_has_user(const char *gateway, const Admin__EndUser *user,
                             struct phone_line_list lines)
{
    bool is_assigned = false;

    if (user->presence_gateway[0])
        return strcasecmp(user->presence_gateway, gateway) == 0;
    for (size_t i = 0; i < lines.count; i++) {
        if (strcasecmp(lines.at[i]->gateway, gateway) == 0)
            return true;
        is_assigned |= lines.at[i]->gateway[0] != '\0';
    }
    return !is_assigned;
}

/* Returns whether the user's calls are followed. */
static bool gateway_user_update(struct gateway_users *g, struct gateway_user *user)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const struct statedb_view *view = replica_view(g->context->replica);
    const struct span address = span_text(user->address);
    const bool is_responsible = im_hub_is_responsible(g->context->hub, address);
    Admin__EndUser *entry = NULL;

    const uint64_t now_ms = loop_now_ms(g->context->loop);
    const bool was_dnd = user->was_dnd || now_ms < user->dnd_until_ms;

    (void)directory_user_by_address(view, address, &arena, &entry);
    const char *id = entry ? directory_user_fold_id(span_text(entry->name), &arena) : NULL;
    const struct phone_line_list lines = is_responsible
                                             ? phone_line_by_user(view, address, &arena)
                                             : (struct phone_line_list){0};
    const bool is_followed =
        user->is_signed_in || (entry && directory_user_has_im(entry) &&
                               (g->follows_all || now_ms < user->lamp_until_ms));
    for (size_t i = 0; i < g->count; i++) {
        const bool is_own = entry && gateway_has_user(g->gateways[i]->name, entry, lines);
        gateway_link_update(g->links[i],
                            &(struct gateway_link_user){
                                .address = user->address,
                                .id = id,
                                .telephone_number = entry ? entry->telephone_number : "",
                                .lines = lines,
                                .is_responsible = is_responsible,
                                .is_followed = is_own && is_followed,
                                .is_dnd = is_own && user->is_dnd,
                                .was_dnd = is_own && was_dnd,
                                .retries = user->retries,
                                .refreshes = user->refreshes});
    }
    if (!is_responsible && user->was_dnd && !user->is_dnd)
        user->dnd_until_ms = now_ms + GATEWAY_LINK_DND_S * UINT64_C(1000);
    else if (is_responsible || now_ms >= user->dnd_until_ms)
        user->dnd_until_ms = 0;
    user->was_dnd = user->is_dnd;
    user->retries = user->refreshes = false;
    return is_followed;
}

static void gateway_users_step(struct wheel_timer *timer, void *arg)
{
    struct gateway_users *g = arg;
    struct loop *loop = g->context->loop;

    for (size_t i = 0; g->queue && i < GATEWAY_STEP_USERS; i++) {
        struct gateway_user *user = g->queue;
        g->queue = user->next;
        if (!g->queue)
            g->queue_end = &g->queue;
        user->is_queued = false;
        if (!gateway_user_update(g, user) && !user->dnd_until_ms)
            free(hashmap_remove(&g->users, span_text(user->address)));
    }
    if (g->queue)
        loop_timer_after(loop, timer, GATEWAY_STEP_MS);
}

static void gateway_user_queue(struct gateway_users *g, struct gateway_user *user)
{
    struct loop *loop = g->context->loop;

    if (user->is_queued)
        return;
    user->is_queued = true;
    user->next = NULL;
    *g->queue_end = user;
    g->queue_end = &user->next;
    if (!wheel_is_set(&g->step))
        loop_timer_after(loop, &g->step, 0);
}

/* Finds the user, or adds and queues it. */
static struct gateway_user *gateway_user_of(struct gateway_users *g, struct span address)
{
    struct gateway_user *user = hashmap_find(&g->users, address);

    if (!user) {
        user = mem_zeroed(1, sizeof(*user) + address.size + 1);
        memcpy(user->address, address.ptr, address.size);
        (void)hashmap_set(&g->users, address, user);
        gateway_user_queue(g, user);
    }
    return user;
}

static void gateway_user_watched(void *arg, struct span address, uint64_t until_ms)
{
    struct gateway_users *g = arg;
    struct gateway_user *user = gateway_user_of(g, address);

    if (user->lamp_until_ms <= loop_now_ms(g->context->loop))
        gateway_user_queue(g, user);
    user->lamp_until_ms = MAX(user->lamp_until_ms, until_ms);
}

static void gateway_user_changed(void *arg, struct span address, bool is_signed_in, bool is_dnd)
{
    struct gateway_users *g = arg;
    struct gateway_user *user = gateway_user_of(g, address);

    user->retries |= is_signed_in && !user->is_signed_in;
    user->is_signed_in = is_signed_in;
    user->is_dnd = is_signed_in && is_dnd;
    /* DND does not wait behind other users. */
    if (user->is_dnd != user->was_dnd)
        (void)gateway_user_update(g, user);
    gateway_user_queue(g, user);
}

/* ---- All users -------------------------------------------------------------------------- */

static void gateway_users_queue_all(struct gateway_users *g, bool retries, bool refreshes)
{
    void *value = NULL;

    for (size_t at = 0; hashmap_next(&g->users, &at, NULL, &value);) {
        struct gateway_user *user = value;
        user->retries |= retries;
        user->refreshes |= refreshes;
        gateway_user_queue(g, user);
    }
}

static void gateway_users_nodes_changed(void *arg)
{
    gateway_users_queue_all(arg, false, false);
}

/* Adds the next users of the directory. */
static void gateway_users_list(struct gateway_users *g)
{
    CLEANUP(strbuf_done) struct strbuf after = g->listed;

    g->listed = (struct strbuf){0};
    g->list_count = 0;
    OBJECT_EACH_FROM (kinds_directory_user, entry, replica_view(g->context->replica), SPAN(""),
                      strbuf_span(&after), NULL) {
        if (directory_user_has_im(entry) && entry->address[0])
            (void)gateway_user_of(g, span_text(entry->address));
        strbuf_clear(&g->listed);
        strbuf_add_text(&g->listed, entry->name);
        if (++g->list_count >= GATEWAY_LIST_USERS)
            break;
    }
    g->is_listing = g->list_count == GATEWAY_LIST_USERS;
    if (!g->is_listing)
        strbuf_done(&g->listed);
}

static void gateway_users_observe(struct gateway_users *g)
{
    struct sip_notifier *notifier = g->context->notifier;
    const struct record *record = NULL;

    im_hub_observe(g->context->hub,
                   &(struct im_hub_observer){.user_changed = gateway_user_changed,
                                             .nodes_changed = gateway_users_nodes_changed,
                                             .lamp_leased = gateway_user_watched,
                                             .arg = g});
    notifier->lamp_watches = gateway_user_watched;
    notifier->lamp_arg = g;
    for (size_t at = 0; (record = record_table_next(notifier->table, &at));)
        sip_lamp_report(notifier, record);
}

static void gateway_users_stop_observing(struct gateway_users *g)
{
    void *user = NULL;

    im_hub_observe(g->context->hub, NULL);
    g->context->notifier->lamp_watches = NULL;
    g->is_listing = false;
    strbuf_done(&g->listed);
    wheel_cancel(loop_wheel(g->context->loop), &g->step);
    for (size_t at = 0; hashmap_next(&g->users, &at, NULL, &user);)
        free(user);
    hashmap_done(&g->users);
    g->users = (struct hashmap){0};
    g->queue = NULL;
    g->queue_end = &g->queue;
}

/* Keeps the links of the gateways that did not change. */
static void gateway_users_reload(struct gateway_users *g)
{
    CLEANUP(arena_done) struct arena former_arena = g->arena;
    struct gateway_link **former = g->links;
    const size_t former_count = g->count;

    g->arena = (struct arena){0};
    (void)OBJECT_ALL(replica_view(g->context->replica), kinds_phone_gateway, &g->arena,
                     &g->gateways, &g->count);
    g->links = arena_zeroed(&g->arena, g->count * sizeof(void *));
    for (size_t i = 0; i < g->count; i++) {
        for (size_t k = 0; !g->links[i] && k < former_count; k++)
            if (former[k] && gateway_link_adopt(former[k], g->gateways[i]))
                g->links[i] = STEAL(former[k]);
    }
    for (size_t k = 0; k < former_count; k++)
        if (former[k])
            gateway_link_free(former[k], true);
    for (size_t i = 0; i < g->count; i++)
        if (!g->links[i])
            g->links[i] = gateway_link_new(g->context, g->gateways[i]);
    if (g->count > 0 && former_count == 0)
        gateway_users_observe(g);
    else if (g->count == 0 && former_count > 0)
        gateway_users_stop_observing(g);
}

static void gateway_users_tick(void *state)
{
    struct gateway_users *g = state;
    const struct statedb_view *view = replica_view(g->context->replica);
    const uint64_t now_ms = loop_now_ms(g->context->loop);
    const uint64_t gateway_version = object_store_cache_version(view, &kinds_phone_gateway);
    const uint64_t user_version = object_store_cache_version(view, &kinds_directory_user) +
                                  object_store_cache_version(view, &kinds_phone_line);
    const bool retries =
        gateway_version != g->gateway_version || now_ms - g->retried_ms >= GATEWAY_RETRY_MS;

    if (gateway_version != g->gateway_version)
        gateway_users_reload(g);
    g->gateway_version = gateway_version;
    if (retries)
        g->retried_ms = now_ms;
    bool has_returned = false;
    for (size_t i = 0; i < g->count; i++)
        has_returned |= gateway_link_tick(g->links[i]);
    const bool follows_all = g->count > 0 && g->context->settings->shows_offline_phone;
    const bool is_settled = !g->queue && !g->is_listing;
    if (retries || has_returned || follows_all != g->follows_all ||
        (user_version != g->user_version && is_settled)) {
        g->user_version = user_version;
        g->is_listing = g->follows_all = follows_all;
        strbuf_done(&g->listed);
        gateway_users_queue_all(g, retries, has_returned);
    }
    if (g->is_listing)
        gateway_users_list(g);
}

static void *gateway_users_open(struct sip_context *context)
{
    struct gateway_users *g = mem_zeroed(1, sizeof(*g));

    g->context = context;
    g->queue_end = &g->queue;
    g->step = (struct wheel_timer){.expired = gateway_users_step, .arg = g};
    gateway_users_tick(g);
    return g;
}

static void gateway_users_close(void *state)
{
    struct gateway_users *g = state;

    if (g->count > 0)
        gateway_users_stop_observing(g);
    for (size_t i = 0; i < g->count; i++)
        gateway_link_free(g->links[i], false);
    arena_done(&g->arena);
    free(g);
}

const struct sip_module gateway_users_module = {.is_central_only = true,
                                                .open = gateway_users_open,
                                                .tick = gateway_users_tick,
                                                .close = gateway_users_close};
