/* SPDX-License-Identifier: Apache-2.0 */
#include "node/auth/fast_token.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <stdlib.h>

#include "base/event/loop.h"
#include "base/sys/entropy.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "base/util/utc_time.h"
#include "cluster/services/config/cluster_settings.h"
#include "cluster/services/credential/credential_policy.h"
#include "node/auth/auth_account.h"
#include "proto/auth/user_agent.h"
#include "replication/commit_send.h"
#include "replication/raft/command.h"
#include "replication/raft/read_index.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"
#include "replication/read/read_node.h"
#include "replication/replica.h"

static constexpr uint64_t TOKEN_LDAP_US = UINT64_C(1000000) * FAST_TOKEN_LDAP_LIFETIME_S;
#define TOKEN_CLIENTS 20 /* clients with a token, per user */

/* The steps of a check. Issuing a token is just a proposal and its answer.
 *
 *     check -> look -> finish                       decided by the local store
 *                   -> used -> finish               after a TokenUse
 *                   -> caught_up -> look            once, if the proof matches no token
 */
struct token_call {
    struct read_index_read read;
    struct message later; /* delivers a verdict that needs no proposal or read */
    struct fast_token *tokens;
    LIST_ENTRY(token_call) entry;
    void *arg;
    bool is_cancelled;

    fast_token_checked_fn checked; /* for a check */
    struct sasl_exchange *exchange;
    uint64_t *login_index;
    uint64_t request_id;
    char *user;
    uint8_t agent[USER_AGENT_KEY_SIZE];
    uint64_t count;
    uint64_t device_password; /* of the token that the proof matches */
    bool is_invalidated, has_caught_up, is_old, uses_ldap;
    enum sasl_exchange_verdict verdict;
    uint8_t key[HASHED_TOKEN_KEY_SIZE];

    fast_token_issued_fn issued; /* for issuing */
    struct fast_token_grant grant;
};

struct fast_token {
    struct replica *replica;
    struct loop *loop;
    LIST_HEAD(, token_call) calls; /* unanswered calls */
};

/* ---- Context and calls ------------------------------------------------------------------ */

struct fast_token *fast_token_new(struct replica *replica, struct loop *loop)
{
    struct fast_token *tokens = mem_zeroed(1, sizeof(*tokens));
    tokens->replica = replica;
    tokens->loop = loop;
    return tokens;
}

static void token_call_free(struct token_call *call)
{
    LIST_REMOVE(call, entry);
    free(call->user);
    OPENSSL_cleanse(call, sizeof(*call));
    free(call);
}

void fast_token_free(struct fast_token *tokens)
{
    if (!tokens)
        return;
    LIST_EACH_SAFE (call, &tokens->calls, entry)
        token_call_free(call);
    free(tokens);
}

static struct token_call *token_call_new(struct fast_token *tokens, struct span user,
                                         struct span agent, void *arg)
{
    struct token_call *call = mem_zeroed(1, sizeof(*call));
    *call = (struct token_call){.tokens = tokens, .arg = arg};
    call->user = mem_text(user.ptr, user.size);
    user_agent_key(user, agent, call->agent);
    LIST_INSERT_HEAD(&tokens->calls, call, entry);
    return call;
}

void fast_token_cancel(struct token_call *call)
{
    if (call)
        call->is_cancelled = true; /* freed when the operation in flight returns */
}

static ProtobufCBinaryData token_bytes(const uint8_t *bytes, size_t size)
{
    return (ProtobufCBinaryData){.len = size, .data = UNCONST(bytes)};
}

/* ---- Reading the store ------------------------------------------------------------------ */

static uint64_t fast_token_days(const struct fast_token *tokens)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, replica_view(tokens->replica));
    return settings.auth_token_days;
}

bool fast_token_is_open(const struct fast_token *tokens)
{
    return fast_token_days(tokens) > 0;
}

uint64_t fast_token_credentials(const struct fast_token *tokens, struct span user)
{
    READ_OWNED Store__UserRow *row = NULL;
    if (read_user(replica_view(tokens->replica), user, &row) != 1)
        return 0;
    return row->credentials_index;
}

bool fast_token_is_renewable(const struct fast_token *tokens, struct span user)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct auth_account account;
    return auth_account_find(replica_view(tokens->replica), AUTH_ACCOUNT_ADDRESS, user, &arena,
                             &account) == 1 &&
           !account.uses_ldap;
}

/* ---- Checking --------------------------------------------------------------------------- */

static void token_finish(struct token_call *call)
{
    if (call->is_cancelled) {
        token_call_free(call);
        return;
    }
    const fast_token_checked_fn checked = call->checked;
    void *const arg = call->arg;
    const bool is_old = call->is_old;
    call->exchange->device_password = call->device_password;
    const enum sasl_exchange_action next =
        sasl_exchange_token(call->exchange, call->request_id, call->verdict, call->key);
    token_call_free(call);
    checked(next, is_old, arg);
}

static void token_later_ran(struct message *message, void *owner)
{
    (void)owner;
    token_finish(CONTAINER_OF(message, struct token_call, later));
}

