/* SPDX-License-Identifier: Apache-2.0 */
#include "node/push/push_service.h"

#include "base/event/loop.h"
#include "base/sys/failed_read.h"
#include "base/sys/metric.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/directory/directory_profile.h"
#include "cluster/services/object/object_store.h"
#include "cluster/services/object/outbound_proxy.h"
#include "cluster/services/push/push_device.h"
#include "node/im/core/im_commit.h"
#include "node/im/core/im_worker.h"
#include "node/push/push_channel.h"
#include "node/push/push_progress.h"
#include "node/push/push_select.h"
#include "node/xmpp/iq/iq_push.h"
#include "replication/read/read_room.h"

enum { NOTIFY_TEXT_MAX = 500, NOTIFY_SENDER_MAX = 256 }; /* bytes; payloads may have 4,096 */

/* A device that was notified within this time may have used up its own quota. */
enum { NOTIFY_BUSY_US = 60 * 1000 * 1000 };

struct notify_entry {
    struct push_select_notice notice;
    char *sender;
    char *text; /* NULL: not included */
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
    enum push_provider provider;
    bool is_busy;    /* see NOTIFY_BUSY_US */
    bool is_waiting; /* the timer runs until the first notification is due */
    struct wheel_timer timer;
};

struct push_service {
    struct im_worker *worker;
    struct hashmap targets, channels; /* by the names of registrations and apps */
    struct arena arena;               /* holds the settings */
    const Admin__PushSettings *settings;
    uint64_t settings_version;
    struct push_progress progress;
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
    const uint64_t mark = failed_read_mark();
    const uint64_t version = object_store_version(notify_view(s), &kinds_push_settings);

    if (version != s->settings_version) {
        arena_done(&s->arena);
        s->settings = push_device_settings(notify_view(s), &s->arena);
        s->settings_version = failed_read_since(mark) ? UINT64_MAX : version;
        push_trigger_set_push(&s->worker->unreached, version && s->settings->enabled);
    }
    return version && s->settings->enabled && !s->is_closed && s->worker->unreached.is_leading;
}

static Admin__PushDevice *notify_device(const struct push_target *t, struct arena *arena)
{
    return push_progress_read(&t->service->progress, span_text(t->name), arena);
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

static void notify_removed(int rc, const Store__Result *result, void *arg)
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
    const Admin__PushDevice *device = notify_device(t, &arena);
    const uint64_t index = t->entries[0].notice.index;

    metric_add(verdict == PUSH_PROVIDER_SENT ? s->sent : s->failed, 1);
    if (device && verdict == PUSH_PROVIDER_SENT &&
        t->entries[0].notice.kind == PUSH_CONTENT_CALL)
        push_select_report_ringing(s->worker, device, index);
    notify_drop(t, 0);
    t->backoff_ms = 0;
    if (device && verdict == PUSH_PROVIDER_DEAD_TOKEN) {
        metric_add(s->removed, 1);
        push_device_stage_removal(&batch, device);
        im_commit(s->worker, object_batch_command(&batch), notify_removed, t);
        return;
    }
    push_progress_add(&s->progress, span_text(t->name), index,
                      verdict == PUSH_PROVIDER_SENT ? wallclock_us() : 0);
    loop_timer_after(s->worker->loop, &t->timer, 0);
}

static bool notify_is_call(const struct notify_entry *entry)
{
    return entry->notice.kind == PUSH_CONTENT_CALL;
}

static bool notify_is_withdrawn(const struct push_target *t, const struct notify_entry *entry)
{
    return push_select_is_withdrawn(t->service->worker, address_bare_of(span_text(t->name)),
                                    span_text(entry->sender), &entry->notice);
}

/* Drops expired, withdrawn and already sent notifications. Returns the registration if the
 * first one is due. Otherwise returns NULL, after setting the timer or freeing the target. */
