/* SPDX-License-Identifier: Apache-2.0 */
/* Token checks that the user's home cluster decides (telephony_token.h). Such a token cannot be
 * read, so the client must name the user. Failures are throttled like wrong passwords. */
#include "base/event/loop.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "cluster/services/oauth/oauth_rule.h"
#include "cluster/services/telephony/telephony_token.h"
#include "node/auth/auth_penalty.h"
#include "node/auth/auth_state.h"
#include "replication/replica.h"

struct uds_request {
    struct telephony_token_request request;
    struct auth_service *service;
    uint64_t number; /* of the check */
};

static void uds_request_free(struct message *message)
{
    struct uds_request *q = CONTAINER_OF(message, struct uds_request, request.done);
    strbuf_done(&q->request.address);
    strbuf_done(&q->request.user_id);
    strbuf_wipe(&q->request.token);
    free(q);
}

static void uds_refuse(struct auth_check *check, enum login_reason reason, const char *text)
{
    struct auth_service *s = check->service;
    if (check->request.peer)
        auth_penalty_failed(s->shared->penalty, check->key, &check->peer, loop_now_ms(s->loop));
    /* The client does not learn whether the user exists. */
    auth_service_finish(check, AUTH_REFUSED, reason, text);
    check->result.reason = "The token is not valid for this user";
}

static void uds_request_answered(struct message *message, void *owner)
{
    const struct uds_request *q = CONTAINER_OF(message, struct uds_request, request.done);
    struct auth_check *check =
        hashmap_find(&q->service->checks, span_of(&q->number, sizeof(q->number)));
    (void)owner;

    if (check && q->request.verdict == TELEPHONY_TOKEN_VALID) {
        struct jwt_claims *claims = &check->token.claims;
        *claims = auth_token_new_claims(&check->token.account, &check->arena);
        claims->source_key = AUTH_TOKEN_SOURCE_UDS;
        claims->source_cluster = arena_text(&check->arena, span_text(q->request.cluster));
        auth_service_finish(check, AUTH_ACCEPTED, LOGIN_REASON_NONE, "");
    } else if (check && q->request.verdict == TELEPHONY_TOKEN_INVALID) {
        uds_refuse(check, LOGIN_REASON_TOKEN_INVALID, q->request.reason);
    } else if (check) {
        auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_UNAVAILABLE,
                            q->request.reason);
    }
    uds_request_free(message);
}

/* RFC 6750, 2.1. Nothing else goes into a header. */
static bool uds_is_token(struct span text)
{
    return strspn(text.ptr, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
                            "0123456789-._~+/=") == text.size;
}

static void uds_ask(struct wheel_timer *timer, void *arg)
{
    struct auth_check *check = arg;
    struct auth_service *s = check->service;
    const struct auth_account *account = &check->token.account;
    (void)timer;

    if (!check->request.hides_home && auth_service_refer_home(check, check->request.name))
        return;
    const struct login_rule rule =
        oauth_rule_read(replica_view(s->shared->replica), &check->arena);
    if (login_rule_is_set(&rule)) {
        auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_NOT_ALLOWED,
                            "The token does not show how the user logged in");
        return;
    }
    if (!check->has_account || !uds_is_token(check->request.secret)) {
        uds_refuse(check,
                   check->has_account ? LOGIN_REASON_TOKEN_INVALID : LOGIN_REASON_UNKNOWN_USER,
                   check->has_account ? "The token is not valid" : "There is no such user");
        return;
    }
    struct uds_request *q = mem_zeroed(1, sizeof(*q));
    *q = (struct uds_request){
        .request = {.done = {.deliver = uds_request_answered, .discard = uds_request_free},
                    .home = s->loop},
        .service = s,
        .number = check->number};
    q->request.cache_index = auth_password_cache_index(check);
    strbuf_add_text(&q->request.address, account->name);
    strbuf_add_text(&q->request.user_id, account->directory.user_id);
    strbuf_add(&q->request.token, check->request.secret);
    if (telephony_token_submit(s->services, &q->request))
        return;
    uds_request_free(&q->request.done);
    auth_service_finish(check, AUTH_UNAVAILABLE, LOGIN_REASON_UNAVAILABLE,
                        "The server cannot verify tokens now");
}

void auth_uds_begin(struct auth_check *check)
{
    if (check->request.name.size == 0)
        auth_service_finish(check, AUTH_REFUSED, LOGIN_REASON_TOKEN_INVALID,
                            "The token's key is unknown, so the user's name is required");
    else
        auth_password_begin_with(check, uds_ask);
}
