/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/users/admin_announcement.h"

#include "cluster/services/core/services_context.h"
#include "cluster/services/core/services_propose.h"
#include "presenced/admin/v1/admin.rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/raft/command.h"
#include "replication/read/read_account.h"
#include "replication/read/read_cursor.h"
#include "replication/replica.h"

enum { ANNOUNCEMENT_TEXT_MAX = 10000 }; /* bytes; fits the smallest client stanza limit */

static void announcement_sent(struct rpc_call *call, const Store__Result *result)
{
    if (result->outcome != STORE__RESULT__OUTCOME__DONE) {
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the store refused it: %s",
                      result->reason);
        return;
    }
    Admin__AnnounceResponse answer = ADMIN__ANNOUNCE_RESPONSE__INIT;
    rpc_call_finish(call, &answer.base);
}

static void admin_announcement_send(struct rpc_call *call,
                                    const Admin__AnnounceRequest *request)
{
    const bool is_now = request->kind == ADMIN__ANNOUNCE_REQUEST__KIND__NOW;
    if ((is_now && !request->text[0]) || request->kind > 2 ||
        strlen(request->subject) + strlen(request->text) > ANNOUNCEMENT_TEXT_MAX) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, NULL,
                      "an announcement needs a text of at most %d bytes",
                      (int)ANNOUNCEMENT_TEXT_MAX);
        return;
    }
    Store__Announce body = STORE__ANNOUNCE__INIT;
    body.kind = (Store__Announce__Kind)request->kind; /* the enums have equal values */
    body.subject = request->subject;
    body.text = request->text;
    body.is_quiet = request->is_quiet;
    services_propose(call, STORE_COMMAND(ANNOUNCE, announce, &body), announcement_sent);
}

static void admin_announcement_list(struct rpc_call *call,
                                    const Admin__ListAnnouncementsRequest *request)
{
    const struct statedb_view *view = replica_view(services_context_of(call)->replica);
    Admin__Announcement *rows[2];
    Admin__ListAnnouncementsResponse answer = ADMIN__LIST_ANNOUNCEMENTS_RESPONSE__INIT;
    (void)request;
    answer.announcements = rows;
    for (int kind = STORE__ANNOUNCE__KIND__DAY; kind <= STORE__ANNOUNCE__KIND__WELCOME;
         kind++) {
        READ_OWNED Store__AnnouncementRow *row = NULL;
        if (read_account_announcement(view, (Store__Announce__Kind)kind, &row) != 1)
            continue;
        Admin__Announcement *made = RPC_MESSAGE_NEW(&call->arena, admin__announcement);
        made->kind = (Admin__AnnounceRequest__Kind)kind;
        made->subject = rpc_call_text(call, row->announce->subject);
        made->text = rpc_call_text(call, row->announce->text);
        made->since_us = row->stamp_us;
        rows[answer.n_announcements++] = made;
    }
    rpc_call_finish(call, &answer.base);
}

static const struct rpc_method admin_announcement_methods[] = {
    ADMIN_METHOD(AnnouncementService_Send, OPERATOR, admin_announcement_send),
    ADMIN_METHOD(AnnouncementService_List, VIEWER, admin_announcement_list),
};

const struct services_module admin_announcement_module = {
    SERVICES_METHODS(admin_announcement_methods)};
