/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/ha/report_poll.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/ha/health_report.h"
#include "cluster/ha/node_view.h"
#include "cluster/link/link_context.h"
#include "presenced/link/v1/link.pb-c.h"
#include "proto/rpc/rpc_message.h"

enum { REPORT_POLL_OVERDUE_MS = 800, REPORT_POLL_ANSWER_MS = 1000 };

struct report_poll {
    struct node_view *view;
    struct loop *loop;
    uint64_t id, heard_ms;
};

static void report_poll_answered(const struct node_call_answer *answer, void *arg)
{
    CLEANUP(mem_release) struct report_poll *poll = arg;
    const struct node_view_sighting *seen = node_view_sighting(poll->view, poll->id);
    struct cluster_report report;
    uint64_t now_us = 0;
    if (answer->status != RPC_STATUS_OK || !seen ||
        (seen->heard_ms != poll->heard_ms && !seen->report.is_polled) ||
        health_report_unpack(answer->body, &report, &now_us) < 0)
        return;
    report.is_polled = true;
    node_view_report(poll->view, poll->id, &report,
                     ((int64_t)now_us - (int64_t)monoclock_system_us()) / 1000,
                     loop_now_ms(poll->loop));
}

void report_poll_look(struct node_view *view, struct links *links, struct loop *loop)
{
    const uint64_t now_ms = loop_now_ms(loop);
    const Link__ReportRequest request = LINK__REPORT_REQUEST__INIT;
    for (size_t i = 0; i < view->sighting_count; i++) {
        const struct node_view_sighting *seen = &view->sightings[i];
        if (!links_is_up(links, seen->id) ||
            (!seen->report.is_polled && now_ms - seen->heard_ms < REPORT_POLL_OVERDUE_MS))
            continue;
        struct report_poll *poll = mem_zeroed(1, sizeof(*poll));
        *poll = (struct report_poll){view, loop, seen->id, seen->heard_ms};
        links_call(links, seen->id, REPORT_POLL_PATH, &request.base, REPORT_POLL_ANSWER_MS,
                   report_poll_answered, poll);
    }
}

void report_poll_answer(struct rpc_call *call, const ProtobufCMessage *request)
{
    CLEANUP(strbuf_done) struct strbuf bytes = {0};
    ProtobufCMessage *live = NULL;
    (void)request;
    health_report_pack(link_context_of(call)->report, monoclock_system_us(), &bytes);
    if (rpc_message_unpack(&link__live__descriptor, strbuf_span(&bytes), &call->arena, &live) <
        0)
        rpc_call_fail(call, RPC_STATUS_INTERNAL, NULL, "the report cannot be encoded");
    else
        rpc_call_finish(call, live);
}
