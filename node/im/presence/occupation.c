/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/presence/occupation.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/live_session.h"
#include "node/im/core/user.h"
#include "proto/presence/stanza_payload.h"

enum {
    OCCUPATION_ECHO_MS = 5000, /* after its end, a client's copy may still be on its way */
    OCCUPATION_OVERRIDE_SIZE = 4096, /* a larger directed payload is not repeated */
};

/* The occupation's payload without its note. */
static struct span occupation_public(const struct user *u, struct strbuf *out)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct presence_state_tuple tuple = {0};
    stanza_payload_read_presence(u->occupation->body, SPAN(""), &arena, &tuple);
    stanza_payload_write_presence(&(struct presence_state){.activities = tuple.activities},
                                  out);
    return strbuf_span(out);
}

bool occupation_apply(struct user *u, const struct live_session *l, struct span room,
                      struct span body, struct strbuf *out)
{
    CLEANUP(strbuf_done) struct strbuf state = {0};
    return u->is_occupied && !user_hides_from(u, l, room, true) &&
           stanza_payload_compose(body, occupation_public(u, &state), u->is_overridden, out);
}

bool occupation_strip(const struct user *u, struct span body, struct span former,
                      struct strbuf *out)
{
    return u->occupation &&
           (u->is_occupied ||
            im_worker_now_ms(u->worker) - u->occupied_ms < OCCUPATION_ECHO_MS) &&
           stanza_payload_decompose(body, u->occupation->body, former, out);
}

/* A new reference, or NULL if the presence stays as it is. */
static struct presence *occupation_composed(const struct user *u, const struct presence *p,
                                            bool has_note)
{
    CLEANUP(strbuf_done) struct strbuf body = {0}, state = {0};
    if (!p || p->kind != PRESENCE_AVAILABLE || !u->is_occupied ||
        !stanza_payload_compose(p->body,
                                has_note ? u->occupation->body : occupation_public(u, &state),
                                u->is_overridden, &body))
        return NULL;
    struct presence fields = *p;
    fields.body = strbuf_span(&body);
    fields.id = span_is_none(p->to) ? SPAN_NONE : p->id;
    fields.stamp_us = wallclock_us(); /* peers drop presence whose stamp they have seen */
    return presence_new(&fields);
}

bool occupation_compose(const struct user *u, struct live_session *l)
{
    const bool had_one = l->composed != NULL;
    presence_unref(l->composed);
    l->composed = occupation_composed(u, l->shown, true);
    return had_one || l->composed;
}

struct presence *occupation_direct(struct user *u, struct live_session *l, struct presence *p)
{
    CLEANUP(strbuf_done) struct strbuf stripped = {0}, repeated = {0};
    const bool is_subscriber = user_has_subscriber(u, address_bare_of(p->to));
    struct presence *former = hashmap_remove(&l->overrides, p->to);
    struct presence own = *p;
    if (occupation_strip(u, p->body, former ? former->body : SPAN(""), &stripped))
        own.body = strbuf_span(&stripped);
    presence_unref(former);
    const bool is_kept = (is_subscriber || p->kind == PRESENCE_AVAILABLE) &&
                         p->body.size <= OCCUPATION_OVERRIDE_SIZE &&
                         hashmap_count(&l->overrides) < LIVE_SESSION_DIRECTED_MAX;
    if (is_kept) {
        stanza_payload_without_join(own.body, &repeated);
        own.body = strbuf_span(&repeated);
        own.id = SPAN_NONE;
        (void)hashmap_set(&l->overrides, p->to, presence_new(&own));
    }
    struct presence *composed =
        is_kept || is_subscriber ? occupation_composed(u, p, is_subscriber) : NULL;
    return composed ? composed : presence_ref(p);
}

void occupation_end_overrides(struct user *u, struct live_session *l)
{
    struct hashmap kept = {0};
    struct span to;
    void *p = NULL;
    for (size_t at = 0; l->shown && hashmap_next(&l->overrides, &at, &to, &p);)
        if (hashmap_find(&l->directed, to) && !user_has_subscriber(u, address_bare_of(to)))
            (void)hashmap_set(&kept, to, presence_ref(p));
    live_session_forget_overrides(l);
    l->overrides = kept;
}

/* The session's own copy of the presence has a `reason` while it must not be repeated. */
void occupation_note_answer(struct user *u, struct span from, struct span to, bool is_available)
{
    for (const struct live_session *l = u->live_sessions; l; l = l->next) {
        struct presence *sent = hashmap_find(&l->overrides, from);
        if (sent && span_is(to, l->address) && !im_is_local(u->worker->im, from) &&
            !user_has_subscriber(u, address_bare_of(from)))
            sent->reason = is_available ? NULL : "gone";
    }
}

struct presence *occupation_next_override(struct user *u, const struct live_session *l,
                                          size_t *position)
{
    void *value = NULL;
    while (!l->is_hidden && !l->is_suspended &&
           hashmap_next(&l->overrides, position, NULL, &value)) {
        struct presence *p = value;
        const bool is_subscriber = user_has_subscriber(u, address_bare_of(p->to));
        /* The broadcast skips only bare JIDs. */
        if ((p->kind != PRESENCE_AVAILABLE && span_is_none(im_resource(p->to))) || p->reason ||
            (!is_subscriber && !hashmap_find(&l->directed, p->to)) ||
            user_hides_from(u, l, p->to, true))
            continue;
        struct presence *composed = occupation_composed(u, p, is_subscriber);
        return composed ? composed : presence_ref(p);
    }
    return NULL;
}

bool occupation_is_hidden_from(const struct live_session *l, struct span address)
{
    const struct presence *directed = hashmap_find(&l->overrides, address_bare_of(address));
    return directed && directed->kind != PRESENCE_AVAILABLE;
}
