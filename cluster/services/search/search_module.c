/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/search/search_module.h"

#include <stdlib.h>

#include "base/event/loop.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_factor.h"
#include "cluster/services/directory/directory_index.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/peering/peer_user.h"
#include "proto/rpc/rpc_message.h"
#include "replication/config_watch.h"
#include "replication/read/read.h"
#include "replication/read/read_object.h"
#include "replication/read/read_peer.h"
#include "replication/replica.h"

enum { SEARCH_POLL_MS = 250 };

/* ---- The users -------------------------------------------------------------------------- */

static int search_read_remote(const struct statedb_view *view, struct span address,
                              struct arena *arena, struct directory_index_user *ret_user)
{
    const uint64_t peer = read_peer_home(view, address);
    const Peering__DirectoryEntry *entry =
        peer ? read_peer_entry(view, peer, PEERING__DIRECTORY_ENTRY__KIND__USER, address, arena)
             : NULL;

    if (!entry || !peer_user_is_searchable(entry))
        return 0;
    *ret_user = (struct directory_index_user){
        .entry = peer_user_of_entry(entry, arena),
        .person = entry->person,
        .peer = peer,
        .flags = DIRECTORY_INDEX_REMOTE |
                 (peer_user_needs_login(entry) ? DIRECTORY_INDEX_NEEDS_LOGIN : 0U)};
    return 1;
}

static const Store__Person *search_copy_person(const Store__Person *person, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    ProtobufCMessage *copy = NULL;

    if (!person)
        return NULL;
    rpc_message_pack(&person->base, &bytes);
    (void)rpc_message_unpack(&store__person__descriptor, strbuf_span(&bytes), arena, &copy);
    return (const Store__Person *)copy;
}

static bool search_has_line(const struct statedb_view *view, struct span address)
{
    READ_EACH (read_object_indexed, it, view, READ_OBJECT_LINE, READ_OBJECT_LINE_USER, address,
               NULL)
        return true;
    return false;
}

static int search_read(const struct statedb_view *view, struct span address,
                       struct arena *arena, struct directory_index_user *ret_user)
{
    READ_OWNED Store__UserRow *account = NULL;
    int rc = read_user(view, address, &account);

    if (rc != 1)
        return rc < 0 ? rc : search_read_remote(view, address, arena, ret_user);
    if (account->guest)
        return 0;
    *ret_user = (struct directory_index_user){
        .person = search_copy_person(account->person, arena),
        .flags =
            (account->is_disabled ? DIRECTORY_INDEX_DISABLED : DIRECTORY_INDEX_ENABLED) |
            (account->is_im_disabled ? DIRECTORY_INDEX_NO_IM : 0U) |
            (account->role[0] || directory_factor_of(account) ? 0U : DIRECTORY_INDEX_ORDINARY)};
    rc = directory_user_of_account(view, address, account, arena, &ret_user->entry);
    if (rc == 1) {
        ret_user->login = directory_login_facts(ret_user->entry, account);
        if (ret_user->entry->publish_phone_presence && !search_has_line(view, address))
            ret_user->flags |= DIRECTORY_INDEX_NO_LINE;
        ret_user->person =
            directory_profile_person(view, ret_user->entry, ret_user->person, arena);
    }
    /* Clients find a peer's user whom this cluster lists without IM like any other of them. */
    struct directory_index_user remote;
    if (rc == 1 && account->is_im_disabled &&
        search_read_remote(view, address, arena, &remote) == 1) {
        ret_user->flags &= ~(unsigned)DIRECTORY_INDEX_NO_IM;
        ret_user->person = remote.person ? remote.person : ret_user->person;
    }
    return rc;
}

struct search_walk {
    void (*each)(struct span address, void *arg);
    void *arg;
};

static bool search_list_remote(uint64_t peer, const Peering__DirectoryEntry *entry, void *arg)
{
    const struct search_walk *walk = arg;
    (void)peer;
    walk->each(span_text(entry->address), walk->arg);
    return true;
}

static int search_list(const struct statedb_view *view,
                       void (*each)(struct span address, void *arg), void *arg)
{
    struct search_walk walk = {each, arg};
    read_peer_entries(view, PEERING__DIRECTORY_ENTRY__KIND__USER, SPAN(""), search_list_remote,
                      &walk);
    int rc = 0;
    READ_EACH (read_users, it, view, SPAN_NONE, SIZE_MAX, &rc)
        each(it.user, arg);
    return rc;
}

/* ---- The module ------------------------------------------------------------------------- */

struct search_keeper {
    struct pool_job job;
    struct services_context *services;
    struct directory_index *index;
    struct config_watch *watch;
    struct wheel_timer timer;
    unsigned policy; /* peer_user_policy() at the last poll */
    bool is_closed;
};

static void search_wait(struct search_keeper *k)
{
    if (!k->is_closed)
        loop_timer_after(k->services->loop, &k->timer, SEARCH_POLL_MS);
}

static void search_refresh(struct pool_job *job)
{
    directory_index_refresh(CONTAINER_OF(job, struct search_keeper, job)->index);
}

static void search_refreshed(struct message *message, void *owner)
{
    struct search_keeper *k = CONTAINER_OF(message, struct search_keeper, job.done);
    (void)owner;
    search_wait(k);
    services_context_release(k->services);
}

/* The job holds the loop open. */
static void search_discarded(struct message *message)
{
    (void)message;
    abort();
}

static void search_follow_setting(struct search_keeper *k)
{
    const unsigned policy = peer_user_policy(replica_view(k->services->replica));

    if ((policy ^ k->policy) & PEER_USER_OVERRIDES_VCARD)
        directory_index_invalidate(k->index);
    k->policy = policy;
}

static void search_poll(struct wheel_timer *timer, void *arg)
{
    struct search_keeper *k = arg;

    search_follow_setting(k);
    k->job =
        (struct pool_job){.done = {.deliver = search_refreshed, .discard = search_discarded},
                          .work = search_refresh,
                          .home = k->services->loop};
    if (directory_index_is_current(k->index))
        config_watch_await(k->watch, timer, CONFIG_WATCH_FOREVER);
    else if (directory_index_submit(replica_view(k->services->replica), &k->job, SPAN("")) == 0)
        services_context_hold(k->services);
    else
        search_wait(k);
}

static void *search_open(struct services_context *services)
{
    static const struct directory_index_source source = {search_read, search_list};
    struct search_keeper *k = mem_zeroed(1, sizeof(*k));

    k->services = services;
    k->index = directory_index_new(replica_view(services->replica), &source);
    k->policy = peer_user_policy(replica_view(services->replica));
    k->watch = config_watch_open(services->replica, services->loop,
                                 CONFIG_WATCH_CLUSTER | CONFIG_WATCH_ACCOUNTS);
    k->timer = (struct wheel_timer){.expired = search_poll, .arg = k};
    search_wait(k);
    return k;
}

static void search_close(void *state)
{
    struct search_keeper *k = state;

    k->is_closed = true;
    config_watch_close(k->watch);
    wheel_cancel(loop_wheel(k->services->loop), &k->timer);
}

static void search_keeper_free(void *state)
{
    struct search_keeper *k = state;

    directory_index_free(k->index);
    free(k);
}

const struct services_module search_module = {
    .open = search_open, .close = search_close, .free = search_keeper_free};
