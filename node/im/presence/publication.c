/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/publication.h"

#include <stdlib.h>

#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/err.h"
#include "base/util/hex.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/user.h"
#include "node/im/presence/presentity.h"
#include "node/im/record/record_table_core.h"
#include "proto/presence/call_state.h"
#include "replication/replica.h"

enum {
    PUBLICATION_ID_SIZE = 8,
    /* Twice Timer F: how long a client may repeat a removal whose answer was lost. */
    PUBLICATION_WITHDRAWN_MS = 64000,
};

/* The data of a record, whose key is the user, a NUL, and a random id or the source. */
struct publication {
    struct publication *next; /* the user's list, ordered by modified_us */
    struct record *record;
    struct presence_state *state; /* NULL: withdrawn */
    enum composition_origin origin;
    uint64_t modified_us, issuer_node, issuer_epoch;
    struct grant_stamp stamp;
    char etag[PUBLICATION_ETAG_SIZE + 1], former_etag[PUBLICATION_ETAG_SIZE + 1];
    char *source;
    char *key; /* NULL: none */
    uint64_t device;
    enum publication_device_state device_state;
};

struct publication_job {
    struct record_table_wait wait;
    struct im_worker *worker;
    const struct publication_request *request;
    publication_done_fn done;
    void *arg;
    char etag[PUBLICATION_ETAG_SIZE + 1];
};

static struct span publication_user(const struct record *r)
{
    return span_first(r->key, span_index(r->key, '\0'));
}

/* The state that p, which may be NULL, contributes; NULL if none. */
static const struct presence_state *publication_shown(const struct publication *p)
{
    return p && p->device_state != PUBLICATION_DEVICE_GONE ? p->state : NULL;
}

/* ---- Per-user lists --------------------------------------------------------------------- */

static void publication_unlink(struct im_worker *w, const struct publication *p)
{
    const struct span user = publication_user(p->record);
    struct publication *first = hashmap_find(&w->publications.users, user), **link = &first;
    while (*link && *link != p)
        link = &(*link)->next;
    if (*link)
        *link = p->next;
    if (first)
        hashmap_set(&w->publications.users, user, first);
    else
        hashmap_remove(&w->publications.users, user);
}

static bool publication_is_before(const struct publication *a, const struct publication *b)
{
    return a->modified_us != b->modified_us ? a->modified_us < b->modified_us
                                            : span_compare(a->record->key, b->record->key) < 0;
}

static void publication_link(struct im_worker *w, struct publication *p)
{
    const struct span user = publication_user(p->record);
    struct publication *first = hashmap_find(&w->publications.users, user), **link = &first;
    while (*link && publication_is_before(*link, p))
        link = &(*link)->next;
    p->next = *link;
    *link = p;
    hashmap_set(&w->publications.users, user, first);
}

static void publication_free(struct publication *p)
{
    presence_state_unref(p->state);
    free(p->source);
    free(p->key);
    free(p);
}

/* Makes p, which may be NULL, the record's data. */
static void publication_attach(struct im_worker *w, struct record *r, struct publication *p)
{
    struct publication *former = r->data;
    r->data = p;
    if (p) {
        p->record = r;
        publication_link(w, p);
    }
    /* presentity_changed() schedules a composition only while the user is listed, so call it
     * before unlinking. */
    if (publication_shown(former) != publication_shown(p))
        presentity_changed(w, publication_user(r));
    if (former) {
        publication_unlink(w, former);
        publication_free(former);
    }
}

static void publication_drop(struct im_worker *w, const struct publication *p)
{
    struct record *r = p->record;
    publication_attach(w, r, NULL);
    record_table_remove(w->publications.table, r);
}

/* ---- Records ---------------------------------------------------------------------------- */

static ProtobufCBinaryData publication_bytes(struct span bytes)
{
    return (ProtobufCBinaryData){bytes.size, UNCONST(bytes.ptr)};
}

