/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/grant/grant_credential.h"

#include <assert.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/grant/grant.h"
#include "cluster/services/object/object_store.h"
#include "proto/rpc/object/kinds_access.h"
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

struct grant_credential_owner grant_credential_owner(const struct statedb_view *view,
                                                     const Admin__AdminCredential *credential,
                                                     struct arena *arena)
{
    struct grant_credential_owner owner = {arena_text(arena, span_text(credential->owner)),
                                           arena_text(arena, span_text(credential->owner_id)),
                                           false};
    READ_OWNED Store__UserRow *account = NULL;
    int rc = owner.address[0] ? read_identity_follow(view, owner.id, arena, &owner.address)
                              : credential_find_creator(view, credential, arena, &owner);
    if (rc == 1)
        rc = read_user(view, span_text(owner.address), &account);
    owner.has_left =
        owner.address[0] &&
        (rc == 0 || (rc == 1 && grant_is_disabled(view, span_text(owner.address), account)));
    return owner;
}

bool grant_credential_ends_with_owner(const struct statedb_view *view)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return settings.ends_leaver_credentials;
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
    const char *user, *id;
    struct strbuf names;
    size_t count;
};

static void credential_name_if_owned(const struct object_kind *kind,
                                     const Admin__AdminCredential *credential,
                                     const struct grant_credential_owner *owner, void *arg)
{
    struct credential_search *search = arg;
    if (strcmp(owner->address, search->user) != 0 || strcmp(owner->id, search->id) != 0 ||
        ++search->count > CREDENTIAL_NAMED_MAX)
        return;
    strbuf_add_text(&search->names, search->count > 1 ? ", " : "");
    grant_credential_describe(kind, credential, &search->names);
}

char *grant_credential_warning(const struct statedb_view *view, const char *user,
                               struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    char *id = NULL;
    assert(user);
    (void)read_identity(view, span_text(user), arena, &id);
    struct credential_search search = {.user = user, .id = id};
    grant_credential_each(view, credential_name_if_owned, &search);
    if (search.count > CREDENTIAL_NAMED_MAX)
        strbuf_printf(&search.names, " and %zu more", search.count - CREDENTIAL_NAMED_MAX);
    if (search.count > 0)
        strbuf_printf(&text, "%s has made these credentials, which %s: %s", user,
                      grant_credential_ends_with_owner(view)
                          ? "end with the account"
                          : "stay valid until `apitoken remove` or `admincert remove`",
                      search.names.data);
    strbuf_done(&search.names);
    return arena_text(arena, strbuf_span(&text));
}
