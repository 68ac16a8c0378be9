/* SPDX-License-Identifier: Apache-2.0 */
#include "node/web/web_audit.h"

#include <stdio.h>
#include <stdlib.h>

#include "admin/admin_local_call.h"
#include "base/util/utf8.h"
#include "proto/http/http_params.h"

enum { WEB_AUDIT_NAME_MAX = 128 };

struct rpc_caller web_audit_caller(struct httpd_request *request, const char *title)
{
    struct rpc_caller caller = {.role = RPC_ROLE_ANYONE};
    const struct http_params_authorization given = http_params_authorization_parse(
        http_msg_find(&request->message, "authorization"), &request->message.arena);

    (void)snprintf(
        caller.name, sizeof(caller.name), "%s %.*s", title,
        SPAN_ARG(given.user.size ? utf8_cut(given.user, WEB_AUDIT_NAME_MAX) : SPAN("")));
    utf8_repair(caller.name);
    admin_local_call_set_address(&caller, &request->peer);
    return caller;
}

/* The loop stops only after the last request was replied to. */
static void web_audit_discarded(struct message *recorded)
{
    (void)recorded;
    abort();
}

struct message web_audit_message(void (*reply)(struct message *recorded, void *owner))
{
    return (struct message){.deliver = reply, .discard = web_audit_discarded};
}
