/* SPDX-License-Identifier: Apache-2.0 */
#include "node/push/push_service.h"

#include "base/event/loop.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/push/push_device.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "node/im/remote/remote_command.h"
#include "node/peering/peering_item.h"
#include "node/push/push_channel.h"
#include "node/xmpp/iq/iq_push.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "replication/read/read.h"
#include "replication/replica.h"

enum { NOTIFY_TEXT_MAX = 500, NOTIFY_SENDER_MAX = 256 }; /* bytes; payloads may have 4,096 */

struct notify_entry {
    uint64_t index, queued_ms;
    char *sender, *text; /* NULL: not included */
};

/* A device with queued notifications. The first one is being sent, or is next. */
struct push_target {
    struct push_target *next; /* in its channel's queue */
    struct push_service *service;
    struct push_channel *channel;
    char *name;
    struct notify_entry entries[PUSH_SERVICE_WAITING_MAX];
    size_t count;
    uint64_t last_index, sent_ms, backoff_ms;
    bool is_apns;
    struct wheel_timer timer;
};

struct push_service {
    struct im_worker *worker;
    struct webclient *client;
    struct hashmap targets, channels; /* by the names of registrations and apps */
    struct arena arena;               /* holds the settings */
    const Presenced__Admin__V1__PushSettings *settings;
    uint64_t settings_version;
    struct metric *sent, *failed, *retried, *removed;
    bool is_closed;
};

static void notify_advance(struct push_target *t);

static const struct statedb_view *notify_view(const struct push_service *s)
{
    return im_view(s->worker->im);
}

static bool notify_is_on(struct push_service *s)
{
    const uint64_t version = object_store_version(notify_view(s), &kinds_push_settings);

    if (version != s->settings_version) {
        arena_done(&s->arena);
        s->settings = push_device_settings(notify_view(s), &s->arena);
        s->settings_version = version;
    }
    return version && s->settings->enabled && !s->is_closed && s->worker->unreached.is_leading;
}

static Presenced__Admin__V1__PushDevice *notify_device(const struct push_target *t,
                                                       struct arena *arena)
{
    Presenced__Admin__V1__PushDevice *device = NULL;
    return object_store_read(notify_view(t->service), &kinds_push_device, span_text(t->name),
                             arena, &device) == 1
               ? device
               : NULL;
}

/* ---- A device's queue ------------------------------------------------------------------- */

static void notify_drop(struct push_target *t, size_t at)
{
    free(t->entries[at].sender);
    free(t->entries[at].text);
    t->count--;
    memmove(&t->entries[at], &t->entries[at + 1], (t->count - at) * sizeof(t->entries[0]));
}

static void notify_free_target(struct push_target *t)
{
    while (t->count)
        notify_drop(t, 0);
    free(t->name);
    free(t);
}

static void notify_recorded(int rc, const Store__Result *result, void *arg)
{
    (void)rc, (void)result;
    notify_advance(arg);
}

/* Completes the first notification. Records it in the registration, or removes a registration
 * whose token is invalid. */
static void notify_finish(struct push_target *t, enum push_provider_verdict verdict)
{
    CLEANUP(arena_done) struct arena arena = {0};
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    struct push_service *s = t->service;
    Presenced__Admin__V1__PushDevice *device = notify_device(t, &arena);
    const uint64_t index = t->entries[0].index;

    metric_add(verdict == PUSH_PROVIDER_SENT ? s->sent : s->failed, 1);
    notify_drop(t, 0);
    t->backoff_ms = 0;
    if (!device) {
        wheel_set(loop_wheel(s->worker->loop), &t->timer, im_worker_now_ms(s->worker));
        return;
    }
    if (verdict == PUSH_PROVIDER_DEAD_TOKEN) {
        metric_add(s->removed, 1);
        push_device_stage_removal(&batch, device);
    } else {
        device->pushed_index = index > device->pushed_index ? index : device->pushed_index;
        device->pushed_us = verdict == PUSH_PROVIDER_SENT ? wallclock_us() : device->pushed_us;
        push_device_stage(&batch, device, OBJECT_BATCH_REPLACE);
    }
    remote_command_propose(s->worker, object_batch_command(&batch), notify_recorded, t);
}

/* Drops expired and already sent notifications. Returns the registration, or NULL after freeing
 * the target. */
static Presenced__Admin__V1__PushDevice *notify_prepare(struct push_target *t,
                                                        struct arena *arena)
{
    struct push_service *s = t->service;
    Presenced__Admin__V1__PushDevice *device = notify_is_on(s) ? notify_device(t, arena) : NULL;

    while (device && t->count) {
        const bool is_expired =
            im_worker_now_ms(s->worker) - t->entries[0].queued_ms > PUSH_SERVICE_EXPIRY_MS;
        if (!is_expired && t->entries[0].index > device->pushed_index)
            return device;
        metric_add(s->failed, is_expired);
        notify_drop(t, 0);
    }
    (void)hashmap_remove(&s->targets, span_text(t->name));
    notify_free_target(t);
    return NULL;
}