static void publication_store(struct im_worker *w, struct span key, struct publication *p,
                              uint64_t lifetime_ms)
{
    CLEANUP(strbuf_done) struct strbuf state = {0};
    Live__Publication m = LIVE__PUBLICATION__INIT;
    if (p->state)
        presence_state_pack(p->state, &state);
    m.origin = p->origin;
    m.device = p->device;
    m.device_state = p->device_state;
    m.source = publication_bytes(span_text(p->source));
    m.key = publication_bytes(span_text(p->key));
    m.etag = publication_bytes(span_text(p->etag));
    m.former_etag = publication_bytes(span_text(p->former_etag));
    m.issuer_node = p->issuer_node;
    m.issuer_epoch = p->issuer_epoch;
    m.modified_us = p->modified_us;
    m.state = publication_bytes(strbuf_span(&state));
    m.credentials_index = p->stamp.credentials_index;
    m.login_ms = p->stamp.login_ms;
    m.device_password = p->stamp.device_password;
    m.device_index = p->stamp.device_index;
    m.is_withdrawn = !p->state;
    uint8_t *value = mem_resized(NULL, live__publication__get_packed_size(&m), 1);
    const size_t size = live__publication__pack(&m, value);
    publication_attach(
        w, record_table_put(w->publications.table, key, span_of(value, size), lifetime_ms), p);
    free(value);
}

static void publication_copy_etag(char *to, ProtobufCBinaryData etag)
{
    if (etag.len == PUBLICATION_ETAG_SIZE)
        memcpy(to, etag.data, PUBLICATION_ETAG_SIZE);
}

static void publication_record_changed(void *arg, struct record *r)
{
    Live__Publication *m =
        live__publication__unpack(NULL, r->value.size, (const uint8_t *)r->value.ptr);
    if (!m)
        return;
    const struct publication *former = r->data;
    struct publication *p = mem_zeroed(1, sizeof(*p));
    if (!m->is_withdrawn && former && former->state && former->modified_us == m->modified_us)
        p->state = presence_state_ref(former->state); /* a refresh */
    else if (!m->is_withdrawn)
        p->state = presence_state_unpack(span_of(m->state.data, m->state.len));
    /* An origin from a later version counts as a calendar: shown only while signed in. */
    p->origin = m->origin <= COMPOSITION_CALENDAR || m->origin == COMPOSITION_OVERRIDE ||
                        m->origin == COMPOSITION_REGISTRATION
                    ? (enum composition_origin)m->origin
                    : COMPOSITION_CALENDAR;
    p->modified_us = m->modified_us;
    p->device = m->device;
    p->device_state = (enum publication_device_state)m->device_state;
    p->issuer_node = m->issuer_node;
    p->issuer_epoch = m->issuer_epoch;
    p->stamp = (struct grant_stamp){m->credentials_index, m->login_ms, m->device_password,
                                    m->device_index};
    p->source = mem_text(m->source.data, m->source.len);
    p->key = m->key.len ? mem_text(m->key.data, m->key.len) : NULL;
    publication_copy_etag(p->etag, m->etag);
    publication_copy_etag(p->former_etag, m->former_etag);
    live__publication__free_unpacked(m, NULL);
    publication_attach(arg, r, p);
}

static void publication_record_removed(void *arg, struct record *r, bool is_expired)
{
    (void)is_expired;
    publication_attach(arg, r, NULL);
}

/* ---- Requests --------------------------------------------------------------------------- */

static bool publication_matches(const struct im_worker *w, const struct publication *p,
                                const struct publication_request *request)
{
    if (!span_is(request->source, p->source))
        return false;
    if (request->is_untagged)
        return span_equal(span_from(p->record->key, request->user.size + 1), request->source);
    if (p->state && span_is(request->etag, p->etag))
        return true;
    /* The client may have missed the answer of a node that then failed. */
    return span_is(request->etag, p->former_etag) && (p->state || request->lifetime_s == 0) &&
           record_peers_has_failed(record_table_peers(w->publications.table), p->issuer_node,
                                   p->issuer_epoch);
}

static struct publication *publication_find(const struct im_worker *w,
                                            const struct publication_request *request)
{
    if (!request->is_untagged && request->etag.size == 0)
        return NULL;
    struct publication *p = hashmap_find(&w->publications.users, request->user);
    while (p && !publication_matches(w, p, request))
        p = p->next;
    return p;
}

/* Of a full share, the oldest publication with the lowest of these is replaced. */
enum publication_value {
    PUBLICATION_UNSHOWN,
    PUBLICATION_REGISTRATION,
    PUBLICATION_IDLE,
    PUBLICATION_OTHERS_IDLE, /* a line of another PBX */
    PUBLICATION_BUSY,
    PUBLICATION_KEPT,
};

static bool publication_is_busy(const struct presence_state *state)
{
    return call_state_has_call(state) || (state->activities & PRESENCE_STATE_DND);
}

