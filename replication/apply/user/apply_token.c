/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_token.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_time.h"
#include "replication/apply/user/apply_device_password.h"
#include "replication/raft/level_past.h"

enum {
    TOKEN_TRIM_ROWS = 512,              /* rows per scan */
    TOKEN_TRIM_EVERY_US = 60 * 1000000, /* log time between two scans */
    TOKEN_STAMP_SIZE = 8,
};

static bool token_is_client(const char *user, ProtobufCBinaryData agent)
{
    return apply_is_bare(span_text(user)) && agent.len == KEYSPACE_AGENT_SIZE;
}

/* Also sets a->key to the row's key. */
static Store__TokenRow *tokenrow_find(struct apply *a, const char *user,
                                      ProtobufCBinaryData agent)
{
    keyspace_token(&a->key, a->group, span_text(user), span_of(agent.data, agent.len));
    return APPLY_GET(a, KEYSPACE_TOKENS, store__token_row);
}

static bool token_is_good(uint64_t now_us, const Store__Token *t)
{
    return t && t->expires_us > now_us;
}

static bool tokenrow_is_good(uint64_t now_us, const Store__TokenRow *row)
{
    return token_is_good(now_us, row->fresh) || token_is_good(now_us, row->current);
}

/* The log index of the row's newest token. */
static uint64_t tokenrow_index(const Store__TokenRow *row)
{
    return row->fresh ? row->fresh->index : row->current ? row->current->index : 0;
}

/* ---- TokenPut ---------------------------------------------------------------------------- */

/* Makes room for a new client: removes expired rows, then those with the oldest tokens. */
static void token_make_space(struct apply *a, struct span user, size_t max)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_TOKENS, SIZE_MAX);
    uint64_t *indexes = arena_zeroed(a->arena, (rows.count + 1) * sizeof(*indexes));
    size_t left = 0;

    for (size_t i = 0; i < rows.count; i++) {
        const Store__TokenRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__token_row);
        if (!row)
            return;
        if (tokenrow_is_good(apply_time_token_us(a), row)) {
            indexes[i] = tokenrow_index(row);
            left++;
        } else {
            apply_delete_key(a, KEYSPACE_TOKENS, rows.rows[i].key);
        }
    }
    for (; left >= max; left--) {
        size_t oldest = rows.count;
        for (size_t i = 0; i < rows.count; i++)
            if (indexes[i] && (oldest == rows.count || indexes[i] < indexes[oldest]))
                oldest = i;
        apply_delete_key(a, KEYSPACE_TOKENS, rows.rows[oldest].key);
        indexes[oldest] = 0;
    }
}

/* Creates the trim position with the first token, which enables apply_token_trim(). */
static void token_begin_trimming(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TOKEN_SCAN);
    if (!apply_has(a, KEYSPACE_CLUSTER))
        apply_put_number(a, KEYSPACE_CLUSTER, a->stamp_us);
}

static void tokenrow_put(struct apply *a, const Store__TokenPut *c)
{
    if (!token_is_client(c->user, c->agent) || c->key.len != APPLY_TOKEN_KEY_SIZE ||
        c->mechanism < STORE__TOKEN_MECHANISM__HT_SHA_256_NONE ||
        c->mechanism > STORE__TOKEN_MECHANISM__HT_SHA_256_ENDP) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    const Store__UserRow *user = apply_user(a, span_text(c->user));
    if (!user) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (user->is_disabled || user->credentials_index != c->credentials_index) {
        apply_refuse(a, user->is_disabled ? REFUSAL_DISABLED : REFUSAL_CREDENTIALS_CHANGED);
        return;
    }

    Store__TokenRow none = STORE__TOKEN_ROW__INIT;
    Store__TokenRow *row = tokenrow_find(a, c->user, c->agent);
    if (!row) {
        token_make_space(a, span_text(c->user),
                         c->tokens_max ? c->tokens_max : APPLY_TOKEN_CLIENTS_MAX);
        token_begin_trimming(a);
        row = &none;
    }
    Store__Token token = STORE__TOKEN__INIT;
    token.mechanism = c->mechanism;
    token.key = c->key;
    token.expires_us = c->expires_us;
    token.created_us = a->stamp_us;
    token.index = a->index;
    token.device_password = c->device_password;
    row->fresh = &token;
    keyspace_token(&a->key, a->group, span_text(c->user), span_of(c->agent.data, c->agent.len));
    apply_put(a, KEYSPACE_TOKENS, &row->base);
}

