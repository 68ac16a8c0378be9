/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_xep0227.h"

#include "admin/core/admin_api.h"
#include "admin/core/admin_hooks.h"
#include "admin/core/admin_propose.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "replication/replica.h"

/* ---- Export --------------------------------------------------------------------------- */

void admin_xep0227_export(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__ExportUserRequest *ask = (const void *)request;
    const struct admin_hooks *hooks = admin_api_of(call)->hooks;
    const char *user = admin_api_account(call, ask->user);
    if (!user)
        return;
    struct admin_hooks_piece piece = {.user = span_text(user),
                                      .cursor = span_text(ask->cursor),
                                      .is_archive_only = ask->is_archive_only};
    const int rc = hooks->write_piece
                       ? hooks->write_piece(&piece, replica_view(admin_api_of(call)->replica))
                       : ERR_CLOSED;
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the data of %s cannot be read", user);
    } else {
        Presenced__Admin__V1__ExportUserResponse answer =
            PRESENCED__ADMIN__V1__EXPORT_USER_RESPONSE__INIT;
        answer.xml = (ProtobufCBinaryData){piece.xml.size, (uint8_t *)piece.xml.data};
        answer.next = piece.next.size ? piece.next.data : (char *)"";
        rpc_call_finish(call, &answer.base);
    }
    strbuf_wipe(&piece.xml);
    strbuf_done(&piece.next);
}

/* ---- Restore -------------------------------------------------------------------------- */

struct portable_restore {
    struct admin_hooks_restore piece;
    size_t next; /* command */
    uint32_t taken;
    const char **refused;
    size_t refused_count;
};

static void portable_go_on(struct rpc_call *call);

static void portable_finish(struct rpc_call *call)
{
    const struct portable_restore *restore = call->user;
    Presenced__Admin__V1__RestoreUserResponse answer =
        PRESENCED__ADMIN__V1__RESTORE_USER_RESPONSE__INIT;
    answer.taken = restore->taken;
    answer.refused = (char **)(uintptr_t)restore->refused;
    answer.n_refused = restore->refused_count;
    rpc_call_finish(call, &answer.base);
}

static const char *portable_what(const Store__Command *command)
{
    switch (command->body_case) {
    case STORE__COMMAND__BODY_USER_PUT:
        return "credentials";
    case STORE__COMMAND__BODY_ROSTER_PUT:
        return "a contact";
    case STORE__COMMAND__BODY_BLOCK_SET:
        return "a blocked address";
    case STORE__COMMAND__BODY_ITEMS_CHANGE:
        return "an item";
    default:
        return "a message";
    }
}

static void portable_applied(struct rpc_call *call, const Store__Result *result)
{
    struct portable_restore *restore = call->user;
    const Store__Command *command = restore->piece.commands[restore->next - 1];
    if (result->outcome == STORE__RESULT__OUTCOME__DONE) {
        restore->taken++;
    } else if (command->body_case == STORE__COMMAND__BODY_USER_PUT &&
               result->outcome == STORE__RESULT__OUTCOME__EXISTS) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL, "user %s already exists",
                      restore->piece.user);
        return;
    } else {
        CLEANUP(strbuf_done) struct strbuf why = {0};
        strbuf_printf(&why, "%s: %s", portable_what(command),
                      result->reason[0] ? result->reason : "the store refused it");
        restore->refused[restore->refused_count++] =
            arena_copy(&call->arena, strbuf_span(&why)).ptr;
    }
    portable_go_on(call);
}

static void portable_go_on(struct rpc_call *call)
{
    struct portable_restore *restore = call->user;
    if (restore->next == restore->piece.command_count)
        portable_finish(call);
    else
        admin_propose(call, restore->piece.commands[restore->next++], portable_applied);
}

/* A new user begins with its account, whether or not the piece has credentials. */
static void portable_add_account(struct rpc_call *call, struct admin_hooks_restore *piece)
{
    Store__Command **commands =
        arena_zeroed(&call->arena, (piece->command_count + 1) * sizeof(void *));
    Store__UserPut *put = NULL;
    size_t count = 1;
    for (size_t i = 0; i < piece->command_count; i++)
        if (piece->commands[i]->body_case == STORE__COMMAND__BODY_USER_PUT)
            put = piece->commands[i]->user_put;
        else
            commands[count++] = piece->commands[i];
    if (!put) {
        put = arena_zeroed(&call->arena, sizeof(*put));
        store__user_put__init(put);
        put->user = (char *)(uintptr_t)piece->user;
    }
    put->mode = STORE__USER_PUT__MODE__CREATE;
    commands[0] = arena_zeroed(&call->arena, sizeof(**commands));
    store__command__init(commands[0]);
    commands[0]->body_case = STORE__COMMAND__BODY_USER_PUT;
    commands[0]->user_put = put;
    piece->commands = commands;
    piece->command_count = count;
}

void admin_xep0227_restore(struct rpc_call *call, const ProtobufCMessage *request)
{
    const Presenced__Admin__V1__RestoreUserRequest *ask = (const void *)request;
    const struct admin_hooks *hooks = admin_api_of(call)->hooks;
    const char *user =
        ask->is_new ? admin_api_user(call, ask->user) : admin_api_account(call, ask->user);
    if (!user)
        return;
    struct portable_restore *restore = arena_zeroed(&call->arena, sizeof(*restore));
    struct admin_hooks_restore *piece = &restore->piece;
    piece->arena = &call->arena;
    piece->user = user;
    piece->xml = span_of(ask->xml.data, ask->xml.len);
    const int rc = hooks->read_piece ? hooks->read_piece(piece) : ERR_CLOSED;
    if (rc < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the data of %s is malformed",
                      user);
        return;
    }
    if (ask->is_new)
        portable_add_account(call, piece);
    restore->refused = arena_zeroed(
        &call->arena, (piece->refused_count + piece->command_count + 1) * sizeof(char *));
    for (size_t i = 0; i < piece->refused_count; i++)
        restore->refused[restore->refused_count++] = piece->refused[i];
    call->user = restore;
    portable_go_on(call);
}
