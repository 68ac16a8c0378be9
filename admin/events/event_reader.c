/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/events/event_reader.h"

#include "admin/events/presence_api.h"
#include "base/util/decimal.h"
#include "cluster/cluster.h"
#include "cluster/ha/failover.h"
#include "cluster/services/core/services_context.h"
#include "replication/read/read.h"
#include "replication/read/read_feed.h"
#include "replication/replica.h"

enum { EVENT_READER_STEP = 250 }; /* rows of the feed, and as many presence events */

static const char *const event_reader_kinds[] = {"presence", "session", "user",
                                                 "team",     "room",    "node"};

/* ---- The request ------------------------------------------------------------------------ */

/* The kind's bit, or 0. */
static unsigned event_reader_kind(struct span name)
{
    for (size_t i = 0; i < COUNT_OF(event_reader_kinds); i++)
        if (span_is(name, event_reader_kinds[i]))
            return 1U << i;
    return 0;
}

static bool event_reader_take_kinds(struct event_reader *r,
                                    const Admin__WatchNamedEventsRequest *request)
{
    struct rpc_call *call = r->call;
    const bool is_viewer = call->caller.role >= RPC_ROLE_VIEWER;

    for (size_t i = 0; i < request->n_kinds; i++) {
        const unsigned kind = event_reader_kind(span_text(request->kinds[i]));
        if (!kind) {
            rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT,
                          "the kinds are presence, session, user, team, room and node",
                          "%s is not a kind of event", request->kinds[i]);
            return false;
        }
        r->kinds |= kind;
    }
    if (!r->kinds)
        r->kinds = is_viewer ? ~0U : EVENT_READER_PRESENCE;
    if (is_viewer || r->kinds == EVENT_READER_PRESENCE)
        return true;
    rpc_call_fail(call, RPC_STATUS_PERMISSION_DENIED, NULL,
                  "permission denied: events other than presence require the role viewer");
    return false;
}

static bool event_reader_take_id(struct event_reader *r, struct span id)
{
    uint64_t *const numbers[] = {&r->cluster_id, &r->feed.index, &r->feed.part, &r->table_id,
                                 &r->table_number};

    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        const size_t size = span_index(id, '-');
        if (decimal_u64(span_first(id, size), numbers[i]) < 0)
            return false;
        id = span_from(id, size + 1);
    }
    return id.size == 0 && r->feed.part <= UINT32_MAX;
}

bool event_reader_open(struct event_reader *r, struct rpc_call *call,
                       const Admin__WatchNamedEventsRequest *request)
{
    const struct span header = http_msg_find(&call->exchange->request, "last-event-id");
    const struct span id = header.size ? header : span_text(request->after);

    r->call = call;
    const char **users = presence_api_resolve(call, request->users, request->n_users);
    if (!users || !event_reader_take_kinds(r, request))
        return false;
    if (id.size && !event_reader_take_id(r, id)) {
        rpc_call_fail(call, RPC_STATUS_INVALID_ARGUMENT, "leave it out to begin again",
                      "the event ID is not one of this stream");
        return false;
    }
    /* A name that nobody has is no error, or a user's removal would lock the reader out. */
    for (size_t i = 0; i < request->n_users; i++)
        (void)hashmap_set(&r->users, span_text(users[i]), r);
    return true;
}

/* ---- Events ----------------------------------------------------------------------------- */

static void event_reader_send(const struct event_reader *r, const char *name,
                              const Admin__NamedEvent *event)
{
    const uint64_t numbers[] = {r->cluster_id, r->feed.index, r->feed.part, r->table_id,
                                r->table_number};
    CLEANUP(strbuf_done) struct strbuf id = {0};
    Admin__NamedEvent whole = event ? *event : (Admin__NamedEvent)ADMIN__NAMED_EVENT__INIT;

    for (size_t i = 0; i < COUNT_OF(numbers); i++) {
        strbuf_add_byte(&id, '-');
        strbuf_add_number(&id, numbers[i]);
    }
    whole.event_id = id.data + 1;
    whole.event_name = UNCONST(name);
    rpc_call_send(r->call, &whole.base);
}

static uint64_t event_reader_applied(const struct event_reader *r)
{
    return replica_applied(services_context_of(r->call)->replica);
}

static void event_reader_reset_feed(struct event_reader *r)
{
    r->feed = (struct read_event_position){.index = event_reader_applied(r) + 1};
    event_reader_send(r, "stream.reset", NULL);
}

void event_reader_begin(struct event_reader *r, uint64_t table_id)
{
    READ_OWNED Store__ClusterRow *cluster = NULL;
    uint64_t cluster_id = 1;
    struct span user;

    /* A restored cluster has another ID, and reuses log indexes. */
    (void)read_cluster(services_context_view(r->call), &cluster);
    for (size_t i = 0; cluster && i < MIN(cluster->cluster_id.len, sizeof(uint32_t)); i++)
        cluster_id = cluster_id << 8 | cluster->cluster_id.data[i];
    if (r->kinds != EVENT_READER_PRESENCE &&
        (r->cluster_id != cluster_id || r->feed.index > event_reader_applied(r) + 1)) {
        r->cluster_id = cluster_id;
        event_reader_reset_feed(r);
    }
    CLEANUP(strbuf_done) struct strbuf salted = {0}; /* the maps' own hashes stay secret */
    uint64_t id = table_id;
    for (size_t at = 0; hashmap_next(&r->users, &at, &user, NULL);) {
        strbuf_clear(&salted);
        strbuf_add_u64be(&salted, table_id);
        strbuf_add(&salted, user);
        id ^= hashmap_hash(strbuf_span(&salted));
    }
    if ((r->kinds & EVENT_READER_PRESENCE) && r->table_id != id) {
        r->table_id = id;
        r->table_number = 0;
        event_reader_send(r, "presence.reset", NULL);
    }
}

