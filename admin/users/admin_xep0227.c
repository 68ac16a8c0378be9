/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_xep0227.h"

#include "admin/core/admin_hooks.h"
#include "admin/users/admin_room.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "cluster/services/directory/directory_account.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/object/object_rpc.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/auth/address.h"
#include "replication/apply/user/apply_roster.h"
#include "replication/read/read.h"
#include "replication/read/read_history.h"
#include "replication/read/read_source.h"
#include "replication/replica.h"

/* ---- Export --------------------------------------------------------------------------- */

/* An export of all users names each by IM address, so that must not be ambiguous here. */
static const char *xep0227_call_user_to_export(struct rpc_call *call, const char *name)
{
    Admin__EndUser *user = NULL;

    if (!services_context_has_directory(call))
        return NULL;
    if (directory_user_find(replica_view(services_context_of(call)->replica), span_text(name),
                            &call->arena, &user) != 1)
        return directory_account_existing(call, name);
    rpc_call_note_user(call, user->address);
    return user->address;
}

static void admin_xep0227_export(struct rpc_call *call, const Admin__ExportUserRequest *request)
{
    const struct admin_hooks *hooks = services_context_of(call)->hooks;
    const char *user = request->is_archive_only && admin_room_is_address(call, request->user)
                           ? admin_room_existing(call, request->user)
                           : xep0227_call_user_to_export(call, request->user);
    if (!user)
        return;
    struct admin_hooks_piece piece = {.user = span_text(user),
                                      .cursor = span_text(request->cursor),
                                      .is_archive_only = request->is_archive_only};
    const int rc =
        hooks->write_piece
            ? hooks->write_piece(&piece, replica_view(services_context_of(call)->replica))
            : ERR_CLOSED;
    if (rc < 0) {
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the data of %s cannot be read", user);
    } else {
        Admin__ExportUserResponse answer = ADMIN__EXPORT_USER_RESPONSE__INIT;
        answer.xml = (ProtobufCBinaryData){piece.xml.size, (uint8_t *)piece.xml.data};
        answer.next = piece.next.size ? piece.next.data : (char *)"";
        rpc_call_finish(call, &answer.base);
    }
    strbuf_wipe(&piece.xml);
    strbuf_done(&piece.next);
}

/* ---- Restore -------------------------------------------------------------------------- */

enum {
    RESTORE_WINDOW = 128,       /* commands in flight; they enter the log in order */
    RESTORE_CONTACTS_MAX = 250, /* in the command that creates the account */
};

struct xep0227_call_restore {
    struct rpc_call *call;
    struct admin_hooks_restore piece;
    size_t next, pending; /* commands */
    bool is_proposing;
    int rc;
    bool has_account; /* false until the command that creates it has succeeded */
    Store__Result__Outcome account_outcome;
    uint32_t taken;
    const char **refused;
    size_t refused_count;
};

struct xep0227_call_step {
    struct xep0227_call_restore *restore;
    const Store__Command *command;
};

static void xep0227_call_finish(const struct xep0227_call_restore *restore)
{
    Admin__RestoreUserResponse answer = ADMIN__RESTORE_USER_RESPONSE__INIT;
    if (restore->rc < 0) {
        (void)services_propose_succeeded(restore->call, restore->rc, NULL);
        return;
    }
    if (restore->account_outcome == STORE__RESULT__OUTCOME__EXISTS) {
        rpc_call_fail(restore->call, RPC_STATUS_ALREADY_EXISTS, NULL, "user %s already exists",
                      restore->piece.user);
        return;
    }
    if (!restore->has_account) {
        rpc_call_fail(restore->call, RPC_STATUS_FAILED_PRECONDITION, NULL, "%s",
                      restore->refused[restore->refused_count - 1]);
        return;
    }
    answer.taken = restore->taken;
    answer.refused = UNCONST(restore->refused);
    answer.n_refused = restore->refused_count;
    answer.warnings = UNCONST(restore->piece.warnings);
    answer.n_warnings = restore->piece.warning_count;
    answer.skipped = (uint32_t)restore->piece.skipped;
    answer.deleted = (uint32_t)restore->piece.deleted;
    answer.is_created = restore->piece.is_new;
    rpc_call_finish(restore->call, &answer.base);
}

