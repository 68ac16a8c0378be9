/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/wall_audit.h"

#include <inttypes.h>
#include <jansson.h>

#include "base/event/loop.h"
#include "base/sys/log.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "cluster/services/object/audit_row.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/packet.h"
#include "proto/rpc/rpc_call.h"
#include "replication/commit_send.h"
#include "replication/read/read.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_node.h"
#include "replication/read/read_wall.h"

enum { WALL_AUDIT_MINUTE_MS = 60 * 1000 };

/* Takes over the reference to the request. */
static void wall_audit_send(struct im_worker *w, Admin__AuditRecord *record, json_t *request)
{
    CLEANUP(object_batch_done) struct object_batch batch = {0};
    CLEANUP(strbuf_done) struct strbuf origin = {0};
    CLEANUP(mem_release) char *text = json_dumps(request, JSON_COMPACT);
    READ_OWNED Store__NodeRow *node = NULL;

    json_decref(request);
    if (read_node(im_view(w->im), w->im->config.node_id, &node) == 1)
        record->node = node->name;
    strbuf_printf(&origin, "wall%u-%" PRIx64, w->index, w->im->config.node_id);
    record->time_us = w->refusals.last_us = MAX(wallclock_us(), w->refusals.last_us + 1);
    record->name = audit_row_name(record->time_us, origin.data, &batch.arena);
    record->request = text ? text : UNCONST("{}");
    audit_row_stage(&batch, record, audit_row_options(im_view(w->im)));
    commit_send(im_replica(w->im), w->loop, object_batch_command(&batch), NULL, NULL);
}

static void wall_audit_end_minute(struct wheel_timer *timer, void *arg)
{
    struct im_worker *w = arg;
    Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;
    (void)timer;

    record.caller = UNCONST("system");
    record.method = UNCONST("Wall/suppressed");
    record.code = UNCONST(rpc_status_name(RPC_STATUS_OK));
    if (w->refusals.omitted_count > 0)
        wall_audit_send(w, &record,
                        json_pack("{sI}", "count", (json_int_t)w->refusals.omitted_count));
    hashmap_done(&w->refusals.recorded);
    w->refusals.recorded = (struct hashmap){0};
    w->refusals.omitted_count = 0;
}

void wall_audit_add(struct im_worker *w, struct span from, struct span to, const char *what)
{
    CLEANUP(strbuf_done) struct strbuf users = {0}, caller = {0};
    struct wall_audit *audit = &w->refusals;
    Admin__AuditRecord record = ADMIN__AUDIT_RECORD__INIT;

    from = address_bare_of(from);
    to = address_bare_of(to);
    strbuf_printf(&users, "%.*s %.*s", SPAN_ARG(from), SPAN_ARG(to));
    /* Clients ask every occupant for keys and avatars, also a guest. */
    if (read_guest_is(im_view(w->im), from) || read_guest_is(im_view(w->im), to))
        return;
    if (w->is_closing || hashmap_find(&audit->recorded, strbuf_span(&users)))
        return;
    if (!wheel_is_set(&audit->minute)) {
        audit->minute = (struct wheel_timer){.expired = wall_audit_end_minute, .arg = w};
        loop_timer_after(w->loop, &audit->minute, WALL_AUDIT_MINUTE_MS);
    }
    if (hashmap_count(&audit->recorded) >= WALL_AUDIT_MAX) {
        audit->omitted_count++;
        return;
    }
    (void)hashmap_set(&audit->recorded, strbuf_span(&users), audit);
    log_info("im: a wall has refused a contact", LOG_SPAN("from", from), LOG_SPAN("to", to),
             LOG_STR("kind", what));
    strbuf_add(&caller, from);
    record.caller = caller.data;
    record.users = users.data;
    record.method = UNCONST("Wall/Refuse");
    record.code = UNCONST(rpc_status_name(RPC_STATUS_PERMISSION_DENIED));
    record.message = UNCONST("a wall forbids the contact");
    wall_audit_send(w, &record, json_pack("{s:s%, s:s}", "to", to.ptr, to.size, "kind", what));
}

void wall_audit_feed_row(struct im_worker *w, const Store__FeedRow *row)
{
    if (w->unreached.is_leading && im_worker_of(w->im, span_text(row->user)) == w)
        wall_audit_add(w, span_text(row->contact), span_text(row->user), row->reason);
}

bool wall_audit_refuses(struct im_worker *w, const struct packet *p)
{
    if (!read_wall_separates(im_view(w->im), p->from, p->to))
        return false;
    if (packet_is_request(p))
        wall_audit_add(w, p->from, p->to, "request");
    else if (packet_is_message(p) && p->kind != PACKET_ERROR && !p->has_no_content)
        wall_audit_add(w, p->from, p->to, "message");
    return true;
}

void wall_audit_close(struct im_worker *w)
{
    wheel_cancel(loop_wheel(w->loop), &w->refusals.minute);
    wall_audit_end_minute(NULL, w);
}