static Admin__PushDevice *notify_prepare(struct push_target *t, struct arena *arena)
{
    struct push_service *s = t->service;
    const uint64_t now_ms = im_worker_now_ms(s->worker);
    Admin__PushDevice *device = notify_is_on(s) ? notify_device(t, arena) : NULL;

    for (; device && t->count; notify_drop(t, 0)) {
        const struct notify_entry *entry = &t->entries[0];
        if (entry->notice.index <= device->pushed_index || notify_is_withdrawn(t, entry))
            continue;
        if (now_ms < entry->notice.due_ms) {
            t->is_waiting = true;
            wheel_set(loop_wheel(s->worker->loop), &t->timer, entry->notice.due_ms);
            return NULL;
        }
        if (now_ms - entry->notice.due_ms <=
            (notify_is_call(entry) ? PUSH_SERVICE_CALL_TTL_S * 1000 : PUSH_SERVICE_EXPIRY_MS))
            return device;
        metric_add(s->failed, 1);
    }
    (void)hashmap_remove(&s->targets, span_text(t->name));
    notify_free_target(t);
    return NULL;
}

/* NULL: not included. */
static const char *notify_sender(const struct push_service *s, const struct notify_entry *entry,
                                 struct arena *arena)
{
    return s->settings->include_sender
               ? arena_text(arena, utf8_cut(span_text(entry->sender), NOTIFY_SENDER_MAX))
               : NULL;
}

/* "NAME", or "NICKNAME, ROOM". NULL: the sender is not included, or has no name. */
static const char *notify_title(const struct push_service *s, const struct notify_entry *entry,
                                struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf title = {0};
    const struct statedb_view *view = notify_view(s);
    const struct span sender = span_text(entry->sender), nick = im_resource(sender);
    READ_OWNED Store__RoomRow *room = NULL;

    if (!s->settings->include_sender)
        return NULL;
    if (read_room(view, address_bare_of(sender), &room) != 1)
        strbuf_add(&title, directory_profile_roster_name(
                               view, directory_profile_visibility(view), sender, false, arena));
    else if (room->config && room->config->name[0])
        strbuf_printf(&title, "%.*s%s%s", SPAN_ARG(nick), nick.size ? ", " : "",
                      room->config->name);
    return title.size ? arena_text(arena, utf8_cut(strbuf_span(&title), NOTIFY_SENDER_MAX))
                      : NULL;
}

static const char *notify_alert(const struct push_service *s, const struct notify_entry *entry)
{
    if (entry->notice.kind == PUSH_CONTENT_MISSED_CALL)
        return s->settings->missed_call_text;
    return notify_is_call(entry) ? s->settings->call_text : s->settings->alert_text;
}

/* ---- APNs, FCM and Web Push ------------------------------------------------------------- */

/* Returns the device's own delay before a retry. The channel may add that of the app. */
static uint64_t notify_back_off(struct push_target *t,
                                const struct push_provider_result *result)
{
    const uint64_t asked_ms = MIN(result->wait_s, PUSH_CHANNEL_WAIT_MAX_S) * 1000ULL;

    if (result->verdict != PUSH_PROVIDER_RETRY && result->verdict != PUSH_PROVIDER_RETRY_DEVICE)
        return 0;
    t->backoff_ms = push_channel_next_backoff(t->backoff_ms);
    return MAX(asked_ms, t->backoff_ms);
}

static void notify_responded(const struct http_client_response *response, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct push_target *t = arg;
    struct push_service *s = t->service;
    struct push_channel *channel = t->channel;

    channel->requests--;
    if (response->outcome == HTTP_CLIENT_CANCELLED)
        return;
    struct push_provider_result result =
        push_provider_read_response(t->provider, response, &arena);
    push_channel_judge_token(channel, &result);
    /* Users choose their Web Push endpoints, whose failures must not pause other users. */
    push_channel_note(channel, &result, t->sent_ms,
                      t->provider != PUSH_PROVIDER_WEB && t->backoff_ms == 0 &&
                          !(result.is_over_quota && t->is_busy));
    if (result.verdict <= PUSH_PROVIDER_REFUSED) {
        notify_finish(t, result.verdict);
    } else {
        metric_add(s->retried, 1);
        loop_timer_after(s->worker->loop, &t->timer, notify_back_off(t, &result));
    }
    channel->changed(channel);
}

static void notify_request(struct push_target *t, const Admin__PushApp *app, const char *bearer,
                           struct arena *arena)
{
    struct push_service *s = t->service;
    const Admin__PushDevice *device = notify_prepare(t, arena);

