/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_roster.h"

#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_wall.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/refusal.h"
#include "replication/raft/command.h"
#include "replication/read/read.h"
#include "replication/read/read_roster.h"
#include "replication/replica.h"

enum { ROSTER_GROUPS_MAX = 16, ROSTER_GROUP_SIZE_MAX = 255 };

/* ---- Link ----------------------------------------------------------------------------- */

/* Each user sends subscribe and the other answers subscribed (RFC 6121, section 3.1). Each
 * command updates both rosters and is idempotent. */
static const struct roster_step {
    bool is_from_user;
    Store__SubscribeKind kind;
} link_steps[] = {
    {true, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK},
    {false, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT},
    {false, STORE__SUBSCRIBE_KIND__SUBSCRIBE_ASK},
    {true, STORE__SUBSCRIBE_KIND__SUBSCRIBE_GRANT},
};

struct roster_link {
    const char *user, *contact;
    uint32_t items_max;
    char **groups;
    size_t group_count, step;
    bool is_remote; /* the contact's side is handled by its own cluster */
};

static void roster_link_next(struct rpc_call *call);

/* result: NULL if no command was needed. */
static void roster_changed(struct rpc_call *call, const Store__Result *result)
{
    const struct roster_link *link = call->user;
    Admin__LinkRosterResponse answer = ADMIN__LINK_ROSTER_RESPONSE__INIT;
    answer.user = UNCONST(link->user);
    answer.contact = UNCONST(link->contact);
    if (!result || result->outcome == STORE__RESULT__OUTCOME__DONE)
        rpc_call_finish(call, &answer.base);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl user roster USER",
                      "the contact list is full, or has changed meanwhile");
}

static void roster_set_groups(struct rpc_call *call)
{
    const struct roster_link *link = call->user;
    Store__RosterSet set = STORE__ROSTER_SET__INIT;
    READ_OWNED Store__RosterRow *row = NULL;
    if (read_roster_stored_item(services_context_view(call), span_text(link->user),
                                span_text(link->contact), &row) == 1)
        set.name = row->name;
    set.user = UNCONST(link->user);
    set.contact = UNCONST(link->contact);
    set.groups = link->groups;
    set.n_groups = link->group_count;
    set.items_max = link->items_max;
    services_propose(call, STORE_COMMAND(ROSTER_SET, roster_set, &set), roster_changed);
}

/* On error, fails the call. */
static bool roster_accepts_groups(struct rpc_call *call, char **groups, size_t count)
{
    bool is_good = count <= ROSTER_GROUPS_MAX;
    for (size_t i = 0; is_good && i < count; i++) {
        is_good = groups[i][0] && strlen(groups[i]) <= ROSTER_GROUP_SIZE_MAX;
        for (const char *c = groups[i]; *c; c++)
            is_good = is_good && (unsigned char)*c >= ' ';
        for (size_t k = 0; k < i; k++)
            is_good = is_good && strcmp(groups[i], groups[k]) != 0;
    }
    if (!is_good)
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "a contact has at most %d different groups, "
                      "each of 1 to %d bytes without control characters",
                      ROSTER_GROUPS_MAX, ROSTER_GROUP_SIZE_MAX);
    return is_good;
}

static struct roster_link *roster_link_new(struct rpc_call *call, struct roster_link value)
{
    struct roster_link *link = call->user = arena_zeroed(&call->arena, sizeof(*link));
    struct cluster_settings settings;
    cluster_settings_get(&settings, services_context_view(call));
    *link = value;
    link->items_max = settings.roster_max;
    return link;
}

static void roster_linked(struct rpc_call *call, const Store__Result *result)
{
    struct roster_link *link = call->user;
    if (refusal_of(result) == REFUSAL_WALLED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl wall test",
                      "the wall %s separates %s from %s",
                      directory_wall_between(call, link->user, link->contact), link->user,
                      link->contact);
        return;
    }
    if (result->outcome == STORE__RESULT__OUTCOME__REFUSED) {
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl setting get roster.max", "the store refused it: %s",
                      result->reason);
        return;
    }
    link->step += link->is_remote ? 3 : 1;
    if (link->step < COUNT_OF(link_steps)) {
        roster_link_next(call);
        return;
    }
    if (link->group_count > 0)
        roster_set_groups(call);
    else
        roster_changed(call, NULL);
}

static void roster_link_next(struct rpc_call *call)
{
    const struct roster_link *link = call->user;
    const struct roster_step *step = &link_steps[link->step];
    const char *from = step->is_from_user ? link->user : link->contact;
    const char *to = step->is_from_user ? link->contact : link->user;

    Store__Subscribe body = STORE__SUBSCRIBE__INIT;
    body.from = (char *)from;
    body.to = (char *)to;
    body.kind = step->kind;
    body.is_approved = true; /* so that a local user gets no request */
    body.items_max = link->items_max;
    services_propose(call, STORE_COMMAND(SUBSCRIBE, subscribe, &body), roster_linked);
}

static void admin_roster_link(struct rpc_call *call, const Admin__LinkRosterRequest *request)
{
    const char *user = directory_account_existing(call, request->user);
    if (!directory_account_unless_guest(call, user, "contacts"))
        return;
    const char *contact = directory_account_colleague(call, request->contact);
    if (!directory_account_unless_guest(call, contact, "contacts") ||
        !roster_accepts_groups(call, request->groups, request->n_groups))
        return;
    if (span_is(span_text(user), contact)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "name two users",
                      "a user cannot be their own contact");
        return;
    }
    (void)roster_link_new(
        call, (struct roster_link){.user = user,
                                   .contact = contact,
                                   .groups = request->groups,
                                   .group_count = request->n_groups,
                                   .is_remote =
                                       directory_account_elsewhere(call, contact)[0] != '\0'});
    roster_link_next(call);
}

