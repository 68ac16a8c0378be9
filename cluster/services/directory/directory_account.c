/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_account.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_home.h"
#include "cluster/services/directory/directory_name.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_rpc.h"
#include "proto/auth/address.h"
#include "replication/apply/refusal.h"
#include "replication/raft/level.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"
#include "replication/read/routing.h"
#include "replication/replica.h"

const char *directory_account_domain(struct rpc_call *call)
{
    return directory_domain_default(replica_view(services_context_of(call)->replica),
                                    &call->arena);
}

const char *directory_account_in_domain(struct arena *arena, const char *domain,
                                        const char *text, const char **ret_wrong)
{
    const struct span written = span_text(text);
    struct address_text storage;
    struct address address;
    struct strbuf whole = {0};
    strbuf_add(&whole, written);
    if (span_index(written, '@') == written.size)
        strbuf_printf(&whole, "@%s", domain);
    const int rc = address_parse(strbuf_span(&whole), &storage, &address);
    strbuf_done(&whole);

    if (rc < 0 || span_is_none(address.local) || !address_is_bare(&address)) {
        *ret_wrong = "invalid user: give NAME or NAME@DOMAIN";
        return NULL;
    }
    if (!span_is(address.domain, domain)) {
        *ret_wrong = "the user's domain is not served by this cluster";
        return NULL;
    }
    if (!address_is_assigned(address.local)) {
        *ret_wrong = "the user name contains invalid characters";
        return NULL;
    }
    return arena_copy(arena, address_bare(&address)).ptr;
}

const char *directory_account_spelled(const struct statedb_view *view, struct arena *arena,
                                      const char *text, struct object_error *error)
{
    const char *domain = directory_domain_default(view, arena), *wrong = NULL;
    struct address address;

    if (address_parse_in(span_text(text), arena, &address) == 0 &&
        !span_is_none(address.local) && directory_domain_is_served(view, address.domain))
        domain = arena_text(arena, address.domain);
    const char *user = directory_account_in_domain(arena, domain ? domain : "", text, &wrong);
    if (!user)
        (void)object_value_fail(error, RPC_STATUS_INVALID_ARGUMENT, NULL, "%s", wrong);
    return user;
}

const char *directory_account_new(const struct statedb_view *view, struct arena *arena,
                                  const char *text, struct object_error *ret_error)
{
    Admin__EndUser *existing = NULL;
    const char *user = directory_account_spelled(view, arena, text, ret_error);

    if (user && directory_user_by_address(view, span_text(user), arena, &existing) != 1 &&
        !directory_name_is_free(view, span_text(user), NULL, ret_error))
        return NULL;
    return user;
}

const char *directory_account_jid(struct rpc_call *call, const char *text)
{
    struct directory_home home;
    struct object_error error;
    const char *user = NULL;

    if (!services_context_has_directory(call))
        return NULL;
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    if (directory_home_resolve(view, span_text(text), &call->arena, &home, &error) > 0)
        user = home.user ? home.user->address : home.address;
    else if (error.status == RPC_STATUS_NOT_FOUND)
        user = directory_account_spelled(view, &call->arena, text, &error);
    if (user)
        rpc_call_note_user(call, user);
    else
        object_rpc_fail(call, &error);
    return user;
}

static bool account_has_name(const Admin__EndUser *user, const char *text)
{
    const char *const names[] = {user->name, user->mail, user->directory_uri,
                                 user->user_principal_name};

    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (strcasecmp(names[i], text) == 0)
            return true;
    return false;
}

const char *directory_account_to_remove(struct rpc_call *call, const char *text, bool erases)
{
    Store__AddressRow *holders = NULL;
    Admin__EndUser *user = NULL;
    struct object_error error;

    if (!services_context_has_directory(call))
        return NULL;
    const struct statedb_view *view = services_context_view(call);
    const char *address = directory_account_spelled(view, &call->arena, text, &error);
    if (!address || !strchr(text, '@') ||
        directory_user_resolve(view, span_text(text), &call->arena, &user, &error) != 1)
        return directory_account_jid(call, text);
    bool is_literal = erases && !account_has_name(user, text);
    (void)read_address(view, span_text(address), &call->arena, &holders);
    for (size_t i = 0; i < holders->n_former; i++)
        is_literal = is_literal || holders->former[i]->is_removed;
    if (!is_literal)
        return directory_account_jid(call, text);
    rpc_call_note_user(call, address);
    return address;
}

char **directory_account_jids(struct rpc_call *call, char *const *texts, size_t count)
{
    char **users = arena_zeroed(&call->arena, (count + 1) * sizeof(char *));
    for (size_t i = 0; i < count; i++) {
        const char *user = directory_account_jid(call, texts[i]);
        if (!user)
            return NULL;
        users[i] = UNCONST(user);
    }
    return users;
}