static enum publication_value publication_value(const struct publication *p,
                                                const struct publication_request *request)
{
    const bool is_own = span_is(request->source, p->source);
    if (!publication_shown(p))
        return PUBLICATION_UNSHOWN;
    if (p->origin == COMPOSITION_REGISTRATION)
        return PUBLICATION_REGISTRATION;
    if (p->origin != COMPOSITION_PHONE)
        return is_own ? PUBLICATION_IDLE : PUBLICATION_KEPT;
    if (!publication_is_busy(p->state))
        return is_own ? PUBLICATION_IDLE : PUBLICATION_OTHERS_IDLE;
    return is_own && publication_is_busy(request->state) ? PUBLICATION_BUSY : PUBLICATION_KEPT;
}

/* Checks a new publication, and makes room for it. */
static int publication_admit(struct im_worker *w, const struct publication_request *request)
{
    if (!request->state)
        return request->is_untagged && request->lifetime_s == 0 ? 0 : ERR_INVALID;
    if (!user_is_enabled(w->im, request->user))
        return ERR_NOT_FOUND;
    const struct publication *least = NULL;
    size_t count = 0;
    for (const struct publication *p = hashmap_find(&w->publications.users, request->user); p;
         p = p->next) {
        if ((p->origin == COMPOSITION_PHONE) != (request->origin == COMPOSITION_PHONE))
            continue;
        count++;
        if (!least || publication_value(p, request) < publication_value(least, request))
            least = p;
    }
    if (count < PUBLICATION_SHARE_MAX || request->lifetime_s == 0)
        return 0;
    if (publication_value(least, request) == PUBLICATION_KEPT)
        return ERR_TOO_BIG;
    publication_drop(w, least);
    return 0;
}

/* Returns a time after all the user's other publications, even if the nodes' clocks differ. */
static uint64_t publication_time(const struct im_worker *w, struct span user)
{
    uint64_t time_us = wallclock_us();
    for (const struct publication *p = hashmap_find(&w->publications.users, user); p;
         p = p->next)
        time_us = p->modified_us < time_us ? time_us : p->modified_us + 1;
    return time_us;
}

/* Stores a changed copy of a publication, and takes the reference to its state. The entity tag
 * and the expiry stay. */
static void publication_rewrite(struct im_worker *w, const struct publication *former)
{
    const struct record *r = former->record;
    const uint64_t now_ms = im_worker_now_ms(w);
    struct publication *p = mem_zeroed(1, sizeof(*p));
    *p = *former;
    p->source = mem_text(former->source, strlen(former->source));
    p->key = former->key ? mem_text(former->key, strlen(former->key)) : NULL;
    publication_store(w, r->key, p, r->expires_ms > now_ms ? r->expires_ms - now_ms : 1);
}

static struct presence_state *publication_advance(const struct presence_state *former,
                                                  struct presence_state *update,
                                                  bool is_partial)
{
    struct presence_state *state = call_state_apply(former, update, is_partial);
    presence_state_unref(update);
    return state;
}

/* Removes what the request supersedes from the source's other publications, and returns a
 * reference to the new state of its own. */
static struct presence_state *publication_supersede(struct im_worker *w,
                                                    const struct publication_request *request,
                                                    const struct publication *own)
{
    struct presence_state *state = presence_state_ref(request->state);
    const bool has_dialogs = request->content != PUBLICATION_PRESENCE;
    if (!has_dialogs && request->key.size == 0)
        return state;
    for (const struct publication *p = hashmap_find(&w->publications.users, request->user),
                                  *next = NULL;
         p; p = next) {
        next = p->next;
        if (p == own || !p->state || !span_is(request->source, p->source))
            continue;
        struct presence_state *rest = has_dialogs ? call_state_without(p->state, state) : NULL;
        if (rest) {
            state = publication_advance(p->state, state, false);
            struct publication copy = *p;
            copy.state = rest;
            copy.modified_us++;
            publication_rewrite(w, &copy);
        } else if (p->key && span_is(request->key, p->key)) {
            publication_drop(w, p);
        }
    }
    return has_dialogs && own && own->state
               ? publication_advance(own->state, state,
                                     request->content == PUBLICATION_DIALOGS_PARTIAL)
               : state;
}

