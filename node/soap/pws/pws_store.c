/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_store.h"

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "node/soap/pws/pws_callback.h"

/* ---- Queries ---------------------------------------------------------------------------- */

static void pws_store_key(struct strbuf *key, enum pws_kind kind, uint32_t id)
{
    strbuf_add_byte(key, (char)kind);
    strbuf_add_number(key, id);
}

/* An application has any number of sessions, and one for each end user. */
static void pws_store_session_key(struct strbuf *key, const char *application, const char *user,
                                  const char *uid)
{
    strbuf_printf(key, "%c%s\n%s", PWS_SESSION, application, user[0] ? user : uid);
}

static struct pws_entry *pws_store_lookup(const struct pws_service *service,
                                          const struct strbuf *key, const char *uid)
{
    const struct record *r = record_table_find(service->table, strbuf_span(key));
    struct pws_entry *e = r ? r->data : NULL;
    return e && (!uid || strcmp(e->value->uid, uid) == 0) ? e : NULL;
}

struct pws_entry *pws_store_find(const struct pws_service *service, enum pws_kind kind,
                                 uint32_t id, const char *uid)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    pws_store_key(&key, kind, id);
    return pws_store_lookup(service, &key, uid);
}

struct pws_entry *pws_store_find_session(const struct pws_service *service,
                                         const char *application, const char *user,
                                         const char *uid)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    pws_store_session_key(&key, application, user, uid ? uid : "");
    return pws_store_lookup(service, &key, uid);
}

struct pws_entry *pws_store_first_child(const struct pws_entry *session)
{
    return hashmap_find(&session->service->children, span_text(session->value->uid));
}

struct pws_entry *pws_store_next(const struct pws_service *service, enum pws_kind kind,
                                 size_t *position)
{
    const struct record *r = NULL;
    while ((r = record_table_next(service->table, position)))
        if (r->data && r->key.ptr[0] == (char)kind)
            return r->data;
    return NULL;
}

uint32_t pws_store_free_id(struct pws_service *service, enum pws_kind kind)
{
    uint32_t id = kind == PWS_SUBSCRIPTION ? service->subscriptions_below : 0;
    while (pws_store_find(service, kind, id + 1, NULL))
        id++;
    if (kind == PWS_SUBSCRIPTION)
        service->subscriptions_below = id;
    return id + 1;
}

char *pws_store_new_uid(struct arena *arena)
{
    uint8_t random[8];
    char digits[2 * sizeof(random)];
    entropy_fill(random, sizeof(random));
    return arena_text(arena, hex_write(span_of(random, sizeof(random)), digits));
}

uint64_t pws_store_left_ms(const struct pws_entry *e)
{
    const uint64_t now_ms = loop_now_ms(e->service->web.loop);
    return e->record->expires_ms > now_ms ? e->record->expires_ms - now_ms : 0;
}

struct span *pws_store_contacts(const Live__PwsRecord *value, struct arena *arena)
{
    struct span *contacts = arena_zeroed(arena, value->n_contacts * sizeof(*contacts));
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *domain = "";
    for (size_t i = 0; i < value->n_contacts; i++) {
        const char *own = strchr(value->contacts[i], '@');
        strbuf_clear(&text);
        strbuf_add_text(&text, value->contacts[i]);
        strbuf_add_text(&text, own ? "" : domain);
        domain = own ? own : domain;
        contacts[i] = arena_copy(arena, strbuf_span(&text));
    }
    return contacts;
}

void pws_store_set_contacts(Live__PwsRecord *value, const struct span *contacts, size_t count,
                            struct arena *arena)
{
    struct span domain = SPAN_NONE;
    value->contacts = (char **)arena_zeroed(arena, count * sizeof(char *));
    value->n_contacts = count;
    for (size_t i = 0; i < count; i++) {
        const size_t at = span_index(contacts[i], '@');
        const bool is_same = span_equal(span_from(contacts[i], at), domain);
        value->contacts[i] =
            arena_text(arena, is_same ? span_first(contacts[i], at) : contacts[i]);
        domain = span_from(contacts[i], at);
    }
}

/* ---- Entries ---------------------------------------------------------------------------- */

static size_t *pws_store_counter(const struct pws_entry *e)
{
    if (e->kind == PWS_SESSION)
        return &e->service->session_count;
    if (e->kind == PWS_ENDPOINT)
        return &e->service->endpoint_count;
    return e->kind == PWS_SUBSCRIPTION ? &e->service->subscription_count : NULL;
}

static void pws_store_link(struct pws_entry *e, Live__PwsRecord *value)
{
    e->value = value;
    e->service->contact_count += value->n_contacts;
    if (pws_store_counter(e))
        ++*pws_store_counter(e);
    e->former = NULL;
    e->next = value->session_uid[0]
                  ? hashmap_set(&e->service->children, span_text(value->session_uid), e)
                  : NULL;
    if (e->next)
        e->next->former = e;
}