/* ---- APNs and FCM ----------------------------------------------------------------------- */

static void notify_responded(const struct webclient_response *response, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct push_target *t = arg;
    struct push_service *s = t->service;
    struct push_channel *channel = t->channel;

    channel->requests--;
    if (response->outcome == WEBCLIENT_CANCELLED)
        return;
    const struct push_provider_result result =
        push_provider_read_response(t->is_apns, response, &arena);
    push_channel_note(channel, &result, t->sent_ms);
    if (result.verdict <= PUSH_PROVIDER_REFUSED) {
        notify_finish(t, result.verdict);
    } else {
        metric_add(s->retried, 1);
        t->backoff_ms = result.verdict == PUSH_PROVIDER_RETRY_DEVICE
                            ? push_channel_next_backoff(t->backoff_ms)
                            : 0;
        wheel_set(loop_wheel(s->worker->loop), &t->timer,
                  im_worker_now_ms(s->worker) + t->backoff_ms);
    }
    channel->changed(channel);
}

static void notify_request(struct push_target *t, const Presenced__Admin__V1__PushApp *app,
                           const char *bearer, struct arena *arena)
{
    struct push_service *s = t->service;
    const Presenced__Admin__V1__PushDevice *device = notify_prepare(t, arena);

    if (!device)
        return;
    if (!app || !push_provider_is_token(app, span_text(device->token))) {
        notify_finish(t, PUSH_PROVIDER_DEAD_TOKEN);
        return;
    }
    const struct push_provider_message message = {.token = device->token,
                                                  .index = t->entries[0].index,
                                                  .sender = t->entries[0].sender,
                                                  .text = t->entries[0].text,
                                                  .alert_text = s->settings->alert_text,
                                                  .now_s = wallclock_us() / 1000000};
    const struct webclient_request request =
        push_provider_request(app, bearer, &message, arena);
    t->is_apns = push_provider_is_apns(app);
    t->sent_ms = im_worker_now_ms(s->worker);
    t->channel->requests++;
    webclient_send(s->client, &request, notify_responded, t);
}

static void notify_run_channel(struct push_channel *c)
{
    while (c->first) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        struct push_target *t = c->first;
        Presenced__Admin__V1__PushApp *app = NULL;
        const int rc = object_store_read(im_view(c->worker->im), &kinds_push_app,
                                         strbuf_span(&c->name), &arena, &app);
        const bool is_wanted = rc == 1 && notify_is_on(t->service);
        const char *bearer = is_wanted ? push_channel_acquire(c, app) : NULL;
        if (is_wanted && !bearer)
            return;
        c->first = t->next;
        notify_request(t, is_wanted ? app : NULL, bearer, &arena);
    }
}

static struct push_channel *notify_channel(struct push_service *s, const char *app)
{
    struct push_channel *c = hashmap_find(&s->channels, span_text(app));

    if (!s->client)
        s->client = webclient_new(s->worker->loop);
    if (!c) {
        c = mem_zeroed(1, sizeof(*c));
        *c = (struct push_channel){
            .worker = s->worker, .client = s->client, .changed = notify_run_channel};
        strbuf_add_text(&c->name, app);
        (void)hashmap_set(&s->channels, span_text(app), c);
    }
    return c;
}

/* ---- Dispatch --------------------------------------------------------------------------- */

static void notify_advance(struct push_target *t)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct push_service *s = t->service;
    const Presenced__Admin__V1__PushDevice *device = notify_prepare(t, &arena);

    if (device && device->app[0]) {
        struct push_channel *c = t->channel = notify_channel(s, device->app);
        t->next = NULL;
        *(c->first ? &c->last->next : &c->first) = t;
        c->last = t;
        notify_run_channel(c);
    } else if (device && push_device_permits(s->settings, span_text(device->service))) {
        const struct notify_entry *entry = &t->entries[0];
        iq_push_publish(s->worker, device, entry->sender,
                        entry->text ? entry->text : s->settings->alert_text);
        notify_finish(t, PUSH_PROVIDER_SENT);
    } else if (device) {
        notify_finish(t, PUSH_PROVIDER_REFUSED);
    }
}

static void notify_due(struct wheel_timer *timer, void *arg)
{
    (void)timer;
    notify_advance(arg);
}

static char *notify_copy(bool is_included, struct span text, size_t max)
{
    const struct span cut = utf8_cut(text, max);
    return is_included && text.size ? mem_text(cut.ptr, cut.size) : NULL;
}

static void notify_queue(struct push_service *s, const char *name, uint64_t index,
                         struct span sender, struct span text)
{
    struct push_target *t = hashmap_find(&s->targets, span_text(name));
    const bool is_new = !t;

