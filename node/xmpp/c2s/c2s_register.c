/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/c2s/c2s_register.h"

#include <openssl/crypto.h>
#include <stdio.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "base/event/loop.h"
#include "base/net/cidr.h"
#include "base/util/cleanup.h"
#include "base/util/container_of.h"
#include "base/util/mem.h"
#include "node/auth/register_limit.h"
#include "node/xmpp/c2s/c2s_state.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_typed.h"

struct c2s_register {
    struct admin_local_call inquiry;
    struct c2s *c; /* NULL: the connection has closed */
};

static void register_free(struct admin_local_call *q)
{
    admin_local_call_done(q);
    free(CONTAINER_OF(q, struct c2s_register, inquiry));
}

static void register_answer(struct c2s *c, enum stanza_error_condition condition,
                            const char *text)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    c2s_carry_out(c, xmpp_stream_registered(c->xmpp, condition, text, &out), &out);
}

static enum stanza_error_condition register_condition(enum rpc_status status)
{
    switch (status) {
    case RPC_STATUS_OK:
        return STANZA_ERROR_CONDITIONS; /* no error */
    case RPC_STATUS_ALREADY_EXISTS:
        return STANZA_ERROR_CONFLICT;
    case RPC_STATUS_INVALID_ARGUMENT:
        return STANZA_ERROR_NOT_ACCEPTABLE;
    default:
        return STANZA_ERROR_RESOURCE_CONSTRAINT;
    }
}

static void register_answered(struct admin_local_call *q, void *owner)
{
    struct c2s *c = CONTAINER_OF(q, struct c2s_register, inquiry)->c;
    (void)owner;
    if (c) {
        c->registration = NULL;
        register_answer(c, register_condition(q->status), q->text.data);
        c2s_unhold(c, C2S_HOLD_ANSWER);
    }
    register_free(q);
}

void c2s_register_cancel(struct c2s *c)
{
    if (c->registration)
        c->registration->c = NULL;
}

/* Whether the name is valid and, after normalization, not reserved. */
static bool register_is_free(const struct c2s_limits *limits, struct span username)
{
    struct address_part storage;
    struct span name, list = span_text(limits->reserved_names);
    if (address_local(username, &storage, &name) < 0)
        return false;
    for (struct span next = cidr_next(&list); next.size; next = cidr_next(&list))
        if (span_equal(next, name))
            return false;
    return true;
}

static void register_ask(struct c2s *c, const struct xmpp_stream_request *request)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    struct c2s_service *service = c->service;
    Admin__CreateUserRequest create = ADMIN__CREATE_USER_REQUEST__INIT;
    struct c2s_register *r = mem_zeroed(1, sizeof(*r));
    r->c = c;
    r->inquiry.home = service->config.loop;
    r->inquiry.answered = register_answered;
    r->inquiry.dropped = register_free;
    r->inquiry.caller.role = RPC_ROLE_HELPDESK;
    admin_local_call_set_address(&r->inquiry.caller, &c->peer);
    (void)snprintf(r->inquiry.caller.name, sizeof(r->inquiry.caller.name),
                   "in-band registration");
    create.user = arena_text(&arena, request->username);
    create.password = arena_text(&arena, request->password);
    admin_local_call_fill(&r->inquiry, RPC_PATH(UserService_Create),
                          RPC_REQUEST(UserService_Create, &create));
    if (admin_local_call_ask(&r->inquiry, service->config.admin) == 0) {
        c->registration = r;
        c2s_hold(c, C2S_HOLD_ANSWER);
        return;
    }
    register_free(&r->inquiry);
    register_answer(c, STANZA_ERROR_RESOURCE_CONSTRAINT, NULL);
}

void c2s_register_start(struct c2s *c)
{
    const struct xmpp_stream_request *request = xmpp_stream_request(c->xmpp);
    const struct c2s_limits *limits = &c->service->config.limits;

    if (!span_is(xmpp_stream_domain(c->xmpp), c->service->config.domain))
        register_answer(c, STANZA_ERROR_NOT_ALLOWED,
                        "registration is available only in the default domain");
    else if (!limits->has_registration || !register_is_free(limits, request->username))
        register_answer(c, STANZA_ERROR_NOT_ALLOWED, "this name is not available");
    else if (!register_limit_take(c->service->config.register_limit, &c->peer,
                                  limits->registrations_max,
                                  loop_now_ms(c->service->config.loop)))
        register_answer(c, STANZA_ERROR_RESOURCE_CONSTRAINT,
                        "too many accounts were created from your address; try again later");
    else
        register_ask(c, request);
    OPENSSL_cleanse(UNCONST(request->password.ptr), request->password.size);
}