    if (!device)
        return;
    if (!app || !push_provider_is_token(app, span_text(device->token))) {
        notify_finish(t, PUSH_PROVIDER_DEAD_TOKEN);
        return;
    }
    const struct notify_entry *entry = &t->entries[0];
    const struct push_provider_message message = {
        .token = device->token,
        .keys = device->options,
        .index = entry->notice.index,
        .archive_tag = entry->notice.archive_tag,
        .type = push_content_name(entry->notice.kind),
        .sender = notify_sender(s, entry, arena),
        .title = push_device_is_browser(device) ? notify_title(s, entry, arena) : NULL,
        .text = entry->text,
        .alert_text = notify_alert(s, entry),
        .ttl_s = notify_is_call(entry) ? PUSH_SERVICE_CALL_TTL_S : PUSH_SERVICE_TTL_S,
        .now_s = wallclock_us() / 1000000};
    struct http_client_request request = push_provider_request(app, bearer, &message, arena);
    request.proxy = outbound_proxy_read(notify_view(s), arena);
    t->provider = push_provider_of(app);
    t->is_busy = device->pushed_us + NOTIFY_BUSY_US > wallclock_us();
    t->sent_ms = im_worker_now_ms(s->worker);
    t->channel->requests++;
    http_client_send(t->channel->client, &request, notify_responded, t);
}

static void notify_run_channel(struct push_channel *c)
{
    while (c->first) {
        CLEANUP(arena_wipe) struct arena arena = {0};
        struct push_target *t = c->first;
        Admin__PushApp *app = NULL;
        const int rc = OBJECT_READ(im_view(c->worker->im), kinds_push_app,
                                   strbuf_span(&c->name), &arena, &app);
        const bool is_wanted = rc == 1 && notify_is_on(t->service);
        const Admin__PushDevice *browser =
            is_wanted && push_provider_of(app) == PUSH_PROVIDER_WEB ? notify_device(t, &arena)
                                                                    : NULL;
        const char *origin = browser ? push_provider_web_origin(browser->token, &arena) : "";
        const char *bearer = is_wanted ? push_channel_acquire(c, app, origin) : NULL;
        if (is_wanted && !bearer)
            return;
        c->first = t->next;
        notify_request(t, is_wanted ? app : NULL, bearer, &arena);
    }
}

static struct push_channel *notify_channel(struct push_service *s,
                                           const Admin__PushDevice *device)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    CLEANUP(strbuf_done) struct strbuf key = {0};
    const Admin__PushApp *app = NULL;
    const char *host = NULL;

    if (push_device_is_browser(device) &&
        OBJECT_READ(notify_view(s), kinds_push_app, span_text(device->app), &arena, &app) == 1)
        host = push_provider_web_host(app, span_text(device->token));
    strbuf_printf(&key, "%s\n%s", device->app, host ? host : "");
    struct push_channel *c = hashmap_find(&s->channels, strbuf_span(&key));
    if (!c) {
        c = mem_zeroed(1, sizeof(*c));
        *c = (struct push_channel){.worker = s->worker, .changed = notify_run_channel};
        strbuf_add_text(&c->name, device->app);
        strbuf_add_text(&c->host, host ? host : "");
        (void)hashmap_set(&s->channels, strbuf_span(&key), c);
    }
    return c;
}

/* ---- Dispatch --------------------------------------------------------------------------- */

static void notify_advance(struct push_target *t)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct push_service *s = t->service;
    const Admin__PushDevice *device = notify_prepare(t, &arena);

    if (device && device->app[0]) {
        struct push_channel *c = t->channel = notify_channel(s, device);
        t->next = NULL;
        *(c->first ? &c->last->next : &c->first) = t;
        c->last = t;
        notify_run_channel(c);
    } else if (device && push_device_permits(s->settings, span_text(device->service))) {
        const struct notify_entry *entry = &t->entries[0];
        iq_push_publish(s->worker, device, notify_sender(s, entry, &arena),
                        entry->text ? entry->text : notify_alert(s, entry));
        notify_finish(t, PUSH_PROVIDER_SENT);
    } else if (device) {
        notify_finish(t, PUSH_PROVIDER_REFUSED);
    }
}

static void notify_due(struct wheel_timer *timer, void *arg)
{
    struct push_target *t = arg;
    (void)timer;
    t->is_waiting = false;
    notify_advance(t);
}

