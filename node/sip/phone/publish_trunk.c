/* SPDX-License-Identifier: Apache-2.0 */
#include "node/sip/phone/publish_trunk.h"

#include "base/sys/metric.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/telephony/phone/phone_host.h"
#include "cluster/services/telephony/phone/phone_state.h"
#include "node/sip/phone/line_watch.h"
#include "node/sip/phone/phone_document.h"
#include "node/sip/phone/phone_publisher.h"
#include "replication/replica.h"

struct publish_trunk {
    struct sip_context *context;
    struct line_watch *watch;          /* only on the leader */
    struct phone_publisher *publisher; /* only on the leader, with a publish trunk */
    uint64_t version;                  /* of the publish trunk; 0: there is none */
    struct metric *is_up, *user_count;
};

static const struct statedb_view *trunk_view(const struct publish_trunk *trunk)
{
    return replica_view(trunk->context->replica);
}

/* ---- Users ------------------------------------------------------------------------------ */

static void trunk_publish_user(struct publish_trunk *trunk, struct span address, uint32_t flags)
{
    CLEANUP(arena_done) struct arena arena = {0};
    Admin__EndUser *user = NULL;

    if (directory_user_by_address(trunk_view(trunk), address, &arena, &user) != 1 ||
        !user->publish_phone_presence || user->disabled)
        return;
    const char *id = directory_user_fold_id(span_text(user->name), &arena);
    if (!id)
        return;
    struct presence_state *calls =
        flags & (PHONE_STATE_BUSY | PHONE_STATE_RINGING)
            ? phone_document_calls(trunk_view(trunk),
                                   phone_line_by_user(trunk_view(trunk), address, &arena))
            : NULL;
    phone_publisher_set(trunk->publisher, id, flags & ~(uint32_t)PHONE_STATE_CLIENT_DND, calls);
    presence_state_unref(calls);
}

static void trunk_line_changed(void *arg, const Admin__Line *line)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct publish_trunk *trunk = arg;

    for (size_t i = 0; trunk->version && i < line->n_users; i++) {
        const struct span address = span_text(line->users[i]);
        const struct phone_line_list lines =
            phone_line_by_user(trunk_view(trunk), address, &arena);
        uint32_t flags = PHONE_STATE_UNREGISTERED;
        for (size_t k = 0; k < lines.count; k++)
            flags = phone_state_merge(flags, line_watch_flags(trunk->watch, lines.at[k]));
        trunk_publish_user(trunk, address, flags);
    }
}

struct trunk_census {
    const struct line_watch *watch;
    struct hashmap users; /* address to uint32_t flags, in the arena */
    struct arena arena;
};

static void trunk_census_add(struct trunk_census *census, const Admin__Line *line)
{

    for (size_t i = 0; i < line->n_users; i++) {
        uint32_t *flags = hashmap_find(&census->users, span_text(line->users[i]));
        if (!flags) {
            flags = arena_zeroed(&census->arena, sizeof(*flags));
            *flags = PHONE_STATE_UNREGISTERED;
            (void)hashmap_set(&census->users, span_text(line->users[i]), flags);
        }
        *flags = phone_state_merge(*flags, line_watch_flags(census->watch, line));
    }
}

static void trunk_publish_all(struct publish_trunk *trunk)
{
    struct trunk_census census = {.watch = trunk->watch};
    struct span address;
    void *flags = NULL;
    int rc = 0;

    OBJECT_EACH (kinds_phone_line, line, trunk_view(trunk), &rc)
        trunk_census_add(&census, line);
    if (rc == 0) {
        phone_publisher_begin_sweep(trunk->publisher);
        for (size_t at = 0; hashmap_next(&census.users, &at, &address, &flags);)
            trunk_publish_user(trunk, address, *(uint32_t *)flags);
        phone_publisher_sweep(trunk->publisher, PHONE_STATE_UNREGISTERED);
    }
    hashmap_done(&census.users);
    arena_done(&census.arena);
}

/* ---- The trunk -------------------------------------------------------------------------- */

static void trunk_configure(struct publish_trunk *trunk, const Admin__SipTrunk *object,
                            struct arena *arena)
{
    struct phone_publisher_destination destinations[OBJECT_LIST_MAX];
    struct phone_publisher_config config = {
        .name = object->name, .destinations = destinations, .expires = object->expires};

