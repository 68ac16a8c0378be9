/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_privacy.h"

#include <stdio.h>
#include <string.h>

#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/read/read.h"
#include "replication/read/read_privacy.h"

static bool edit_is_valid_list(const Store__PrivacyList *list)
{
    for (size_t i = 0; i < list->n_items; i++)
        if (list->items[i]->type == STORE__PRIVACY_ITEM__TYPE__JID &&
            !apply_is_address(span_text(list->items[i]->value)))
            return false;
    return list->name[0] && strlen(list->name) <= READ_PRIVACY_NAME_MAX;
}

bool apply_privacy_is_valid(const Store__PrivacyChange *change)
{
    if (change->kind != STORE__PRIVACY_CHANGE__KIND__MERGE)
        return change->list && (change->kind != STORE__PRIVACY_CHANGE__KIND__PUT ||
                                edit_is_valid_list(change->list));
    for (size_t i = 0; change->merged && i < change->merged->n_lists; i++)
        if (!edit_is_valid_list(change->merged->lists[i]))
            return false;
    return change->merged != NULL;
}

/* Returns a copy of an array of pointers with one more at its end. */
static void *edit_appended(struct apply *a, const void *array, size_t *count, void *element)
{
    void **grown = arena_zeroed(a->arena, (*count + 1) * sizeof(*grown));
    if (*count > 0)
        memcpy((void *)grown, array, *count * sizeof(*grown));
    grown[(*count)++] = element;
    return (void *)grown;
}

static Store__PrivacyList *edit_list_made(struct apply *a, Store__PrivacyLists *lists,
                                          char *name)
{
    Store__PrivacyList *list = read_privacy_find(lists, name);
    if (!list) {
        list = RPC_MESSAGE_NEW(a->arena, store__privacy_list);
        list->name = name;
        lists->lists = edit_appended(a, (void *)lists->lists, &lists->n_lists, list);
    }
    return list;
}

static void edit_put(struct apply *a, Store__PrivacyLists *lists,
                     const Store__PrivacyList *given)
{
    Store__PrivacyList *list = edit_list_made(a, lists, given->name);
    list->items = given->items;
    list->n_items = given->n_items;
}

void apply_privacy_prune(Store__PrivacyLists *lists)
{
    size_t kept = 0;
    for (size_t i = 0; i < lists->n_lists; i++)
        if (lists->lists[i]->n_items > 0)
            lists->lists[kept++] = lists->lists[i];
    lists->n_lists = kept;
    kept = 0;
    for (size_t i = 0; i < lists->n_active; i++)
        if (read_privacy_find(lists, lists->active[i]->list))
            lists->active[kept++] = lists->active[i];
    lists->n_active = kept;
    if (!read_privacy_find(lists, lists->default_list))
        lists->default_list = UNCONST("");
}

void apply_privacy_replace(Store__PrivacyLists *lists, struct span from, char *to)
{
    for (size_t i = 0; i < lists->n_lists; i++) {
        Store__PrivacyList *list = lists->lists[i];
        size_t kept = 0;
        for (size_t k = 0; k < list->n_items; k++) {
            Store__PrivacyItem *item = list->items[k];
            if (item->type == STORE__PRIVACY_ITEM__TYPE__JID && span_is(from, item->value))
                item->value = to;
            if (item->value)
                list->items[kept++] = item;
        }
        list->n_items = kept;
    }
}

void apply_privacy_insert(struct apply *a, Store__PrivacyLists *lists,
                          const Store__PrivacyList *given, bool is_default)
{
    if (is_default && !lists->default_list[0])
        lists->default_list = given->name;
    Store__PrivacyList *list =
        edit_list_made(a, lists, is_default ? lists->default_list : given->name);
    const size_t count = list->n_items + given->n_items;
    Store__PrivacyItem **items = arena_zeroed(a->arena, count * sizeof(void *));

    for (size_t i = 0, taken = 0, kept = 0; i < count; i++) {
        const bool is_given =
            kept == list->n_items ||
            (taken < given->n_items && given->items[taken]->order <= list->items[kept]->order);
        items[i] = is_given ? given->items[taken++] : list->items[kept++];
        if (i > 0 && items[i]->order <= items[i - 1]->order) /* orders are unique */
            items[i]->order = items[i - 1]->order + 1;
    }
    list->items = items;
    list->n_items = count;
}

/* ---- Blocking --------------------------------------------------------------------------- */

static bool edit_has_text(char *const *texts, size_t count, const char *text)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(texts[i], text) == 0)
            return true;
    return false;
}

void apply_privacy_block(struct apply *a, Store__PrivacyLists *lists, const Store__BlockSet *c)
{
    char name[sizeof(READ_PRIVACY_BLOCKED) + 16] = READ_PRIVACY_BLOCKED;

    for (unsigned n = 2; read_privacy_find(lists, name); n++)
        (void)snprintf(name, sizeof(name), READ_PRIVACY_BLOCKED "-%u", n);
    if (!lists->default_list[0])
        lists->default_list = apply_text(a, span_text(name));
    Store__PrivacyList *list = edit_list_made(a, lists, lists->default_list);
    Store__PrivacyItem **items =
        arena_zeroed(a->arena, (c->n_add + list->n_items) * sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < c->n_add; i++)
        if (!edit_has_text(c->add, i, c->add[i]))
            items[count++] = read_privacy_new_block(a->arena, c->add[i]);
    for (size_t i = 0; i < list->n_items; i++) {
        Store__PrivacyItem *item = list->items[i];
        if (!read_privacy_is_block(item) ||
            !(c->remove_all || edit_has_text(c->remove, c->n_remove, item->value) ||
              edit_has_text(c->add, c->n_add, item->value)))
            items[count++] = item;
    }
    for (size_t i = 0; c->n_add > 0 && i < count; i++)
        items[i]->order = (uint32_t)i + 1;
    list->items = items;
    list->n_items = count;
}