/* Makes room for a notification. A busy room takes one place, so that it displaces no chat. The
 * first notification stays, because it may be in flight. */
static void notify_make_space(struct push_target *t, enum push_content_kind kind)
{
    for (size_t at = 1; kind == PUSH_CONTENT_ROOM && at < t->count; at++)
        if (t->entries[at].notice.kind == PUSH_CONTENT_ROOM)
            notify_drop(t, at);
    if (t->count < PUSH_SERVICE_WAITING_MAX)
        return;
    metric_add(t->service->failed, !t->is_waiting && !notify_is_withdrawn(t, &t->entries[1]));
    notify_drop(t, 1);
}

static void notify_queue(void *arg, const char *name, const struct push_select_notice *notice,
                         struct span sender, struct span text)
{
    struct push_service *s = arg;
    struct push_target *t = hashmap_find(&s->targets, span_text(name));
    const struct span shown = utf8_cut(text, NOTIFY_TEXT_MAX);

    if (!t && hashmap_count(&s->targets) >= PUSH_SERVICE_TARGETS_MAX) {
        metric_add(s->failed, 1);
        return;
    }
    if (!t) {
        t = mem_zeroed(1, sizeof(*t));
        t->service = s;
        t->name = mem_text(name, strlen(name));
        t->timer = (struct wheel_timer){.expired = notify_due, .arg = t};
        t->is_waiting = true;
        (void)hashmap_set(&s->targets, span_text(name), t);
    }
    if (notice->index <= t->last_index)
        return;
    notify_make_space(t, notice->kind);
    t->last_index = notice->index;
    t->entries[t->count++] = (struct notify_entry){
        .notice = *notice,
        .sender = mem_text(sender.ptr, sender.size),
        .text =
            s->settings->include_text && shown.size ? mem_text(shown.ptr, shown.size) : NULL};
    for (size_t at = 0; at < t->count; at++) /* a call does not wait behind a message */
        if (t->entries[at].notice.due_ms > notice->due_ms)
            t->entries[at].notice.due_ms = notice->due_ms;
    if (t->is_waiting) /* also if it is due: this runs inside the change feed */
        wheel_set(loop_wheel(s->worker->loop), &t->timer, t->entries[0].notice.due_ms);
}

static void notify_event(void *arg, const struct push_trigger_event *event)
{
    struct push_service *s = arg;

    if (notify_is_on(s))
        push_select_devices(s->worker, s->settings, event, notify_queue, s);
}

/* ---- The service ------------------------------------------------------------------------ */

struct push_service *push_service_open(struct im *im, unsigned worker_index)
{
    struct im_worker *w = im->workers[worker_index];
    static const char help[] = "Push notifications, by outcome of the attempt.";
    struct push_service *s = mem_zeroed(1, sizeof(*s));

    s->worker = s->progress.worker = w;
    s->sent = metric_counter("push_notifications_total", help, "outcome", "sent");
    s->failed = metric_counter("push_notifications_total", help, "outcome", "failed");
    s->retried = metric_counter("push_notifications_total", help, "outcome", "retried");
    s->removed = metric_counter("push_registrations_removed_total",
                                "Push registrations that their provider called invalid.");
    push_trigger_attach(&w->unreached, notify_event, s);
    return s;
}

void push_service_close(struct push_service *s)
{
    struct wheel *wheel = loop_wheel(s->worker->loop);
    void *value = NULL;

    s->is_closed = true;
    push_progress_close(&s->progress);
    push_trigger_attach(&s->worker->unreached, NULL, NULL);
    for (size_t at = 0; hashmap_next(&s->targets, &at, NULL, &value);)
        wheel_cancel(wheel, &((struct push_target *)value)->timer);
    for (size_t at = 0; hashmap_next(&s->channels, &at, NULL, &value);) {
        struct push_channel *c = value;
        http_client_free(STEAL(c->client));
        wheel_cancel(wheel, &c->timer);
    }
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
        strbuf_done(&c->host);
        strbuf_done(&c->origin);
        strbuf_wipe(&c->bearer);
        free(c);
    }
    push_progress_done(&s->progress);
    hashmap_done(&s->targets);
    hashmap_done(&s->channels);
    arena_done(&s->arena);
    free(s);
}