static void token_later_dropped(struct message *message)
{
    (void)message; /* fast_token_free() frees it */
}

/* Ends the check asynchronously, because this may run inside a call from its owner. */
static void token_decide(struct token_call *call, enum sasl_exchange_verdict verdict)
{
    call->verdict = verdict;
    call->later = (struct message){.deliver = token_later_ran, .discard = token_later_dropped};
    loop_later(call->tokens->loop, &call->later);
}

/* The verdict if the use cannot be committed, for example without a leader. The first use of a
 * new token can be recorded next time, but a counter or an invalidation has no effect unless it
 * is committed. */
static enum sasl_exchange_verdict token_unnoted(const struct token_call *call)
{
    return call->count || call->is_invalidated ? SASL_EXCHANGE_UNAVAILABLE
                                               : SASL_EXCHANGE_RIGHT;
}

static void token_used(int rc, const Store__Result *result, void *arg)
{
    struct token_call *call = arg;
    if (rc < 0)
        call->verdict = token_unnoted(call);
    else if (result->outcome == STORE__RESULT__OUTCOME__DONE)
        call->verdict = SASL_EXCHANGE_RIGHT;
    else
        call->verdict = SASL_EXCHANGE_WRONG; /* replayed, or deleted meanwhile */
    token_finish(call);
}

static void token_propose_use(struct token_call *call, uint64_t index)
{
    Store__TokenUse use = STORE__TOKEN_USE__INIT;
    use.user = call->user;
    use.agent = token_bytes(call->agent, sizeof(call->agent));
    use.index = index;
    use.count = call->count;
    use.is_invalidated = call->is_invalidated;
    commit_send(call->tokens->replica, call->tokens->loop,
                STORE_COMMAND(TOKEN_USE, token_use, &use), token_used, call);
}

/* A lost disk has the keys of all tokens, so replacing the cluster's CA voids them too. */
static bool token_is_void(const struct token_call *call, const Store__Token *t)
{
    CLEANUP(read_node_authority_done) Store__AuthorityRow *ca = NULL;
    return read_node_authority(replica_view(call->tokens->replica), &ca) < 0 ||
           (ca && t->index < ca->index);
}

/* A token holds only while the password from which it comes would. */
static bool token_is_allowed(const struct token_call *call, const Store__Token *t)
{
    const struct statedb_view *view = replica_view(call->tokens->replica);
    const struct sockaddr_storage *peer = call->exchange->offer.peer;
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__DevicePasswords *list = NULL;

    if (!t->device_password)
        return credential_policy_allows_chat(view, CREDENTIAL_PASSWORD, peer, call->user);
    return credential_policy_allows_chat(view, CREDENTIAL_DEVICE_PASSWORD, peer, call->user) &&
           read_device_password_load(view, span_text(call->user), &arena, &list) == 0 &&
           read_device_password_is_active(read_device_password_find(list, t->device_password),
                                          monoclock_wall_us());
}

static bool token_fits(const struct token_call *call, const Store__Token *t)
{
    return t && (int)t->mechanism == (int)call->exchange->token &&
           t->key.len == HASHED_TOKEN_KEY_SIZE &&
           sasl_exchange_proves(call->exchange, t->key.data) && !token_is_void(call, t) &&
           token_is_allowed(call, t);
}

bool fast_token_is_old(uint64_t created_us, uint64_t expires_us, uint64_t now_us)
{
    return now_us > created_us + FAST_TOKEN_RENEW_DAYS * UTC_TIME_DAY_US ||
           now_us > created_us / 2 + expires_us / 2;
}

/* Decides the check for the token that the proof matches. */
static void token_judge(struct token_call *call, const Store__Token *t, bool is_fresh)
{
    const uint64_t now_us = monoclock_wall_us();
    memcpy(call->key, t->key.data, sizeof(call->key));
    call->device_password = t->device_password;
    call->is_old = fast_token_is_old(t->created_us, t->expires_us, now_us);
    if (t->expires_us <= now_us || (call->uses_ldap && t->created_us + TOKEN_LDAP_US <= now_us))
        token_decide(call, SASL_EXCHANGE_EXPIRED);
    else if (is_fresh || call->count || call->is_invalidated)
        token_propose_use(call, t->index);
    else
        token_decide(call, SASL_EXCHANGE_RIGHT);
}

static void token_look(struct token_call *call);

static void token_caught_up(struct read_index_read *read, void *owner)
{
    struct token_call *call = CONTAINER_OF(read, struct token_call, read);
    (void)owner;
    call->has_caught_up = true;
    if (call->is_cancelled)
        token_call_free(call);
    else if (read->rc < 0)
        token_decide(call, SASL_EXCHANGE_UNAVAILABLE);
    else
        token_look(call);
}

static void token_catch_up(struct token_call *call)
{
    call->read.home = call->tokens->loop;
    call->read.ready = token_caught_up;
    if (replica_read(call->tokens->replica, &call->read) < 0)
        token_decide(call, SASL_EXCHANGE_UNAVAILABLE);
}

