/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/grant/grant_credential.h"

#include <assert.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/grant/grant.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_access.h"
#include "proto/rpc/rpc_call.h"
#include "proto/rpc/rpc_effect.h"
#include "replication/read/read.h"
#include "replication/read/read_address.h"
#include "replication/read/read_identity.h"

enum { CREDENTIAL_NAMED_MAX = 10 }; /* in one warning */

/* Releases before 0.6.0 stored only the caller's name, which is a user's address unless it
 * names a token, a certificate or a Unix user. */
static int credential_find_creator(const struct statedb_view *view,
                                   const Admin__AdminCredential *c, struct arena *arena,
                                   struct grant_credential_owner *owner)
{
    struct span address = span_text(c->created_by);
    READ_OWNED Store__UserRow *account = NULL;
    if (!strchr(c->created_by, '@') || strchr(c->created_by, ' ') ||
        span_has_prefix(address, SPAN("CN=")))
        return 0;
    int rc = read_address_now(view, c->version, arena, &address);
    owner->address = arena_text(arena, address);
    owner->id = UNCONST(GRANT_CREDENTIAL_GONE);
    if (rc >= 0)
        rc = read_user(view, address, &account);
    if (rc != 1)
        return rc;
    const uint64_t created_us =
        account->first_created_us ? account->first_created_us : account->created_us;
    const bool is_namesake = account->created_index ? account->created_index > c->version
                                                    : created_us > c->created_us;
    return is_namesake ? 0 : read_identity(view, address, arena, &owner->id);
}

/* The owner is this cluster's account, also if a peer's account with another ID gets the
 * address's messages. Returns like read_identity_follow(). */
static int credential_follow_owner(const struct statedb_view *view, struct arena *arena,
                                   struct grant_credential_owner *owner)
{
    char *id = NULL;
    const int rc = read_identity(view, span_text(owner->address), arena, &id);

    if (rc < 0 || (rc == 1 && strcmp(id, owner->id) == 0))
        return rc;
    return read_identity_follow(view, owner->id, arena, &owner->address);
}

struct grant_credential_owner grant_credential_owner(const struct statedb_view *view,
                                                     const Admin__AdminCredential *credential,
                                                     struct arena *arena)
{
    struct grant_credential_owner owner = {
        .address = arena_text(arena, span_text(credential->owner)),
        .id = arena_text(arena, span_text(credential->owner_id))};
    READ_OWNED Store__UserRow *account = NULL;
    if (strcmp(owner.id, GRANT_CREDENTIAL_GONE) == 0) {
        owner.state = GRANT_CREDENTIAL_REMOVED;
        return owner;
    }
    int rc = owner.address[0] ? credential_follow_owner(view, arena, &owner)
                              : credential_find_creator(view, credential, arena, &owner);
    if (rc == 1)
        rc = read_user(view, span_text(owner.address), &account);
    if (rc < 0) {
        owner.state = GRANT_CREDENTIAL_UNREADABLE;
    } else if (!owner.address[0]) {
        owner.state = GRANT_CREDENTIAL_UNOWNED;
    } else if (rc == 0) {
        owner.state = GRANT_CREDENTIAL_REMOVED;
    } else if (grant_is_disabled(view, span_text(owner.address), account)) {
        owner.state = GRANT_CREDENTIAL_DISABLED;
    } else {
        owner.state = GRANT_CREDENTIAL_PRESENT;
        /* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): read_user() found the account */
        owner.role = rpc_table_role_parse(span_text(account->role));
    }
    return owner;
}

const Admin__AdminCredential *grant_credential_read(const struct statedb_view *view,
                                                    const char *id, struct arena *arena)
{
    const struct object_kind *const kinds[] = {&kinds_access_token, &kinds_access_certificate};
    const Admin__AdminCredential *credential = NULL;

    for (size_t i = 0; id[0] && i < COUNT_OF(kinds); i++)
        if (object_store_read(view, kinds[i], span_text(id), arena, &credential) == 1)
            return credential;
    return NULL;
}

struct grant_credential_owner grant_credential_of_caller(const struct statedb_view *view,
                                                         const struct rpc_caller *caller,
                                                         struct arena *arena)
{
    const Admin__AdminCredential *own = grant_credential_read(view, caller->credential, arena);
    struct grant_credential_owner owner = {.address = UNCONST(""), .id = UNCONST("")};

    if (own)
        return grant_credential_owner(view, own, arena);
    if (caller->session[0] &&
        read_identity(view, span_text(caller->name), arena, &owner.id) == 1)
        owner.address = arena_text(arena, span_text(caller->name));
    return owner;
}