static void pws_store_unlink(struct pws_entry *e)
{
    const struct span parent = span_text(e->value->session_uid);
    e->service->contact_count -= e->value->n_contacts;
    if (pws_store_counter(e))
        --*pws_store_counter(e);
    if (e->next)
        e->next->former = e->former;
    if (e->former)
        e->former->next = e->next;
    else if (e->next)
        (void)hashmap_set(&e->service->children, parent, e->next);
    else
        (void)hashmap_remove(&e->service->children, parent);
    live__pws_record__free_unpacked(STEAL(e->value), NULL);
}

static void pws_store_detach(struct record *r)
{
    struct pws_entry *e = STEAL(r->data);
    if (!e)
        return;
    if (e->kind == PWS_SUBSCRIPTION && e->id > 0 && e->id <= e->service->subscriptions_below)
        e->service->subscriptions_below = e->id - 1;
    wheel_cancel(loop_wheel(e->service->web.loop), &e->timer);
    pws_watch_free(e->watch);
    strbuf_done(&e->queue);
    pws_store_unlink(e);
    free(e);
}

/* Brings the record's entry up to date. NULL if the value cannot be read. */
static struct pws_entry *pws_store_attach(struct pws_service *service, struct record *r)
{
    Live__PwsRecord *value =
        live__pws_record__unpack(NULL, r->value.size, (const uint8_t *)r->value.ptr);
    struct pws_entry *e = r->data;
    if (!service->closed && !wheel_is_set(&service->tick))
        loop_timer_after(service->web.loop, &service->tick, PWS_SERVICE_TICK_MS);
    if (value && e && strcmp(e->value->uid, value->uid) == 0) {
        pws_store_unlink(e);
        pws_store_link(e, value);
        return e;
    }
    pws_store_detach(r);
    if (!value)
        return NULL;
    e = r->data = mem_zeroed(1, sizeof(*e));
    *e = (struct pws_entry){
        .service = service, .record = r, .kind = (enum pws_kind)r->key.ptr[0]};
    (void)decimal_u32(span_from(r->key, 1), &e->id);
    pws_store_link(e, value);
    return e;
}

struct pws_entry *pws_store_put(struct pws_service *service, enum pws_kind kind, uint32_t id,
                                const Live__PwsRecord *value, uint64_t lifetime_ms)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};
    CLEANUP(mem_release)
    uint8_t *bytes = mem_resized(NULL, live__pws_record__get_packed_size(value), 1);
    const struct span packed = span_of(bytes, live__pws_record__pack(value, bytes));
    if (kind == PWS_SESSION)
        pws_store_session_key(&key, value->application, value->user, value->uid);
    else
        pws_store_key(&key, kind, id);
    return pws_store_attach(
        service, record_table_put(service->table, strbuf_span(&key), packed, lifetime_ms));
}

static void pws_store_drop(const struct pws_entry *e)
{
    struct record_table *table = e->service->table;
    struct record *r = e->record;
    pws_store_detach(r);
    record_table_remove(table, r);
}

void pws_store_remove(struct pws_entry *e)
{
    const struct pws_entry *other = NULL;
    if (e->kind == PWS_SUBSCRIPTION || e->kind == PWS_ENDPOINT)
        other = pws_store_find(e->service, e->kind == PWS_ENDPOINT ? PWS_FAILURE : PWS_NOTIFIER,
                               e->id, NULL);
    if (other)
        pws_store_drop(other);
    pws_store_drop(e);
}

/* ---- Changes by other nodes ------------------------------------------------------------- */

static void pws_store_changed(void *arg, struct record *r)
{
    struct pws_entry *e = pws_store_attach(arg, r);
    if (e && e->kind == PWS_SUBSCRIPTION)
        pws_callback_update(e, false);
    if (!e || e->kind != PWS_NOTIFIER)
        return;
    /* This node no longer knows what the application has seen. */
    struct pws_entry *subscription = pws_store_find(arg, PWS_SUBSCRIPTION, e->id, NULL);
    if (subscription && subscription->watch) {
        pws_callback_fetched(subscription);
        pws_watch_mark_all(subscription->watch);
    }
}

static void pws_store_removed(void *arg, struct record *r, bool is_expired)
{
    (void)arg;
    (void)is_expired;
    pws_store_detach(r);
}

static void pws_store_adopted(void *arg, struct record *r)
{
    const struct pws_entry *e = r->data;
    struct pws_entry *subscription = e && e->kind == PWS_NOTIFIER
                                         ? pws_store_find(arg, PWS_SUBSCRIPTION, e->id, NULL)
                                         : NULL;
    if (subscription)
        pws_callback_update(subscription, false);
}

void pws_store_open(struct pws_service *service)
{
    const struct record_table_config config = {.kind = RECORD_TABLE_WEB_SERVICE,
                                               .changed = pws_store_changed,
                                               .removed = pws_store_removed,
                                               .adopted = pws_store_adopted,
                                               .arg = service};
    service->table = im_hub_open_table(service->hub, &config);
}

void pws_store_close(struct pws_service *service)
{
    struct record *r = NULL;
    for (size_t position = 0; (r = record_table_next(service->table, &position));)
        pws_store_detach(r);
    hashmap_done(&service->children);
}
