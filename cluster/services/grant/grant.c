/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/grant/grant.h"

#include <stdio.h>

#include "base/sys/failed_read.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/grant/grant_revocation.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"
#include "replication/read/read_peer.h"

struct grant_stamp grant_stamp_now(const struct statedb_view *view, struct span user)
{
    struct grant_stamp stamp = {.login_ms = monoclock_wall_us() / 1000};
    READ_OWNED Store__UserRow *account = NULL;
    if (user.size && read_user(view, user, &account) == 1)
        stamp.credentials_index = account->credentials_index;
    return stamp;
}

struct grant_login grant_login_of(const char *session, const char *subject, uint64_t login_ms)
{
    struct grant_login login = {.login_ms = login_ms};
    (void)snprintf(login.session, sizeof(login.session), "%s", session ? session : "");
    (void)snprintf(login.subject, sizeof(login.subject), "%s", subject ? subject : "");
    return login;
}

bool grant_is_disabled(const struct statedb_view *view, struct span user,
                       const Store__UserRow *account)
{
    CLEANUP(arena_done) struct arena arena = {0};
    if (account->is_disabled || !account->is_im_disabled)
        return account->is_disabled;
    const uint64_t home = read_peer_home(view, user);
    const Peering__DirectoryEntry *entry =
        home ? read_peer_entry(view, home, PEERING__DIRECTORY_ENTRY__KIND__USER, user, &arena)
             : NULL;
    return entry && entry->is_hidden;
}

static bool grant_has_device_password(const Store__UserRow *account, uint64_t id)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    return read_device_password_is_active(
        read_device_password_find(read_device_password_list(account, &arena), id),
        monoclock_wall_us());
}

static enum grant_state grant_compare(const struct grant *grant, const Store__UserRow *account)
{
    const uint64_t index = grant->stamp.credentials_index;
    if (grant->stamp.device_password &&
        !grant_has_device_password(account, grant->stamp.device_password))
        return GRANT_REVOKED;
    if (index)
        return index == account->credentials_index ? GRANT_VALID : GRANT_OUTDATED;
    return grant->issued_ms && grant->issued_ms < account->created_us / 1000 ? GRANT_OUTDATED
                                                                             : GRANT_VALID;
}

static int grant_find_state(const struct statedb_view *view, const struct grant *grant)
{
    if (grant->user.size) {
        READ_OWNED Store__UserRow *account = NULL;
        const int found = read_user(view, grant->user, &account);
        if (found != 1)
            return found < 0 ? found : GRANT_NO_ACCOUNT;
        if (grant_is_disabled(view, grant->user, account))
            return GRANT_DISABLED;
        const enum grant_state state = grant_compare(grant, account);
        if (state != GRANT_VALID)
            return (int)state;
    }
    const int rc = grant_revocation_applies(view, grant);
    if (rc < 0)
        return rc;
    return rc ? GRANT_REVOKED : GRANT_VALID;
}

int grant_check(const struct statedb_view *view, const struct grant *grant)
{
    const uint64_t mark = failed_read_mark();
    const int state = grant_find_state(view, grant);

    return state >= 0 && failed_read_since(mark) ? ERR_STORAGE : state;
}

bool grant_has_ended(const struct statedb_view *view, uint64_t applied_index,
                     const struct grant *grant)
{
    return applied_index >= grant->stamp.credentials_index &&
           applied_index >= grant->stamp.device_index && grant_check(view, grant) > GRANT_VALID;
}
