/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/migration_absent.h"

#include "base/util/err.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/migration.pb-c.h"
#include "proto/rpc/object/object_value.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_room.h"
#include "replication/read/read_source.h"

enum { ABSENT_ITEMS = 200, ABSENT_ROWS = 10000 }; /* a page ends after that many of either */

/* A page token is "ADDRESS", or "USER/CONTACT" within a contact list. */
struct absent_page {
    struct arena *arena, scratch;
    const struct statedb_view *view;
    uint64_t as_of_us;
    size_t page_size;
    Admin__AbsentItemList *answer;
    const char *user;
    const Store__SourceRow *list; /* the user's */
    struct span after_contact;
    size_t row_count;
    int rc;
};

static void absent_add(struct absent_page *p, struct span address, struct span contact,
                       const char *group)
{
    Admin__AbsentItem *item = RPC_MESSAGE_NEW(p->arena, admin__absent_item);

    item->address = arena_text(p->arena, address);
    item->contact = arena_text(p->arena, contact);
    item->group = arena_text(p->arena, span_text(group));
    p->answer->items[p->answer->n_items++] = item;
}

static bool absent_has_ended(const struct absent_page *p)
{
    return p->rc < 0 || p->answer->next_page_token[0];
}

/* Counts the row that was just compared. Returns whether the page goes on. */
static bool absent_continues(struct absent_page *p, struct span address, struct span contact)
{
    if (!absent_has_ended(p) &&
        (++p->row_count >= ABSENT_ROWS || p->answer->n_items >= p->page_size)) {
        p->answer->next_page_token = arena_printf(p->arena, "%.*s%s%.*s", SPAN_ARG(address),
                                                  contact.size ? "/" : "", SPAN_ARG(contact));
    }
    return !absent_has_ended(p);
}

static bool absent_check_date(struct absent_page *p, struct span address,
                              const Store__SourceRow *known)
{
    if (!known)
        p->rc = ERR_STORAGE;
    else if (known->as_of_us > 0 && known->as_of_us < p->as_of_us)
        absent_add(p, address, SPAN(""), "");
    arena_reset(&p->scratch);
    return absent_continues(p, address, SPAN(""));
}

/* A migration skips such an address, so it renews no date. An error ends the page. */
static bool absent_had_other_holder(struct absent_page *p, struct span address)
{
    const int rc = read_address_had_other_holder(p->view, address, &p->scratch);

    p->rc = MIN(p->rc, rc);
    return rc != 0;
}

static bool absent_is_in_list(const struct absent_page *p, uint64_t contact, uint64_t group)
{
    return p->list->as_of_us == p->as_of_us &&
           read_source_has(p->list, 0, read_source_list_row(contact, group));
}

/* What was added here has no SourceRow, or no value in it, and is left out. */
static void absent_compare_contact(struct absent_page *p, struct span contact,
                                   const Store__RosterRow *row)
{
    const uint64_t digest = read_source_digest(contact);
    bool is_same =
        row->n_groups > 0 || absent_is_in_list(p, digest, read_source_digest(SPAN("")));
    bool is_in_dump = false;

    for (size_t i = 0; i < row->n_groups; i++)
        is_same &= absent_is_in_list(p, digest, read_source_digest(span_text(row->groups[i])));
    if (is_same || absent_had_other_holder(p, contact))
        return;
    const Store__SourceRow *known =
        read_source(p->view, KEYSPACE_SOURCE_CONTACT, p->user, arena_text(&p->scratch, contact),
                    1 + READ_SOURCE_GROUPS_MAX, &p->scratch);
    if (!known) {
        p->rc = ERR_STORAGE;
        return;
    }
    for (size_t i = 1; i < known->n_values; i++)
        is_in_dump |= absent_is_in_list(p, digest, known->values[i]);
    if (!is_in_dump && known->n_values > 0)
        absent_add(p, span_text(p->user), contact, "");
    for (size_t i = 0; is_in_dump && i < MIN(row->n_groups, (size_t)READ_SOURCE_GROUPS_MAX);
         i++) {
        const uint64_t group = read_source_digest(span_text(row->groups[i]));
        if (read_source_has(known, 1, group) && !absent_is_in_list(p, digest, group))
            absent_add(p, span_text(p->user), contact, row->groups[i]);
    }
}