/* ---- TokenUse ---------------------------------------------------------------------------- */

static void tokenrow_use(struct apply *a, const Store__TokenUse *c)
{
    if (!token_is_client(c->user, c->agent)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__TokenRow *row = tokenrow_find(a, c->user, c->agent);
    const bool is_fresh = row && row->fresh && row->fresh->index == c->index;
    Store__Token *used = is_fresh ? row->fresh : row ? row->current : NULL;

    if (!used || used->index != c->index) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
    } else if (!token_is_good(a->stamp_us, used)) {
        apply_refuse(a, REFUSAL_EXPIRED);
    } else if (c->count && c->count <= used->count) {
        apply_refuse(a, REFUSAL_REPLAYED);
    } else if (c->is_invalidated) {
        /* Also deletes a fresh token that the client may not have received. */
        apply_delete(a, KEYSPACE_TOKENS);
    } else {
        if (c->count)
            used->count = c->count;
        row->current = used;
        if (is_fresh)
            row->fresh = NULL;
        apply_put(a, KEYSPACE_TOKENS, &row->base);
    }
}

/* ---- Removal ----------------------------------------------------------------------------- */

void apply_token_forget(struct apply *a, struct span user)
{
    keyspace_text(&a->key, a->group, user);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_TOKENS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++)
        apply_delete_key(a, KEYSPACE_TOKENS, rows.rows[i].key);
}

static void tokenrow_revoke(struct apply *a, const Store__TokensRevoke *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_bare(user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    apply_token_forget(a, user);
    Store__UserRow *row =
        apply_has_level(a, LEVEL_REVOCATION_INDEX) ? apply_user(a, user) : NULL;
    if (row) {
        row->revoked_index = a->index;
        apply_user_put(a, user, row);
    }
    apply_device_password_revoke(a, c->user, c->resource);
}

void apply_token_command(struct apply *a, const Store__Command *c)
{
    if (c->body_case == STORE__COMMAND__BODY_TOKEN_PUT)
        tokenrow_put(a, c->token_put);
    else if (c->body_case == STORE__COMMAND__BODY_TOKEN_USE)
        tokenrow_use(a, c->token_use);
    else if (c->body_case == STORE__COMMAND__BODY_DEVICE_PASSWORD_CHANGE)
        apply_device_password_change(a, c->device_password_change);
    else
        tokenrow_revoke(a, c->tokens_revoke);
}

/* Sets a->key to where the last scan ended. Returns false if no scan is due. */
static bool token_trim_begins(struct apply *a)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TOKEN_SCAN);
    if (!apply_has(a, KEYSPACE_CLUSTER))
        return false;
    const struct span mark = arena_copy(a->arena, strbuf_span(&a->value));
    if (a->stamp_us < keyspace_tail_u64(span_first(mark, TOKEN_STAMP_SIZE), TOKEN_STAMP_SIZE) +
                          TOKEN_TRIM_EVERY_US)
        return false;
    strbuf_clear(&a->key);
    strbuf_add_u32be(&a->key, a->group);
    if (mark.size > TOKEN_STAMP_SIZE) {
        strbuf_clear(&a->key);
        strbuf_add(&a->key, span_from(mark, TOKEN_STAMP_SIZE));
    }
    return true;
}

void apply_token_trim(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0}, mark = {0};

    if (!token_trim_begins(a))
        return;
    strbuf_add_u32be(&upper, a->group);
    keyspace_after_prefix(&upper);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_TOKENS, strbuf_span(&upper), TOKEN_TRIM_ROWS);
    for (size_t i = 0; i < rows.count; i++) {
        const Store__TokenRow *row = APPLY_UNPACK(a, rows.rows[i].value, store__token_row);
        if (!row)
            return;
        if (!tokenrow_is_good(a->stamp_us, row))
            apply_delete_key(a, KEYSPACE_TOKENS, rows.rows[i].key);
    }
    strbuf_add_u64be(&mark, a->stamp_us);
    if (rows.count == TOKEN_TRIM_ROWS) /* otherwise the next scan starts over */
        strbuf_add(&mark, rows.rows[rows.count - 1].key);
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_TOKEN_SCAN);
    apply_put_bytes(a, KEYSPACE_CLUSTER, strbuf_span(&mark));
}
