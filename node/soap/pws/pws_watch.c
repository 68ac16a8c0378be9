/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/pws/pws_watch.h"

#include "base/util/container_of.h"
#include "base/util/mem.h"

struct pws_watch *pws_watch_new(struct im_hub *hub, const char *user, bool is_approved,
                                void (*changed)(void *arg), void *arg)
{
    struct pws_watch *watch = mem_zeroed(1, sizeof(*watch) + strlen(user) + 1);
    watch->hub = hub;
    watch->is_approved = is_approved;
    watch->changed = changed;
    watch->arg = arg;
    memcpy(watch->user, user, strlen(user) + 1);
    return watch;
}

static void pws_watch_mark(struct pws_contact *c, bool is_known, bool is_changed)
{
    c->watch->unknown_count = c->watch->unknown_count - !c->is_known + !is_known;
    c->watch->changed_count = c->watch->changed_count - c->is_changed + is_changed;
    c->is_known = is_known;
    c->is_changed = is_changed;
}

static void pws_watch_contact_changed(struct watcher *w, unsigned changes)
{
    struct pws_contact *c = CONTAINER_OF(w, struct pws_contact, watcher);
    (void)changes;
    pws_watch_mark(c, watcher_state(w) != NULL, true);
    c->watch->changed(c->watch->arg);
}

static struct pws_contact *pws_watch_start(struct pws_watch *watch, struct span address,
                                           bool asks)
{
    struct pws_contact *c = mem_zeroed(1, sizeof(*c));
    *c = (struct pws_contact){.watcher = {.subscriber = span_text(watch->user),
                                          .changed = pws_watch_contact_changed,
                                          .is_resumed = !asks,
                                          .is_approved = watch->is_approved},
                              .watch = watch,
                              .is_known = true};
    watcher_start(watch->hub, &c->watcher, address);
    pws_watch_mark(c, watcher_state(&c->watcher) != NULL, true);
    return c;
}

void pws_watch_set(struct pws_watch *watch, const struct span *addresses, size_t count,
                   bool asks)
{
    struct hashmap former = watch->contacts;
    void *contact = NULL;
    watch->contacts = (struct hashmap){0};
    for (size_t i = 0; i < count; i++) {
        if (hashmap_find(&watch->contacts, addresses[i]))
            continue;
        contact = hashmap_remove(&former, addresses[i]);
        (void)hashmap_set(&watch->contacts, addresses[i],
                          contact ? contact : pws_watch_start(watch, addresses[i], asks));
    }
    for (size_t position = 0; hashmap_next(&former, &position, NULL, &contact);) {
        pws_watch_mark(contact, true, false);
        watcher_stop(&((struct pws_contact *)contact)->watcher);
        free(contact);
    }
    hashmap_done(&former);
}

void pws_watch_free(struct pws_watch *watch)
{
    if (watch)
        pws_watch_set(watch, NULL, 0, false);
    free(watch);
}

const struct presence_state *pws_watch_state(const struct pws_contact *contact)
{
    const enum watcher_permission permission = contact->watcher.permission;
    return permission == WATCHER_ACTIVE || permission == WATCHER_BLOCKED
               ? watcher_state(&contact->watcher)
               : NULL;
}

void pws_watch_mark_all(struct pws_watch *watch)
{
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&watch->contacts, &position, NULL, &value);)
        pws_watch_mark(value, ((struct pws_contact *)value)->is_known, true);
}

const struct pws_contact *pws_watch_take(struct pws_watch *watch, size_t *position)
{
    void *value = NULL;
    while (watch->changed_count > 0 && hashmap_next(&watch->contacts, position, NULL, &value)) {
        struct pws_contact *c = value;
        if (!c->is_changed)
            continue;
        pws_watch_mark(c, c->is_known, false);
        return c;
    }
    return NULL;
}