static void xep0227_call_describe(struct strbuf *out, const Store__Command *command)
{
    switch (command->body_case) {
    case STORE__COMMAND__BODY_ROSTER_PUT:
        strbuf_printf(out, "the contact %s", command->roster_put->contact);
        break;
    case STORE__COMMAND__BODY_BLOCK_SET:
        if (command->block_set->privacy)
            strbuf_add_text(out, "the privacy lists");
        else
            strbuf_printf(out, "the blocked address %s", command->block_set->add[0]);
        break;
    case STORE__COMMAND__BODY_ITEMS_CHANGE:
        strbuf_printf(out, "an item of %s", command->items_change->steps[0]->node);
        break;
    case STORE__COMMAND__BODY_MESSAGE_PUT:
        strbuf_printf(out, "a message from %s", command->message_put->from);
        break;
    default:
        strbuf_add_text(out, "the account");
    }
}

static const char *xep0227_call_reason(const Store__Result *result)
{
    if (result->outcome == STORE__RESULT__OUTCOME__MALFORMED)
        return "a name or value is empty, too long, or has a forbidden character";
    return result->reason[0] ? result->reason : "the store refused it";
}

/* 0 for a command that only stores the digest of an item which is present. */
static uint32_t xep0227_call_item_count(const Store__Command *command)
{
    if (command->body_case == STORE__COMMAND__BODY_USER_PUT)
        return 1 + (uint32_t)command->user_put->n_contacts;
    return command->body_case != STORE__COMMAND__BODY_OBJECT_CHANGE ||
           command->object_change->n_ops > 0;
}

static void xep0227_call_continue(struct xep0227_call_restore *restore);

static void xep0227_call_applied(int rc, const Store__Result *result, void *arg)
{
    const struct xep0227_call_step *step = arg;
    struct xep0227_call_restore *restore = step->restore;
    CLEANUP(strbuf_done) struct strbuf why = {0};
    restore->pending--;
    if (rc < 0) {
        restore->rc = rc;
    } else if (result->outcome == STORE__RESULT__OUTCOME__DONE) {
        restore->taken += xep0227_call_item_count(step->command);
        restore->has_account = true;
    } else if (result->outcome == STORE__RESULT__OUTCOME__DUPLICATE && restore->has_account) {
        restore->piece.skipped++; /* an interrupted import has stored it meanwhile */
    } else {
        if (!restore->has_account)
            restore->account_outcome = result->outcome;
        xep0227_call_describe(&why, step->command);
        strbuf_printf(&why, ": %s", xep0227_call_reason(result));
        restore->refused[restore->refused_count++] =
            arena_text(&restore->call->arena, strbuf_span(&why));
    }
    if (!restore->is_proposing)
        xep0227_call_continue(restore);
}

/* Proposes commands up to the window. The command that creates the account must succeed before
 * any other is proposed. */
static void xep0227_call_continue(struct xep0227_call_restore *restore)
{
    restore->is_proposing = true;
    while (restore->rc == 0 && restore->next < restore->piece.command_count &&
           restore->pending < RESTORE_WINDOW && (restore->has_account || restore->next == 0)) {
        struct xep0227_call_step *step = arena_zeroed(&restore->call->arena, sizeof(*step));
        *step = (struct xep0227_call_step){restore, restore->piece.commands[restore->next++]};
        restore->pending++;
        services_propose_for(services_context_of(restore->call), step->command,
                             xep0227_call_applied, step);
    }
    restore->is_proposing = false;
    if (restore->pending == 0)
        xep0227_call_finish(restore);
}

/* Replaces the digests of the account's contacts with one row that lists them. */
static void xep0227_call_fold_digests(const struct admin_hooks_restore *piece,
                                      Store__Command *account)
{
    Store__SourceRow *list = read_source(NULL, KEYSPACE_SOURCE_IMPORTED, piece->user, "",
                                         account->n_sources, piece->arena);
    for (size_t i = 0; i < account->n_sources; i++)
        list->values[list->n_values++] = read_source_item(account->sources[i]);
    account->sources[0] = list;
    account->n_sources = 1;
}

/* Moves contacts into the command that creates the account, which costs far less than a command
 * for each. A bad one keeps its command, so that it is refused by name. */