void event_reader_heartbeat(const struct event_reader *r)
{
    CLEANUP(cluster_nodes_release)
    struct cluster_nodes *nodes = cluster_nodes(services_context_of(r->call)->cluster);
    Admin__NamedEvent event = ADMIN__NAMED_EVENT__INIT;
    Admin__EventHeartbeat heartbeat = ADMIN__EVENT_HEARTBEAT__INIT;

    heartbeat.has_quorum = !nodes || !nodes->has_no_quorum;
    event.heartbeat = &heartbeat;
    event_reader_send(r, "stream.heartbeat", &event);
}

static void event_reader_send_row(const struct event_reader *r,
                                  const struct read_event_rows *it)
{
    Admin__NamedEvent event = ADMIN__NAMED_EVENT__INIT;
    Admin__EventSubject subject = ADMIN__EVENT_SUBJECT__INIT;
    Admin__NodeEvent node = ADMIN__NODE_EVENT__INIT;
    READ_OWNED Store__NodeEventRow *row =
        it->node_event.size ? (Store__NodeEventRow *)read_cursor_unpack(
                                  &store__node_event_row__descriptor, it->node_event)
                            : NULL;

    if (row) {
        node.time_us = row->stamp_us;
        node.node = row->node_name;
        node.from = UNCONST(failover_state_text((enum failover_state)row->from));
        node.to = UNCONST(failover_state_text((enum failover_state)row->to));
        node.reason = UNCONST(failover_reason_text((enum failover_reason)row->reason));
        node.by = row->by;
        event.node = &node;
    } else {
        subject.user = UNCONST(it->user);
        subject.former_user = UNCONST(it->former_user);
        subject.team = UNCONST(it->team);
        subject.room = UNCONST(it->room);
        subject.session_id = it->session_id;
        subject.occupant = UNCONST(it->occupant);
        subject.reason = UNCONST(it->reason);
        event.subject = &subject;
    }
    event_reader_send(r, it->name, &event);
}

/* Returns 1 if the feed has lost rows at the reader's position, 0, or an error. */
static int event_reader_has_gap(const struct event_reader *r)
{
    uint64_t trimmed = 0;
    const int rc = read_feed_trimmed(services_context_view(r->call), &trimmed);

    /* The entry `trimmed` itself may have lost some of its rows. */
    return rc < 0 ? rc : trimmed >= r->feed.index;
}

/* The position never passes a gap, also if rows are trimmed during the loop. */
static int event_reader_step_feed(struct event_reader *r)
{
    const uint64_t last = event_reader_applied(r);
    size_t count = 0;
    int rc = 0;

    if (r->feed.index > last)
        return 0;
    READ_EACH (read_event_rows, it, services_context_view(r->call), r->feed, last, &rc) {
        const struct span name = span_text(it.name ? it.name : "");
        const int gap = event_reader_has_gap(r);
        if (gap < 0)
            return gap;
        if (gap)
            break;
        r->feed = it.next;
        if (r->kinds & event_reader_kind(span_first(name, span_index(name, '.'))))
            event_reader_send_row(r, &it);
        if (++count == EVENT_READER_STEP)
            return 1;
    }
    if (rc == 0)
        rc = event_reader_has_gap(r);
    if (rc == 1)
        event_reader_reset_feed(r);
    else if (rc == 0)
        r->feed = (struct read_event_position){.index = last + 1};
    return MIN(rc, 0);
}

static bool event_reader_step_presence(struct event_reader *r,
                                       const struct presence_table *table)
{
    const struct presence_table_row *row = presence_table_after(table, r->table_number);
    Admin__NamedEvent event = ADMIN__NAMED_EVENT__INIT;

    for (size_t count = 0; row && count < EVENT_READER_STEP; row = TAILQ_NEXT(row, entry)) {
        r->table_number = row->number;
        if (hashmap_count(&r->users) ? !hashmap_find(&r->users, span_text(row->user))
                                     : row->is_remote)
            continue;
        Admin__UserPresence presence = presence_api_describe(row->user, row->state);
        event.presence = &presence;
        event_reader_send(r, "presence.changed", &event);
        count++;
    }
    return row != NULL;
}

int event_reader_step(struct event_reader *r, const struct presence_table *table)
{
    const int rc = r->kinds == EVENT_READER_PRESENCE ? 0 : event_reader_step_feed(r);

    if (rc >= 0 && (r->kinds & EVENT_READER_PRESENCE) && event_reader_step_presence(r, table))
        return 1;
    return rc;
}