/* Checks the account, which comes before the token (M22). */
static enum sasl_exchange_verdict token_look_at_user(struct token_call *call)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct auth_account account;
    const int rc = auth_account_find(replica_view(call->tokens->replica), AUTH_ACCOUNT_ADDRESS,
                                     span_text(call->user), &arena, &account);
    if (rc < 1)
        return rc < 0 ? SASL_EXCHANGE_UNAVAILABLE : SASL_EXCHANGE_WRONG;
    call->uses_ldap = account.uses_ldap;
    return account.is_disabled || !account.is_im_enabled ? SASL_EXCHANGE_WRONG
                                                         : SASL_EXCHANGE_RIGHT;
}

static void token_look(struct token_call *call)
{
    READ_OWNED Store__TokenRow *row = NULL;
    if (call->login_index)
        *call->login_index = replica_applied(call->tokens->replica);
    const enum sasl_exchange_verdict account = token_look_at_user(call);
    const int rc = read_token(replica_view(call->tokens->replica), span_text(call->user),
                              span_of(call->agent, sizeof(call->agent)), &row);
    if (rc < 0 || account == SASL_EXCHANGE_UNAVAILABLE)
        token_decide(call, SASL_EXCHANGE_UNAVAILABLE);
    else if (account == SASL_EXCHANGE_RIGHT && row && token_fits(call, row->fresh))
        token_judge(call, row->fresh, true);
    else if (account == SASL_EXCHANGE_RIGHT && row && token_fits(call, row->current))
        token_judge(call, row->current, false);
    else if (!call->has_caught_up)
        token_catch_up(call);
    else
        token_decide(call, SASL_EXCHANGE_WRONG);
}

struct token_call *fast_token_check(struct fast_token *tokens, struct sasl_exchange *x,
                                    const struct fast_token_use *use,
                                    fast_token_checked_fn checked, void *arg)
{
    assert(x->state == SASL_EXCHANGE_AWAITS_ANSWER && x->asked == SASL_EXCHANGE_NEED_TOKEN);
    struct token_call *call = token_call_new(tokens, use->user, use->agent, arg);
    call->exchange = x;
    call->request_id = x->request_id;
    call->checked = checked;
    call->count = use->count;
    call->login_index = use->login_index;
    call->is_invalidated = use->is_invalidated;
    if (use->agent.size && fast_token_is_open(tokens))
        token_look(call);
    else
        token_decide(call, SASL_EXCHANGE_WRONG);
    return call;
}

void fast_token_invalidate(struct replica *replica, struct loop *loop, const char *user,
                           struct span agent)
{
    READ_OWNED Store__TokenRow *row = NULL;
    if (read_token(replica_view(replica), span_text(user), agent, &row) < 0 || !row ||
        (!row->fresh && !row->current))
        return;
    Store__TokenUse use = STORE__TOKEN_USE__INIT;
    use.user = UNCONST(user);
    use.agent = token_bytes((const uint8_t *)agent.ptr, agent.size);
    use.index = row->fresh ? row->fresh->index : row->current->index; /* either deletes both */
    use.is_invalidated = true;
    commit_send(replica, loop, STORE_COMMAND(TOKEN_USE, token_use, &use), NULL, NULL);
}

/* ---- Issuing ---------------------------------------------------------------------------- */

static void token_put(int rc, const Store__Result *result, void *arg)
{
    struct token_call *call = arg;
    const bool is_done = rc == 0 && result->outcome == STORE__RESULT__OUTCOME__DONE;
    if (!call->is_cancelled)
        call->issued(is_done ? &call->grant : NULL, call->arg);
    token_call_free(call);
}

struct token_call *fast_token_issue(struct fast_token *tokens, struct span user,
                                    struct span agent, enum hashed_token_kind kind,
                                    uint64_t credentials, uint64_t device_password,
                                    fast_token_issued_fn issued, void *arg)
{
    struct token_call *call = token_call_new(tokens, user, agent, arg);
    uint8_t random[HASHED_TOKEN_RANDOM_SIZE];
    entropy_fill(random, sizeof(random));
    hashed_token_make(random, call->grant.text, call->key);
    OPENSSL_cleanse(random, sizeof(random));
    call->grant.expires_us =
        monoclock_wall_us() + (fast_token_is_renewable(tokens, user)
                                   ? fast_token_days(tokens) * UTC_TIME_DAY_US
                                   : TOKEN_LDAP_US);
    call->issued = issued;

    Store__TokenPut put = STORE__TOKEN_PUT__INIT;
    put.user = call->user;
    put.agent = token_bytes(call->agent, sizeof(call->agent));
    put.mechanism = (Store__TokenMechanism)kind;
    put.key = token_bytes(call->key, sizeof(call->key));
    put.expires_us = call->grant.expires_us;
    put.credentials_index = credentials;
    put.device_password = device_password;
    put.tokens_max = TOKEN_CLIENTS;
    commit_send(tokens->replica, tokens->loop, STORE_COMMAND(TOKEN_PUT, token_put, &put),
                token_put, call);
    return call;
}