/* state: NULL for a refresh or a removal. */
static void publication_apply(struct publication_job *job, const struct publication *former,
                              struct presence_state *state, struct span id)
{
    const struct publication_request *request = job->request;
    struct im_worker *w = job->worker;
    CLEANUP(strbuf_done) struct strbuf key = {0};
    struct publication *p = mem_zeroed(1, sizeof(*p));
    state = state || !former ? state : former->state;
    p->state = request->lifetime_s && state ? presence_state_ref(state) : NULL;
    p->origin = request->origin;
    p->stamp = request->stamp;
    p->device = request->device;
    p->modified_us =
        request->state || !former ? publication_time(w, request->user) : former->modified_us;
    p->issuer_node = w->im->config.node_id;
    p->issuer_epoch = w->im->config.node_epoch;
    p->source = mem_text(request->source.ptr, request->source.size);
    const struct span replaces =
        request->state || !former ? request->key : span_text(former->key);
    p->key = replaces.size ? mem_text(replaces.ptr, replaces.size) : NULL;
    memcpy(p->etag, job->etag, sizeof(p->etag));
    publication_copy_etag(p->former_etag, publication_bytes(request->etag));
    if (former) {
        strbuf_add(&key, former->record->key);
    } else {
        strbuf_add(&key, request->user);
        strbuf_add_byte(&key, '\0');
        strbuf_add(&key, request->is_untagged ? request->source : id);
    }
    publication_store(w, strbuf_span(&key), p,
                      p->state ? request->lifetime_s * UINT64_C(1000)
                               : PUBLICATION_WITHDRAWN_MS);
}

/* Removes what a device published before it went away or restarted. */
static void publication_drop_forgotten(struct im_worker *w,
                                       const struct publication_request *request)
{
    for (const struct publication *p = hashmap_find(&w->publications.users, request->user),
                                  *next = NULL;
         p; p = next) {
        next = p->next;
        if (p->device == request->device && p->device_state != PUBLICATION_DEVICE_CONNECTED &&
            span_is(request->source, p->source))
            publication_drop(w, p);
    }
}

static void publication_finish(struct publication_job *job, int rc)
{
    job->done(job->arg, rc, job->etag);
    free(job);
}

static void publication_synced(struct record_table_wait *wait)
{
    publication_finish(CONTAINER_OF(wait, struct publication_job, wait), 0);
}

static void publication_run(struct record_table_wait *wait)
{
    struct publication_job *job = CONTAINER_OF(wait, struct publication_job, wait);
    struct im_worker *w = job->worker;
    const struct publication_request *request = job->request;
    const struct publication *former = publication_find(w, request);
    char random[PUBLICATION_ETAG_SIZE / 2 + PUBLICATION_ID_SIZE];
    int rc = w->is_closing ? ERR_CLOSED : 0;
    if (rc == 0 && !former)
        rc = request->etag.size && !request->copied_etag.size ? ERR_EXISTS
                                                              : publication_admit(w, request);
    if (rc < 0) {
        publication_finish(job, rc);
        return;
    }
    if (!former && request->device)
        publication_drop_forgotten(w, request);
    entropy_fill(random, sizeof(random));
    hex_write(span_of(random, PUBLICATION_ETAG_SIZE / 2), job->etag);
    publication_copy_etag(job->etag, publication_bytes(request->copied_etag));
    struct presence_state *state =
        request->state ? publication_supersede(w, request, former) : NULL;
    if (former || request->lifetime_s)
        publication_apply(job, former, state,
                          span_of(random + PUBLICATION_ETAG_SIZE / 2, PUBLICATION_ID_SIZE));
    presence_state_unref(state);
    job->wait.done = publication_synced;
    record_table_sync(w->publications.table, &job->wait);
}

void publication_submit(struct im_worker *w, const struct publication_request *request,
                        publication_done_fn done, void *arg)
{
    if (!w->is_open || w->is_closing || record_table_is_congested(w->publications.table)) {
        done(arg, ERR_FULL, "");
        return;
    }
    struct publication_job *job = mem_zeroed(1, sizeof(*job));
    *job = (struct publication_job){.wait.done = publication_run,
                                    .worker = w,
                                    .request = request,
                                    .done = done,
                                    .arg = arg};
    if (request->etag.size && !publication_find(w, request))
        record_table_catch_up(w->publications.table, request->user, &job->wait);
    else
        publication_run(&job->wait);
}

/* ---- Devices ---------------------------------------------------------------------------- */

static bool publication_is_of(const struct publication *p, const struct publication_device *d)
{
    return p->state && p->device && (p->device == d->device || p->device == d->former);
}

static bool publication_has_successor(const struct publication *p,
                                      const struct publication_device *d)
{
    for (const struct publication *later = p->next; later; later = later->next)
        if (publication_is_of(later, d) && strcmp(later->source, p->source) == 0)
            return true;
    return false;
}