    for (size_t i = 0; i < object->n_destinations && i < OBJECT_LIST_MAX; i++) {
        CLEANUP(strbuf_done) struct strbuf hop = {0};
        uint16_t port = 0;
        const char *host = phone_host_split(object->destinations[i], arena, &port);
        phone_document_next_hop(&hop, host, port, object->transport);
        destinations[config.destination_count++] =
            (struct phone_publisher_destination){host, arena_text(arena, strbuf_span(&hop))};
    }
    if (trunk->publisher)
        phone_publisher_configure(trunk->publisher, &config);
    else
        trunk->publisher = phone_publisher_new(trunk->context, &config);
    trunk->version = object->version;
}

static void trunk_all_changed(void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct publish_trunk *trunk = arg;
    const Admin__SipTrunk *object = NULL;

    if (OBJECT_FIND(trunk_view(trunk), kinds_phone_trunk, "is_publish_trunk", SPAN("true"),
                    &arena, &object) != 1) {
        if (trunk->publisher) { /* back-end subscriptions may still carry the state */
            phone_publisher_begin_sweep(trunk->publisher);
            phone_publisher_sweep(trunk->publisher, PHONE_PUBLISHER_REMOVE);
        }
        trunk->version = 0;
        return;
    }
    if (object->version != trunk->version)
        trunk_configure(trunk, object, &arena);
    trunk_publish_all(trunk);
}

static void trunk_store_status(struct publish_trunk *trunk, struct phone_publisher_status now)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    Admin__TrunkStatus status = ADMIN__TRUNK_STATUS__INIT;
    const Admin__TrunkStatus *stored = NULL;

    if (OBJECT_READ(trunk_view(trunk), kinds_phone_trunk_status, SPAN(OBJECT_SINGLETON_NAME),
                    &arena, &stored) == 1 &&
        stored->trunk_version == trunk->version && stored->is_up == now.is_up &&
        strcmp(stored->text, now.text) == 0)
        return;
    status.name = arena_text(&arena, SPAN(OBJECT_SINGLETON_NAME));
    status.trunk_version = trunk->version;
    status.is_up = now.is_up;
    status.text = arena_text(&arena, span_text(now.text));
    (void)object_batch_put(&batch, &kinds_phone_trunk_status, &status, OBJECT_BATCH_PUT);
    replica_append(trunk->context->replica, object_batch_command(&batch));
}

static void trunk_stop(struct publish_trunk *trunk)
{
    line_watch_free(STEAL(trunk->watch));
    phone_publisher_free(STEAL(trunk->publisher));
    trunk->version = 0;
}

static void trunk_tick(void *state)
{
    struct publish_trunk *trunk = state;
    struct phone_publisher_status status = {.text = ""};
    struct replica_status replica;

    replica_status(trunk->context->replica, &replica);
    if (!replica.is_leader)
        trunk_stop(trunk);
    else if (!trunk->watch && replica.is_ready)
        trunk->watch = line_watch_new(
            trunk->context,
            &(struct line_watch_events){trunk_line_changed, trunk_all_changed, trunk});
    if (trunk->publisher)
        status = phone_publisher_status(trunk->publisher);
    metric_set(trunk->is_up, status.is_up);
    metric_set(trunk->user_count, (double)status.user_count);
    if (trunk->version)
        trunk_store_status(trunk, status);
}

static void *trunk_open(struct sip_context *context)
{
    struct publish_trunk *trunk = mem_zeroed(1, sizeof(*trunk));

    trunk->context = context;
    trunk->is_up = metric_gauge(
        "phone_trunk_up", "1 on the leader while the publish trunk's destination answers.");
    trunk->user_count =
        metric_gauge("phone_trunk_users", "Users whom this node publishes over the trunk.");
    trunk_tick(trunk);
    return trunk;
}

static void trunk_close(void *state)
{
    trunk_stop(state);
    free(state);
}

const struct sip_module publish_trunk_module = {
    .is_telephony_only = true, .open = trunk_open, .tick = trunk_tick, .close = trunk_close};