    if (is_new && hashmap_count(&s->targets) >= PUSH_SERVICE_TARGETS_MAX) {
        metric_add(s->failed, 1);
        return;
    }
    if (is_new) {
        t = mem_zeroed(1, sizeof(*t));
        t->service = s;
        t->name = mem_text(name, strlen(name));
        t->timer = (struct wheel_timer){.expired = notify_due, .arg = t};
        (void)hashmap_set(&s->targets, span_text(name), t);
    }
    if (index <= t->last_index)
        return;
    if (t->count == PUSH_SERVICE_WAITING_MAX) {
        metric_add(s->failed, 1);
        notify_drop(t, 1);
    }
    t->last_index = index;
    t->entries[t->count++] = (struct notify_entry){
        .index = index,
        .queued_ms = im_worker_now_ms(s->worker),
        .sender = notify_copy(s->settings->include_sender, sender, NOTIFY_SENDER_MAX),
        .text = notify_copy(s->settings->include_text, text, NOTIFY_TEXT_MAX)};
    if (is_new) /* defer: this runs inside the change feed */
        wheel_set(loop_wheel(s->worker->loop), &t->timer, im_worker_now_ms(s->worker));
}

/* Returns false for a message without anything to read, such as a receipt. */
static bool notify_read_text(const Store__MessageRow *message, struct arena *arena,
                             struct span *ret_text)
{
    const struct xml_node *content = peering_item_parse(message->body, arena);
    const struct xml_node *body =
        content ? xml_node_child(content, "body", XMPP_NS_CLIENT) : NULL;
    const bool is_encrypted = content && xml_node_child(content, "encrypted", NULL);

    *ret_text = body && !is_encrypted ? xml_node_text(body, arena) : SPAN_NONE;
    return body || is_encrypted;
}

static bool notify_is_connected(struct im_worker *w, struct span user, const char *resource)
{
    const struct user *u = user_find(w, user);
    const struct live_session *l = u ? user_live(u, span_text(resource)) : NULL;
    return l && l->has_client;
}

static void notify_message(void *arg, struct span user, uint64_t index, bool is_unacknowledged)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct push_service *s = arg;
    Store__MessageRow *message = NULL;
    Store__UserRow *account = NULL;
    struct span text;

    if (!notify_is_on(s))
        return;
    const struct push_device_list list = push_device_list(notify_view(s), user, &arena);
    if (list.count && read_message(notify_view(s), index, &message) == 1 &&
        read_user(notify_view(s), user, &account) == 1 && !account->is_disabled &&
        !account->is_im_disabled && !span_equal(im_bare(span_text(message->from)), user) &&
        notify_read_text(message, &arena, &text)) {
        for (size_t i = 0; i < list.count; i++) {
            const Presenced__Admin__V1__PushDevice *device = list.devices[i];
            if (index > device->pushed_index &&
                device->user_created_us == account->created_us &&
                (is_unacknowledged || !notify_is_connected(s->worker, user, device->resource)))
                notify_queue(s, device->name, index, im_bare(span_text(message->from)), text);
        }
    }
    store__message_row__free_unpacked(message, NULL);
    store__user_row__free_unpacked(account, NULL);
}

/* ---- The service ------------------------------------------------------------------------ */

struct push_service *push_service_open(struct im *im, unsigned worker_index)
{
    struct im_worker *w = im->workers[worker_index];
    static const char help[] = "Push notifications, by outcome of the attempt.";
    struct push_service *s = mem_zeroed(1, sizeof(*s));

    s->worker = w;
    s->sent = metric_counter("push_notifications_total", help, "outcome", "sent");
    s->failed = metric_counter("push_notifications_total", help, "outcome", "failed");
    s->retried = metric_counter("push_notifications_total", help, "outcome", "retried");
    s->removed = metric_counter("push_registrations_removed_total",
                                "Push registrations that their provider called invalid.");
    push_trigger_attach(&w->unreached, notify_message, s);
    return s;
}

void push_service_close(struct push_service *s)
{
    struct wheel *wheel = loop_wheel(s->worker->loop);
    void *value = NULL;

    s->is_closed = true;
    push_trigger_attach(&s->worker->unreached, NULL, NULL);
    webclient_free(STEAL(s->client));
    for (size_t at = 0; hashmap_next(&s->targets, &at, NULL, &value);)
        wheel_cancel(wheel, &((struct push_target *)value)->timer);
    for (size_t at = 0; hashmap_next(&s->channels, &at, NULL, &value);)
        wheel_cancel(wheel, &((struct push_channel *)value)->timer);
}

void push_service_free(struct push_service *s)
{
    void *value = NULL;

    if (!s)
        return;
    for (size_t at = 0; hashmap_next(&s->targets, &at, NULL, &value);)
        notify_free_target(value);
    for (size_t at = 0; hashmap_next(&s->channels, &at, NULL, &value);) {
        struct push_channel *c = value;
        strbuf_done(&c->name);
        strbuf_wipe(&c->bearer);
        free(c);
    }
    hashmap_done(&s->targets);
    hashmap_done(&s->channels);
    arena_done(&s->arena);
    free(s);
}
