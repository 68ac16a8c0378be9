/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/oauth/oauth_revocation.h"

#include "admin/object/object_store.h"
#include "base/cleanup.h"
#include "base/monoclock.h"
#include "proto/rpc/object/kinds_oauth.h"
#include "proto/rpc/object/object_rules.h"

/* Object names: "id ID", "used ID", "user ADDRESS" and "user ADDRESS CLIENT". An address has no
 * space. Client IDs compare without regard to case. */
static char *revocation_name(const char *scope, const char *subject, const char *client_id,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf name = {0};
    strbuf_printf(&name, "%s %s", scope, subject);
    if (client_id[0])
        strbuf_printf(&name, " %s", object_rules_fold(span_text(client_id), arena));
    return arena_text(arena, strbuf_span(&name));
}

static void revocation_stage(struct object_batch *batch, char *name, uint64_t expires_s,
                             Store__ObjectOp__Mode mode)
{
    const uint64_t now_us = monoclock_wall_us();
    Presenced__Admin__V1__TokenRevocation row = PRESENCED__ADMIN__V1__TOKEN_REVOCATION__INIT;
    row.name = name;
    row.revoked_ms = now_us / 1000;
    object_batch_put(batch, &kinds_oauth_revocation, &row, mode)->row->expires_us =
        expires_s ? expires_s * 1000000 : now_us + OAUTH_REVOCATION_KEEP_S * 1000000ULL;
}

void oauth_revocation_stage_id(struct object_batch *batch, const char *id, uint64_t expires_s)
{
    revocation_stage(batch, revocation_name("id", id, "", &batch->arena), expires_s,
                     OBJECT_BATCH_PUT);
}

void oauth_revocation_stage_user(struct object_batch *batch, const char *address,
                                 const char *client_id)
{
    revocation_stage(batch, revocation_name("user", address, client_id, &batch->arena), 0,
                     OBJECT_BATCH_PUT);
}

void oauth_revocation_stage_use(struct object_batch *batch, const char *id, uint64_t expires_s)
{
    revocation_stage(batch, revocation_name("used", id, "", &batch->arena), expires_s,
                     OBJECT_BATCH_CREATE);
}

/* Whether there is such a revocation that was made at or after a time. */
static int revocation_find(const struct statedb_view *view, const char *scope,
                           const char *subject, const char *client_id, uint64_t since_ms)
{
    CLEANUP(arena_done) struct arena arena = {0};
    const Presenced__Admin__V1__TokenRevocation *row = NULL;
    const char *name = revocation_name(scope, subject, client_id, &arena);
    const int rc =
        object_store_read(view, &kinds_oauth_revocation, span_text(name), &arena, &row);
    return rc == 1 ? row->revoked_ms >= since_ms : rc;
}

int oauth_revocation_applies(const struct statedb_view *view, const struct jwt_claims *claims,
                             const char *address)
{
    if (object_store_version(view, &kinds_oauth_revocation) == 0)
        return 0;
    int rc = revocation_find(view, "id", claims->id, "", 0);
    if (rc == 0 && claims->parent_id[0])
        rc = revocation_find(view, "id", claims->parent_id, "", 0);
    if (rc == 0)
        rc = revocation_find(view, "user", address, "", claims->login_ms);
    if (rc == 0 && claims->client_id[0])
        rc = revocation_find(view, "user", address, claims->client_id, claims->login_ms);
    return rc;
}

int oauth_revocation_is_used(const struct statedb_view *view, const char *id)
{
    return revocation_find(view, "used", id, "", 0);
}