static bool edit_has_block(const Store__PrivacyList *list, const char *address)
{
    for (size_t i = 0; list && i < list->n_items; i++)
        if (read_privacy_is_block(list->items[i]) &&
            strcmp(list->items[i]->value, address) == 0)
            return true;
    return false;
}

/* What is blocked stays blocked. */
static void edit_merge(struct apply *a, Store__PrivacyLists *lists, bool is_stored,
                       const Store__PrivacyLists *given)
{
    const Store__PrivacyList *blocked = !is_stored && lists->n_lists ? lists->lists[0] : NULL;
    Store__BlockSet missing = STORE__BLOCK_SET__INIT;

    if (!is_stored)
        store__privacy_lists__init(lists);
    for (size_t i = 0; i < given->n_lists; i++)
        if (!read_privacy_find(lists, given->lists[i]->name))
            edit_put(a, lists, given->lists[i]);
    if (!lists->default_list[0])
        lists->default_list = given->default_list;
    apply_privacy_prune(lists);
    if (!blocked)
        return;
    const Store__PrivacyList *standard = read_privacy_find(lists, lists->default_list);
    missing.add = arena_zeroed(a->arena, blocked->n_items * sizeof(void *));
    for (size_t i = 0; i < blocked->n_items; i++)
        if (!edit_has_block(standard, blocked->items[i]->value))
            missing.add[missing.n_add++] = blocked->items[i]->value;
    apply_privacy_block(a, lists, &missing);
}

/* ---- Requests (XEP-0016, 2.4 to 2.8) ---------------------------------------------------- */

struct edit_sessions {
    struct apply *apply;
    const Store__PrivacyLists *lists;
    Store__PrivacyLists kept;        /* the active lists of the sessions that still exist */
    const Store__PrivacyList *named; /* by the request */
    bool uses_default, uses_named;   /* another session does */
};

static void edit_activate(struct apply *a, Store__PrivacyLists *lists,
                          const Store__SessionRow *session, char *name)
{
    Store__PrivacyActive *active = RPC_MESSAGE_NEW(a->arena, store__privacy_active);
    const struct span id = span_of(session->session_id.data, session->session_id.len);

    active->session_id = (ProtobufCBinaryData){id.size, (uint8_t *)apply_text(a, id)};
    active->resource = apply_text(a, span_text(session->resource));
    active->list = name;
    lists->active = edit_appended(a, (void *)lists->active, &lists->n_active, active);
}

static void edit_visit_sessions(struct edit_sessions *s, struct span user)
{
    int rc = 0;
    READ_EACH (read_sessions_of, it, s->apply->view, user, &rc) {
        const Store__SessionRow *own = s->apply->session;
        const Store__PrivacyList *active = read_privacy_active(
            s->lists, span_of(it.row->session_id.data, it.row->session_id.len));
        if (own && strcmp(own->resource, it.row->resource) == 0)
            continue;
        if (active)
            edit_activate(s->apply, &s->kept, it.row, active->name);
        s->uses_default = s->uses_default || !active;
        s->uses_named = s->uses_named || (active && active == s->named);
    }
    (void)apply_checked(s->apply, rc);
}

enum refusal apply_privacy_change(struct apply *a, struct span user, Store__PrivacyLists *lists,
                                  bool is_stored, const Store__PrivacyChange *change)
{
    if (change->kind == STORE__PRIVACY_CHANGE__KIND__MERGE) {
        edit_merge(a, lists, is_stored, change->merged);
        return REFUSAL_NONE;
    }
    char *name = change->list->name;
    /* A block list that was set as a privacy list before level 3 has lost its name. */
    if (!is_stored && lists->n_lists == 1 && name[0] &&
        change->kind == STORE__PRIVACY_CHANGE__KIND__DEFAULT)
        lists->default_list = lists->lists[0]->name = name;
    const bool is_default = strcmp(name, lists->default_list) == 0;
    struct edit_sessions s = {a, lists, .named = read_privacy_find(lists, name)};

    if (name[0] && !s.named && change->list->n_items == 0)
        return REFUSAL_ITEM_NOT_FOUND;
    edit_visit_sessions(&s, user);
    if (change->kind == STORE__PRIVACY_CHANGE__KIND__PUT) {
        if (change->list->n_items == 0 && (s.uses_named || (is_default && s.uses_default)))
            return REFUSAL_CONFLICT;
        edit_put(a, lists, change->list);
    } else if (change->kind == STORE__PRIVACY_CHANGE__KIND__DEFAULT) {
        if (!is_default && lists->default_list[0] && s.uses_default)
            return REFUSAL_CONFLICT;
        lists->default_list = name;
    } else if (a->session) {
        edit_activate(a, &s.kept, a->session, name);
        lists->active = s.kept.active;
        lists->n_active = s.kept.n_active;
    }
    return REFUSAL_NONE;
}
