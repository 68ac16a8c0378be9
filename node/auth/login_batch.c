/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/login_batch.h"

#include <assert.h>

uint64_t login_batch_add(struct login_batch *b, void *login, uint64_t now_ms)
{
    const bool is_storm = now_ms - b->last_ms < LOGIN_BATCH_STORM_MS;
    assert(b->count < LOGIN_BATCH_MAX);
    b->last_ms = now_ms;
    b->logins[b->count++] = login;
    if (!is_storm || b->coming_count == 0 || b->count == LOGIN_BATCH_MAX)
        return 0;
    return LOGIN_BATCH_MS - now_ms % LOGIN_BATCH_MS;
}

void login_batch_remove(struct login_batch *b, const void *login)
{
    size_t kept = 0;
    for (size_t i = 0; i < b->count; i++)
        if (b->logins[i] != login)
            b->logins[kept++] = b->logins[i];
    b->count = kept;
}

void *login_batch_take(struct login_batch *b)
{
    void *login = b->count ? b->logins[0] : NULL;
    login_batch_remove(b, login);
    return login;
}