static void xep0227_call_fold_contacts(struct admin_hooks_restore *piece)
{
    Store__Command *account = piece->command_count ? piece->commands[0] : NULL;
    size_t kept = 1;
    if (!piece->is_new || !account || account->body_case != STORE__COMMAND__BODY_USER_PUT ||
        account->n_sources > 0)
        return;
    Store__UserPut *put = account->user_put;
    put->contacts = arena_zeroed(piece->arena, RESTORE_CONTACTS_MAX * sizeof(void *));
    account->sources = arena_zeroed(piece->arena, RESTORE_CONTACTS_MAX * sizeof(void *));
    for (size_t i = 1; i < piece->command_count; i++) {
        Store__Command *c = piece->commands[i];
        if (c->body_case != STORE__COMMAND__BODY_ROSTER_PUT || c->n_sources != 1 ||
            put->n_contacts == RESTORE_CONTACTS_MAX ||
            !apply_roster_is_good_put(put->user, c->roster_put)) {
            piece->commands[kept++] = c;
            continue;
        }
        put->contacts[put->n_contacts++] = c->roster_put;
        account->sources[account->n_sources++] = c->sources[0];
    }
    piece->command_count = kept;
    if (account->n_sources > 0)
        xep0227_call_fold_digests(piece, account);
}

/* Sets the piece's user and mode. Returns false after failing the call. */
static bool xep0227_call_find_user(struct rpc_call *call,
                                   const Admin__RestoreUserRequest *request,
                                   struct admin_hooks_restore *piece)
{
    struct address address;
    READ_OWNED Store__UserRow *row = NULL;
    if (!services_context_has_directory(call))
        return false;
    if (address_parse_in(span_text(request->user), &call->arena, &address) == 0 &&
        !span_is_none(address.local) &&
        !directory_domain_is_served(piece->view, address.domain)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "presencectl domain add DOMAIN",
                      "the cluster does not serve the domain %.*s", SPAN_ARG(address.domain));
        return false;
    }
    struct object_error error;
    const char *user = NULL;
    if (!request->is_new)
        user = request->is_dry_run ? directory_account_jid(call, request->user)
                                   : directory_account_existing(call, request->user);
    else if ((user = directory_account_new(piece->view, &call->arena, request->user, &error)))
        rpc_call_note_user(call, user);
    else
        object_rpc_fail(call, &error);
    if (!user)
        return false;
    piece->user = user;
    const bool is_stored = read_user(piece->view, span_text(piece->user), &row) == 1;
    if (is_stored && request->is_new && !request->is_merge) {
        rpc_call_fail(call, RPC_STATUS_ALREADY_EXISTS, NULL, "user %s already exists",
                      piece->user);
        return false;
    }
    piece->is_new = request->is_new && !is_stored;
    piece->is_merge = request->is_merge && is_stored;
    piece->with_deleted = request->with_deleted;
    piece->is_dry_run = request->is_dry_run;
    return true;
}

static void admin_xep0227_restore(struct rpc_call *call,
                                  const Admin__RestoreUserRequest *request)
{
    const struct services_context *services = services_context_of(call);
    struct xep0227_call_restore *restore = arena_zeroed(&call->arena, sizeof(*restore));
    struct admin_hooks_restore *piece = &restore->piece;
    piece->arena = &call->arena;
    piece->view = replica_view(services->replica);
    piece->xml = span_of(request->xml.data, request->xml.len);
    if (!xep0227_call_find_user(call, request, piece))
        return;
    const int read_rc =
        services->hooks->read_piece ? services->hooks->read_piece(piece) : ERR_PROTOCOL;
    if (read_rc < 0) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL, "the data of %s is %s",
                      piece->user,
                      read_rc == ERR_TOO_BIG ? "too large or nested too deeply" : "malformed");
        return;
    }
    xep0227_call_fold_contacts(piece);
    restore->call = call;
    restore->has_account = !piece->is_new || request->is_dry_run;
    restore->refused = arena_zeroed(
        &call->arena, (piece->refused_count + piece->command_count + 1) * sizeof(char *));
    for (size_t i = 0; i < piece->refused_count; i++)
        restore->refused[restore->refused_count++] = piece->refused[i];
    while (request->is_dry_run && restore->next < piece->command_count)
        restore->taken += xep0227_call_item_count(piece->commands[restore->next++]);
    xep0227_call_continue(restore);
}

/* ---- The module -------------------------------------------------------------------------- */

static const struct rpc_method admin_xep0227_methods[] = {
    ADMIN_METHOD(UserService_Export, ADMIN, admin_xep0227_export),
    ADMIN_METHOD(UserService_Restore, ADMIN, admin_xep0227_restore),
};

const struct services_module admin_xep0227_module = {SERVICES_METHODS(admin_xep0227_methods)};