enum rpc_role grant_credential_cap(enum rpc_role role, enum rpc_role owner_role)
{
    if (role == RPC_ROLE_SCIM) /* it may reach roles, through teams */
        return owner_role == RPC_ROLE_ADMIN ? role : RPC_ROLE_UNSET;
    if (role == RPC_ROLE_SENDER)
        return owner_role >= RPC_ROLE_HELPDESK ? role : RPC_ROLE_UNSET;
    /* NOLINTNEXTLINE(readability-suspicious-call-argument): the owner's role comes first */
    if (rpc_table_includes(owner_role, role))
        return role;
    if (rpc_table_includes(role, owner_role))
        return owner_role;
    /* Neither includes the other, so what they have in common remains. */
    return rpc_table_includes(role, RPC_ROLE_AUDITOR) &&
                   rpc_table_includes(owner_role, RPC_ROLE_AUDITOR)
               ? RPC_ROLE_AUDITOR
               : RPC_ROLE_VIEWER;
}

enum rpc_role grant_credential_role(const Admin__AdminCredential *credential,
                                    const struct grant_credential_owner *owner)
{
    const enum rpc_role role = rpc_table_token_role_parse(span_text(credential->role));
    return owner->state == GRANT_CREDENTIAL_UNOWNED ? role
                                                    : grant_credential_cap(role, owner->role);
}

const char *grant_credential_cause(const struct grant_credential_owner *owner)
{
    switch (owner->state) {
    case GRANT_CREDENTIAL_DISABLED:
        return "is disabled";
    case GRANT_CREDENTIAL_REMOVED:
        return "is removed, or has moved to a peer";
    case GRANT_CREDENTIAL_UNREADABLE:
        return "cannot be read from the store";
    default:
        return owner->role == RPC_ROLE_UNSET ? "has no role" : "has a lower role";
    }
}

void grant_credential_each(const struct statedb_view *view, grant_credential_fn each, void *arg)
{
    const struct object_kind *const kinds[] = {&kinds_access_token, &kinds_access_certificate};
    for (size_t i = 0; i < COUNT_OF(kinds); i++) {
        OBJECT_LOOP (Admin__AdminCredential, c,
                     object_store_open(view, kinds[i], SPAN(""), SPAN(""), NULL)) {
            CLEANUP(arena_done) struct arena arena = {0};
            if (!c->role[0] || c->expires_us <= wallclock_us())
                continue;
            const struct grant_credential_owner owner = grant_credential_owner(view, c, &arena);
            if (owner.address[0])
                each(kinds[i], c, &owner, arg);
        }
    }
}

void grant_credential_describe(const struct object_kind *kind,
                               const Admin__AdminCredential *credential, struct strbuf *out)
{
    strbuf_printf(out, "%s %s (%s, %s)", kind->title, credential->name, credential->holder,
                  credential->role);
}

struct credential_search {
    const char *user;
    enum rpc_role role;
    struct strbuf names;
    size_t count;
};

static void credential_name_if_affected(const struct object_kind *kind,
                                        const Admin__AdminCredential *credential,
                                        const struct grant_credential_owner *owner, void *arg)
{
    struct credential_search *search = arg;
    const enum rpc_role now = grant_credential_role(credential, owner);
    if (strcmp(owner->address, search->user) != 0 || now == RPC_ROLE_UNSET ||
        grant_credential_cap(now, search->role) == now ||
        ++search->count > CREDENTIAL_NAMED_MAX)
        return;
    strbuf_add_text(&search->names, search->count > 1 ? ", " : "");
    grant_credential_describe(kind, credential, &search->names);
}

char *grant_credential_affected(const struct statedb_view *view, const char *user,
                                enum rpc_role role, struct arena *arena)
{
    assert(user);
    struct credential_search search = {.user = user, .role = role};
    grant_credential_each(view, credential_name_if_affected, &search);
    if (search.count > CREDENTIAL_NAMED_MAX)
        strbuf_printf(&search.names, " and %zu more", search.count - CREDENTIAL_NAMED_MAX);
    char *names = arena_text(arena, strbuf_span(&search.names));
    strbuf_done(&search.names);
    return names;
}

char *grant_credential_warning(const struct statedb_view *view, const char *user,
                               enum rpc_role role, struct rpc_effect **effects,
                               struct arena *arena)
{
    const char *names = grant_credential_affected(view, user, role, arena);

    if (!names[0])
        return UNCONST("");
    return role == RPC_ROLE_UNSET
               ? rpc_effect_add(effects, arena, RPC_EFFECT_WARNING, NULL,
                                "%s has made these credentials, which stop working: %s", user,
                                names)
               : rpc_effect_add(
                     effects, arena, RPC_EFFECT_WARNING, NULL,
                     "%s has made these credentials, which are limited to the new role: %s",
                     user, names);
}