/* ---- One contact ------------------------------------------------------------------------ */

static bool roster_lists(struct rpc_call *call, const char *user, const char *contact)
{
    READ_OWNED Store__RosterRow *row = NULL;
    return contact[0] &&
           read_roster_item(services_context_view(call), span_text(user), span_text(contact),
                            &row) == 1 &&
           row->is_listed;
}

/* On error, fails the call and returns NULL. */
static struct roster_link *roster_find(struct rpc_call *call, const char *name,
                                       const char *contact)
{
    const char *user = directory_account_existing(call, name);
    if (user && !roster_lists(call, user, contact))
        contact = directory_account_colleague(call, contact);
    if (!user || !contact)
        return NULL;
    if (roster_lists(call, user, contact))
        return roster_link_new(call, (struct roster_link){.user = user, .contact = contact});
    rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "presencectl user roster USER",
                  "%s is not a contact of %s", contact, user);
    return NULL;
}

static void admin_roster_remove(struct rpc_call *call,
                                const Admin__RemoveContactRequest *request)
{
    const struct roster_link *link = roster_find(call, request->user, request->contact);
    Store__RosterRemove remove = STORE__ROSTER_REMOVE__INIT;
    Store__RosterRow supplied = STORE__ROSTER_ROW__INIT;
    if (!link)
        return;
    (void)read_roster_supplied(services_context_view(call), span_text(link->user),
                               span_text(link->contact), &call->arena, &supplied);
    remove.user = UNCONST(link->user);
    remove.contact = UNCONST(link->contact);
    if (supplied.is_listed)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl contact-group list --user USER",
                      "%s is in the list through a contact group", link->contact);
    else
        services_propose(call, STORE_COMMAND(ROSTER_REMOVE, roster_remove, &remove),
                         roster_changed);
}

static void admin_roster_move(struct rpc_call *call, const Admin__MoveContactRequest *request)
{
    struct roster_link *link = roster_find(call, request->user, request->contact);
    if (!link || !roster_accepts_groups(call, request->groups, request->n_groups))
        return;
    link->groups = request->groups;
    link->group_count = request->n_groups;
    roster_set_groups(call);
}

/* ---- List ----------------------------------------------------------------------------- */

/* Stock gRPC clients accept 4 MiB. */
enum { ROSTER_PAGE_MAX = 1000, ROSTER_PAGE_BYTES = 1024 * 1024 };

struct roster_page {
    struct arena *arena;
    struct span after;
    Admin__Contact **contacts;
    size_t count, max, size;
    bool has_more;
};

static bool roster_page_add(struct span contact, const Store__RosterRow *row, void *arg)
{
    static const char *const subscriptions[] = {"none", "to", "from", "both"};
    struct roster_page *page = arg;
    if (!row->is_listed || span_compare(contact, page->after) <= 0)
        return true;
    if (page->count == page->max || page->size >= ROSTER_PAGE_BYTES) {
        page->has_more = true;
        return false;
    }
    Admin__Contact *item = RPC_MESSAGE_NEW(page->arena, admin__contact);
    item->contact = arena_text(page->arena, contact);
    item->name = arena_text(page->arena, span_text(row->name));
    item->groups = arena_zeroed(page->arena, (row->n_groups + 1) * sizeof(char *));
    for (size_t i = 0; i < row->n_groups; i++)
        item->groups[item->n_groups++] = arena_text(page->arena, span_text(row->groups[i]));
    item->subscription = UNCONST(subscriptions[row->is_to + 2 * row->is_from]);
    item->is_asked = row->is_pending_out;
    page->size += protobuf_c_message_get_packed_size(&item->base);
    page->contacts[page->count++] = item;
    return true;
}

static void admin_roster_list(struct rpc_call *call, const Admin__ListRosterRequest *request)
{
    const char *user = directory_account_existing(call, request->user);
    if (!user)
        return;
    const bool is_small = request->page_size > 0 && request->page_size < ROSTER_PAGE_MAX;
    struct roster_page page = {.arena = &call->arena,
                               .after = span_text(request->page_token),
                               .max = is_small ? request->page_size : ROSTER_PAGE_MAX};
    page.contacts = arena_zeroed(&call->arena, page.max * sizeof(void *));
    const int rc = read_roster(replica_view(services_context_of(call)->replica),
                               span_text(user), roster_page_add, &page);
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
        return;
    }
    Admin__ListRosterResponse answer = ADMIN__LIST_ROSTER_RESPONSE__INIT;
    answer.contacts = page.contacts;
    answer.n_contacts = page.count;
    if (page.has_more)
        answer.next_page_token = page.contacts[page.count - 1]->contact;
    rpc_call_finish(call, &answer.base);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_roster_methods[] = {
    ADMIN_METHOD(RosterService_Link, OPERATOR, admin_roster_link),
    ADMIN_METHOD(RosterService_List, HELPDESK, admin_roster_list),
    ADMIN_METHOD(RosterService_RemoveContact, OPERATOR, admin_roster_remove),
    /* It writes back the contact's name. */
    ADMIN_METHOD_WITH(RosterService_MoveContact, OPERATOR, admin_roster_move,
                      .is_consistent = true),
};

const struct services_module admin_roster_module = {SERVICES_METHODS(admin_roster_methods)};