static bool absent_check_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct absent_page *p = arg;

    if (!row->is_listed || span_compare(contact, p->after_contact) <= 0)
        return true;
    absent_compare_contact(p, contact, row);
    return absent_continues(p, span_text(p->user), contact);
}

static void absent_compare_list(struct absent_page *p, const char *user)
{
    arena_reset(&p->scratch);
    p->user = user;
    p->list = read_source(p->view, KEYSPACE_SOURCE_CONTACTS, user, "", READ_SOURCE_LIST_MAX,
                          &p->scratch);
    int rc = p->list ? 0 : ERR_STORAGE;
    if (p->list && p->list->as_of_us > 0 && p->list->as_of_us <= p->as_of_us &&
        p->list->n_values < READ_SOURCE_LIST_MAX &&
        !absent_had_other_holder(p, span_text(user)))
        rc = read_roster(p->view, span_text(user), absent_check_contact, p);
    p->rc = MIN(p->rc, rc);
    p->after_contact = SPAN_NONE;
}

static int absent_find_rooms(struct absent_page *p, struct span after)
{
    int rc = 0;
    READ_EACH (read_room_page, it, p->view, after.size ? after : SPAN_NONE, ABSENT_ROWS, &rc)
        if (!absent_check_date(p, it.room, read_source_of_room(p->view, it.row, &p->scratch)))
            break;
    return rc;
}

static int absent_find_users(struct absent_page *p, struct span after)
{
    int rc = 0;
    DIRECTORY_USER_EACH (user, p->view, after, &rc) {
        Store__SourceRow *known =
            read_source(p->view, KEYSPACE_SOURCE_USER, user->uuid, "", 0, &p->scratch);
        struct read_address_periods periods = {0};

        /* The row of a user who was renamed here is skipped, so it renews no date. */
        if (known && known->as_of_us > 0 && known->as_of_us < p->as_of_us)
            p->rc = read_address_own(p->view, span_text(user->address), &p->scratch, &periods);
        if (known && periods.count > 1)
            known->as_of_us = 0;
        if (!absent_check_date(p, span_text(user->address), known))
            break;
    }
    return rc;
}

static int absent_fill(struct absent_page *p, const Admin__ListAbsentRequest *request)
{
    const struct span token = span_text(request->page_token);
    const struct span after = span_first(token, span_index(token, '/'));

    if (request->kind == ADMIN__LIST_ABSENT_REQUEST__KIND__ROOMS)
        return absent_find_rooms(p, after);
    if (request->kind == ADMIN__LIST_ABSENT_REQUEST__KIND__USERS)
        return absent_find_users(p, after);
    if (after.size < token.size) {
        p->after_contact = span_from(token, after.size + 1);
        absent_compare_list(p, arena_text(p->arena, after));
    }
    if (absent_has_ended(p))
        return 0;
    int rc = 0;
    DIRECTORY_USER_EACH (user, p->view, after, &rc) {
        absent_compare_list(p, user->address);
        if (!absent_continues(p, span_text(user->address), SPAN("")))
            break;
    }
    return rc;
}

void migration_absent_list(struct rpc_call *call, const Admin__ListAbsentRequest *request)
{
    struct absent_page p = {.arena = &call->arena,
                            .as_of_us = request->as_of_us,
                            .page_size =
                                object_rpc_page_size(request->page_size, ABSENT_ITEMS)};

    p.view = job_api_view(call);
    if (!p.view)
        return;
    if (request->as_of_us == 0 ||
        (unsigned)request->kind > ADMIN__LIST_ABSENT_REQUEST__KIND__ROOMS) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "as_of_us is missing, or the kind is unknown");
        return;
    }
    p.answer = RPC_MESSAGE_NEW(p.arena, admin__absent_item_list);
    p.answer->items =
        arena_zeroed(p.arena, (ABSENT_ITEMS + READ_SOURCE_GROUPS_MAX) * sizeof(void *));
    const int found = read_source_has_migration(p.view);
    const int rc = found < 0 ? found : absent_fill(&p, request);
    p.answer->has_migrated = found == 1;
    arena_done(&p.scratch);
    if (rc < 0 || p.rc < 0)
        rpc_call_fail(call, rpc_status_of_err(MIN(rc, p.rc)), NULL, "the store cannot be read");
    else
        rpc_call_finish(call, &p.answer->base);
}
