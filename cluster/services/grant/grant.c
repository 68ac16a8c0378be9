/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/grant/grant.h"

#include "base/sys/monoclock.h"
#include "cluster/services/grant/grant_revocation.h"
#include "replication/read/read.h"

struct grant_stamp grant_stamp_now(const struct statedb_view *view, struct span user)
{
    struct grant_stamp stamp = {.login_ms = monoclock_wall_us() / 1000};
    READ_OWNED Store__UserRow *account = NULL;
    if (user.size && read_user(view, user, &account) == 1)
        stamp.credentials_index = account->credentials_index;
    return stamp;
}

static enum grant_state grant_compare(const struct grant *grant, const Store__UserRow *account)
{
    const uint64_t index = grant->stamp.credentials_index;
    if (account->is_disabled)
        return GRANT_DISABLED;
    if (index)
        return index == account->credentials_index ? GRANT_VALID : GRANT_OUTDATED;
    return grant->issued_ms && grant->issued_ms < account->created_us / 1000 ? GRANT_OUTDATED
                                                                             : GRANT_VALID;
}

int grant_check(const struct statedb_view *view, const struct grant *grant)
{
    if (grant->user.size) {
        READ_OWNED Store__UserRow *account = NULL;
        const int found = read_user(view, grant->user, &account);
        if (found != 1)
            return found < 0 ? found : GRANT_NO_ACCOUNT;
        const enum grant_state state = grant_compare(grant, account);
        if (state != GRANT_VALID)
            return (int)state;
    }
    const int rc = grant_revocation_applies(view, grant);
    if (rc < 0)
        return rc;
    return rc ? GRANT_REVOKED : GRANT_VALID;
}

bool grant_has_ended(const struct statedb_view *view, uint64_t applied_index,
                     const struct grant *grant)
{
    return applied_index >= grant->stamp.credentials_index &&
           grant_check(view, grant) > GRANT_VALID;
}
