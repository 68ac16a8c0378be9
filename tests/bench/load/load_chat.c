/* SPDX-License-Identifier: Apache-2.0 */
/* chat: pairs (u0,u1), (u2,u3) …; each of a pair writes to the other. An operation is a
 * message delivered. */
#include "base/util/mem.h"
#include "tests/bench/load/load_pace.h"
#include "tests/bench/load/load_scenarios.h"

struct chat {
    struct load_pace pace;
    char **to; /* of each client: whom it writes to */
};

static void chat_send(struct load_world *w, uint32_t sender, uint64_t due_us)
{
    const struct chat *s = w->scenario;
    load_world_message(w, &w->clients[sender], s->to[sender], sender, due_us);
}

static void chat_stanza(struct load_world *w, struct load_client *c, struct span name,
                        struct span stanza)
{
    struct chat *s = w->scenario;
    struct load_message m;
    if (load_world_received(w, name, stanza, 0, &m) != 0)
        return;
    if ((m.flow ^ 1U) != c->index)
        w->failed++; /* it is not for this one */
    load_world_operation(w, m.due_us);
    load_pace_delivered(w, &s->pace, m.flow);
}

static const struct load_world_events chat_events = {NULL, NULL, chat_stanza};

static void chat_addresses(struct load_world *w, struct chat *s)
{
    char bare[LOAD_WORLD_JID_MAX];
    s->to = mem_zeroed(w->client_count, sizeof(char *));
    for (uint32_t i = 0; i < w->client_count; i++) {
        const struct load_client *other = &w->clients[i ^ 1U];
        const char *to =
            w->options->is_to_full ? other->jid : load_world_jid(w, other->account, bare);
        s->to[i] = mem_text(to, strlen(to));
    }
}

static void chat_done(struct load_world *w, struct chat *s)
{
    for (uint32_t i = 0; i < w->client_count; i++)
        free(s->to[i]);
    free(s->to);
    load_pace_done(&s->pace);
}

int load_chat_run(struct load_world *w, const struct load_options *o)
{
    struct chat *s = mem_zeroed(1, sizeof(*s));
    int rc = load_world_init(w, o, (o->users + 1) / 2 * 2, 1, &chat_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    load_tally_init(&w->tally, w->client_count);
    rc = load_world_appear(w, 0, w->client_count);
    if (rc < 0)
        return rc;
    chat_addresses(w, s);
    load_pace_init(&s->pace, o, w->client_count, chat_send);
    rc = load_pace_measure(w, &s->pace);
    chat_done(w, s);
    if (rc < 0)
        return rc;
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "messages", (double)w->tally.sent);
    return load_world_leave(w);
}