void publication_set_device(struct im_worker *w, struct span user,
                            const struct publication_device *change)
{
    for (const struct publication *p = hashmap_find(&w->publications.users, user), *next = NULL;
         p; p = next) {
        next = p->next;
        if (!publication_is_of(p, change))
            continue;
        const bool is_moved = p->device != change->device;
        if (p->origin == COMPOSITION_REGISTRATION) {
            if (is_moved || change->state == PUBLICATION_DEVICE_GONE)
                publication_drop(w, p);
        } else if (change->state == PUBLICATION_DEVICE_RESTARTED &&
                   publication_has_successor(p, change)) {
            publication_drop(w, p);
        } else if (is_moved || change->state != PUBLICATION_DEVICE_CONNECTED ||
                   p->device_state == PUBLICATION_DEVICE_GONE) {
            struct publication copy = *p;
            copy.state = presence_state_ref(p->state);
            copy.device = change->device;
            copy.device_state = change->state;
            publication_rewrite(w, &copy);
        }
    }
}

/* ---- Queries ---------------------------------------------------------------------------- */

static void publication_visit(const struct im_worker *w, const struct publication *p,
                              publication_each_fn each, void *arg)
{
    const uint64_t now_ms = im_worker_now_ms(w);
    for (; p; p = p->next) {
        const struct record *r = p->record;
        const struct publication_info info = {
            .user = publication_user(r),
            .source = span_text(p->source),
            .etag = span_text(p->etag),
            .origin = p->origin,
            .state = p->state,
            .expires_s =
                r->expires_ms > now_ms ? (uint32_t)((r->expires_ms - now_ms) / 1000) : 0,
            .owner_node = r->owner_node,
            .device = p->device,
            .is_owned = record_table_is_owner(w->publications.table, r)};
        if (publication_shown(p) && p->origin != COMPOSITION_REGISTRATION)
            each(arg, &info);
    }
}

void publication_each(struct im_worker *w, struct span user, publication_each_fn each,
                      void *arg)
{
    void *first = NULL;
    if (!span_is_none(user))
        publication_visit(w, hashmap_find(&w->publications.users, user), each, arg);
    for (size_t position = 0;
         span_is_none(user) && hashmap_next(&w->publications.users, &position, NULL, &first);)
        publication_visit(w, first, each, arg);
}

size_t publication_inputs(const struct im_worker *w, struct span user,
                          struct composition_input ret_inputs[PUBLICATION_PER_USER_MAX])
{
    size_t count = 0;
    for (const struct publication *p = hashmap_find(&w->publications.users, user);
         p && count < PUBLICATION_PER_USER_MAX; p = p->next)
        if (publication_shown(p))
            ret_inputs[count++] =
                (struct composition_input){p->origin, p->state, span_text(p->key)};
    return count;
}

void publication_check_user(struct im_worker *w, struct span user)
{
    const struct publication *next = hashmap_find(&w->publications.users, user);
    const bool is_enabled = next && user_is_enabled(w->im, user);
    while (next) {
        const struct publication *p = next;
        const struct grant grant = {.kind = GRANT_SIP, .user = user, .stamp = p->stamp};
        next = p->next;
        if (!is_enabled ||
            (p->stamp.credentials_index &&
             grant_has_ended(im_view(w->im), replica_applied(im_replica(w->im)), &grant)))
            publication_drop(w, p);
    }
}

/* ---- Lifecycle -------------------------------------------------------------------------- */

void publication_open(struct im_worker *w)
{
    const struct record_table_config config = {.kind = RECORD_TABLE_PUBLICATIONS,
                                               .changed = publication_record_changed,
                                               .removed = publication_record_removed,
                                               .arg = w};
    w->publications.table = record_table_new(w->im, w->loop, &config, true);
}

static void publication_closed(void *arg)
{
    struct im_worker *w = arg;
    record_table_free(STEAL(w->publications.table));
    w->pending--;
    im_worker_settled(w);
}

void publication_close(struct im_worker *w)
{
    void *first = NULL;
    if (!w->publications.table)
        return;
    for (size_t position = 0; hashmap_next(&w->publications.users, &position, NULL, &first);)
        for (struct publication *p = first, *next = NULL; p; p = next) {
            next = p->next;
            publication_free(p);
        }
    hashmap_done(&w->publications.users);
    w->publications.users = (struct hashmap){0};
    w->pending++;
    record_table_close(w->publications.table, publication_closed, w);
}