static struct directory_home account_home(struct rpc_call *call, const char *address)
{
    const struct statedb_view *view = services_context_view(call);
    struct directory_home home;

    if (directory_home_of_address(view, span_text(address), &call->arena, &home) ==
        DIRECTORY_HOME_HERE)
        (void)directory_home_of_user(view, home.user, &call->arena, &home);
    return home;
}

char *directory_account_elsewhere(struct rpc_call *call, const char *address)
{
    const struct directory_home home = account_home(call, address);
    return UNCONST(home.peer ? directory_home_text(&home, &call->arena) : "");
}

char *directory_account_warning(struct rpc_call *call, const char *address)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    const char *home = directory_account_elsewhere(call, address);

    if (home[0])
        strbuf_printf(&text, "%s; run the command there", home);
    return arena_text(&call->arena, strbuf_span(&text));
}

void directory_account_fail_missing(struct rpc_call *call, const char *address,
                                    const char *hint)
{
    const char *home = directory_account_elsewhere(call, address);

    if (home[0])
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, "run the command there", "%s: %s", address,
                      home);
    else
        rpc_call_fail(call, RPC_STATUS_NOT_FOUND, hint, "there is no user %s", address);
}

void directory_account_fail_refused(struct rpc_call *call, const char *address,
                                    const Store__Result *result)
{
    if (refusal_of(result) == REFUSAL_GUEST)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION,
                      "presencectl guest extend gives lapsed access back",
                      "%s is a guest, who gets no role and cannot be enabled after the end",
                      address);
    else
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, NULL, "the store refused it: %s",
                      result->reason);
}

const char *directory_account_unless_guest(struct rpc_call *call, const char *address,
                                           const char *what)
{
    READ_OWNED Store__UserRow *row = NULL;
    const int rc =
        address ? read_guest(services_context_view(call), span_text(address), &row) : 0;

    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else if (rc == 1)
        rpc_call_fail(call, RPC_STATUS_FAILED_PRECONDITION, "presencectl guest show",
                      "%s is a guest, and a guest has no %s", address, what);
    return rc == 0 ? address : NULL;
}

const char *directory_account_colleague(struct rpc_call *call, const char *text)
{
    const char *address = directory_account_jid(call, text);
    if (!address)
        return NULL;
    const struct directory_home home = account_home(call, address);
    return home.peer ? home.address : directory_account_existing(call, text);
}

const char *directory_account_existing(struct rpc_call *call, const char *text)
{
    const char *name = directory_account_jid(call, text);
    if (!name)
        return NULL;
    READ_OWNED Store__UserRow *row = NULL;
    const int found =
        read_user(replica_view(services_context_of(call)->replica), span_text(name), &row);
    if (found == 1)
        return name;
    if (found < 0)
        rpc_call_fail(call, rpc_status_of_err(found), NULL, "the store cannot be read");
    else
        directory_account_fail_missing(call, name, "presencectl user list");
    return NULL;
}

const char *directory_account_room_member(struct rpc_call *call, const char *room,
                                          const char *text)
{
    const struct statedb_view *view = services_context_view(call);
    const struct span domain = span_text(directory_account_domain(call));
    READ_OWNED Store__RoomMemberRow *member = NULL;
    struct directory_home home;
    struct address address;

    if (address_parse_in(span_text(text), &call->arena, &address) < 0)
        return directory_account_colleague(call, text);
    const struct span bare = address_bare(&address);
    const bool is_foreign = routing_peer(view, domain, bare) == ROUTING_FEDERATION &&
                            directory_home_find(view, span_text(text), &call->arena, &home) ==
                                DIRECTORY_HOME_NOBODY;
    if (read_room_member(view, span_text(room), bare, &member) == 1 ||
        (address.local.size &&
         (is_foreign || routing_of(view, domain, address.domain) == ROUTING_COMPONENT)))
        return arena_text(&call->arena, bare);
    return directory_account_colleague(call, text);
}

bool directory_account_accepts_role(struct rpc_call *call, const char *name)
{
    const enum rpc_role role = rpc_table_role_parse(span_text(name));

    if (role == RPC_ROLE_COMPLIANCE)
        return services_propose_has_level(call, LEVEL_COMPLIANCE_ROLE);
    if (role >= RPC_ROLE_VIEWER || strcmp(name, "none") == 0)
        return true;
    rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "use none, " RPC_ROLE_NAMES,
                  "\"%.40s\" is not a valid role", name);
    return false;
}
