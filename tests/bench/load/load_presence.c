/* SPDX-License-Identifier: Apache-2.0 */
/* presence: in each group of --group accounts all are contacts (befriend made them so). All
 * are there; then each changes its status. An operation is a change that a contact has got. */
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_pace.h"
#include "tests/bench/load/load_scenarios.h"

enum { QUIET_US = 500000, QUIET_MAX_US = 60000000 };

struct presence {
    struct load_pace pace;
};

static void presence_send(struct load_world *w, uint32_t sender, uint64_t due_us)
{
    static const char *const shows[] = {"away", "chat", "dnd", "xa"};
    const struct load_message m = load_world_next(w, sender, due_us);
    load_client_send(&w->clients[sender],
                     "<presence><show>%s</show><status>%08x.%u.%u.%llu.</status></presence>",
                     shows[m.number % 4], w->form.run, m.flow, m.number,
                     (unsigned long long)m.due_us);
}

static void presence_stanza(struct load_world *w, struct load_client *c, struct span name,
                            struct span stanza)
{
    struct presence *s = w->scenario;
    struct load_message m;
    const struct span status = load_scan_inner(stanza, "status");
    if (!span_is(name, "presence") || span_is_none(status) ||
        load_message_parse(&w->form, load_scan_text(status), &m) != 0 || m.flow == c->index)
        return; /* the initial one, or what comes back to who sent it */
    const uint32_t group = w->fan + 1;
    if (m.flow / group != c->index / group) {
        w->failed++; /* no contact of this one */
        return;
    }
    const uint32_t from = m.flow % group, to = c->index % group;
    if (load_world_arrived(w, &m, to < from ? to : to - 1) != 0)
        return;
    load_world_operation(w, m.due_us);
    load_pace_delivered(w, &s->pace, m.flow);
}

static const struct load_world_events presence_events = {NULL, NULL, presence_stanza};

/* Everybody is there, with the roster got, and knows of the others. */
static int presence_settle(struct load_world *w)
{
    int rc = load_world_sign_in(w, 0, w->client_count);
    if (rc < 0)
        return rc;
    for (uint32_t i = 0; i < w->client_count; i++)
        load_client_send(&w->clients[i],
                         "<iq type='get' id='roster'><query xmlns='jabber:iq:roster'/></iq>");
    rc = load_world_settle(w, 0, w->client_count);
    if (rc < 0)
        return rc;
    for (uint32_t i = 0; i < w->client_count; i++)
        load_client_send(&w->clients[i], "<presence/>");
    rc = load_world_settle(w, 0, w->client_count);
    return rc < 0 ? rc : load_world_quiet(w, QUIET_US, QUIET_MAX_US);
}

int load_presence_run(struct load_world *w, const struct load_options *o)
{
    struct presence *s = mem_zeroed(1, sizeof(*s));
    const uint32_t count = o->users / o->group * o->group; /* whole groups */
    int rc = load_world_init(w, o, count, 1, &presence_events);
    w->scenario = s;
    if (rc < 0 || count == 0)
        return rc < 0 ? rc : ERR_INVALID;
    w->fan = o->group - 1;
    load_tally_init(&w->tally, (size_t)count * w->fan);
    rc = presence_settle(w);
    if (rc < 0)
        return rc;
    load_pace_init(&s->pace, o, count, presence_send);
    s->pace.group_size = o->group;
    rc = load_pace_measure(w, &s->pace);
    load_pace_done(&s->pace);
    if (rc < 0)
        return rc;
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "deliveries_expected", (double)w->tally.sent);
    return load_world_leave(w);
}
