/* SPDX-License-Identifier: Apache-2.0 */
/* archive: u<first> writes --messages to the next account (unless --fill off), which then
 * walks through what its archive has of them (XEP-0313), and asks for --pages pages at random
 * places, one at a time. An operation is a page, from the request to the <fin/>. */
#include <inttypes.h>
#include <stdio.h>

#include "base/sys/prng.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { FILL_WINDOW = 500, LAST_PAGE_EACH = 16, TIMEOUT_US = 60000000 };

struct archive {
    char **marks; /* the last id of each page of the walk */
    size_t mark_count;
    uint64_t walked, paged; /* messages */
    uint32_t asked;         /* queries so far; the last one's number is its id */
    uint32_t results;       /* to the query under way */
    bool is_answered, is_complete, is_filling;
    char last[256]; /* id of its last result */
};

static void archive_write(struct load_world *w)
{
    char to[LOAD_WORLD_JID_MAX];
    load_world_message(w, &w->clients[0], load_world_jid(w, w->clients[1].account, to), 0,
                       load_hub_clock_us());
}

static void archive_result(struct load_world *w, struct archive *s, struct span result)
{
    char asked[16];
    (void)snprintf(asked, sizeof(asked), "p%" PRIu32, s->asked);
    const struct span id = load_scan_attribute(result, "id");
    const struct span query = load_scan_attribute(result, "queryid");
    if (!span_is(query, asked) || id.size == 0 || id.size >= sizeof(s->last)) {
        w->failed++;
        return;
    }
    s->results++;
    memcpy(s->last, id.ptr, id.size);
    s->last[id.size] = '\0';
}

/* One of the messages under way has arrived, or was refused. */
static void archive_settled(struct load_world *w, const struct archive *s)
{
    if (s->is_filling && w->tally.sent < w->options->messages)
        archive_write(w);
}

/* To the writer come refusals. */
static void archive_refusal(struct load_world *w, const struct archive *s, struct span name,
                            struct span stanza)
{
    struct load_message m;
    const uint64_t refused = w->refused;
    (void)load_world_received(w, name, stanza, 0, &m);
    if (w->refused > refused)
        archive_settled(w, s);
}

static void archive_stanza(struct load_world *w, struct load_client *c, struct span name,
                           struct span stanza)
{
    struct archive *s = w->scenario;
    struct load_message m;
    const struct span result = load_scan_inner(stanza, "result");
    if (c->index == 0)
        archive_refusal(w, s, name, stanza);
    if (c->index != 1)
        return;
    if (span_is(name, "message") && !span_is_none(result)) {
        archive_result(w, s, result);
    } else if (span_is(name, "iq")) {
        const struct span fin = load_scan_inner(stanza, "fin");
        w->failed += span_is_none(fin); /* refused */
        s->is_complete =
            span_is_none(fin) || span_is(load_scan_attribute(fin, "complete"), "true");
        s->is_answered = true;
    } else if (load_world_received(w, name, stanza, 0, &m) == 0) {
        archive_settled(w, s);
    }
}

static const struct load_world_events archive_events = {NULL, NULL, archive_stanza};

static int archive_fill(struct load_world *w, struct archive *s)
{
    const uint32_t messages = w->options->messages;
    const uint64_t begun_us = load_hub_clock_us();
    uint64_t received = 0, progress_us = begun_us;
    s->is_filling = true;
    for (uint32_t i = 0; i < FILL_WINDOW && i < messages; i++)
        archive_write(w);
    while (w->tally.received + w->refused < messages) {
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
        if (w->tally.received > received)
            progress_us = w->crowd.hub.now_us;
        else if (w->crowd.hub.now_us > progress_us + TIMEOUT_US)
            return ERR_TIMEOUT;
        received = w->tally.received;
    }
    s->is_filling = false;
    load_report_number(
        w, "fill_rate",
        load_report_each(messages, (double)(load_hub_clock_us() - begun_us) / 1e6));
    return load_world_settle(w, 0, 2);
}

/* One query and its answer. after: an id, or NULL for the last page there is; "": the first. */
static int archive_ask(struct load_world *w, struct archive *s, const char *after)
{
    char with[LOAD_WORLD_JID_MAX], place[300] = "";
    s->asked++;
    s->results = 0;
    s->is_answered = false;
    if (!after)
        (void)snprintf(place, sizeof(place), "<before/>");
    else if (*after)
        (void)snprintf(place, sizeof(place), "<after>%s</after>", after);
    load_client_send(
        &w->clients[1],
        "<iq type='set' id='p%" PRIu32 "'><query xmlns='urn:xmpp:mam:2' queryid='p%" PRIu32
        "'><x xmlns='jabber:x:data' type='submit'><field var='FORM_TYPE' type='hidden'>"
        "<value>urn:xmpp:mam:2</value></field><field var='with'><value>%s</value></field></x>"
        "<set xmlns='http://jabber.org/protocol/rsm'><max>%" PRIu32
        "</max>%s</set></query></iq>",
        s->asked, s->asked, load_world_jid(w, w->clients[0].account, with), w->options->page,
        place);
    while (!s->is_answered) {
        const int rc = load_world_turn(w, UINT64_MAX);
        if (rc < 0)
            return rc;
        if (w->online < 2)
            return ERR_CLOSED;
    }
    return 0;
}

/* Through the whole archive; keeps where each page ends. */
static int archive_walk_all(struct load_world *w, struct archive *s)
{
    char after[sizeof(s->last)] = "";
    do {
        const int rc = archive_ask(w, s, after);
        if (rc < 0)
            return rc;
        s->walked += s->results;
        if (s->is_complete || s->results == 0)
            return 0; /* after the last page there is none */
        memcpy(after, s->last, sizeof(after));
        s->marks = mem_resized(s->marks, s->mark_count + 1, sizeof(char *));
        s->marks[s->mark_count++] = mem_text(after, strlen(after));
    } while (w->failed == 0);
    return ERR_DENIED;
}

static int archive_measure(struct load_world *w, struct archive *s)
{
    struct prng prng;
    prng_seed(&prng, w->crowd.run);
    const uint64_t warm_us = w->crowd.hub.now_us + w->options->warmup_ms * 1000ULL;
    for (uint32_t i = 0; i < w->options->pages;) {
        const bool is_last = s->mark_count == 0 || prng_below(&prng, LAST_PAGE_EACH) == 0;
        const char *after = is_last ? NULL : s->marks[prng_below(&prng, s->mark_count)];
        if (w->begin_us == 0 && w->crowd.hub.now_us >= warm_us)
            load_world_begin(w);
        const uint64_t due_us = load_hub_clock_us();
        const int rc = archive_ask(w, s, after);
        if (rc < 0)
            return rc;
        w->failed += s->results == 0; /* after a mark there is more; on the last page too */
        s->paged += w->begin_us > 0 ? s->results : 0;
        load_world_operation(w, due_us);
        i += w->begin_us > 0;
    }
    load_world_end(w);
    return 0;
}

int load_archive_run(struct load_world *w, const struct load_options *o)
{
    struct archive *s = mem_zeroed(1, sizeof(*s));
    int rc = load_world_init(w, o, 2, 1, &archive_events);
    w->scenario = s;
    if (rc < 0)
        return rc;
    load_tally_init(&w->tally, 1);
    rc = load_world_appear(w, 0, 2);
    if (rc == 0 && o->is_filling)
        rc = archive_fill(w, s);
    if (rc == 0)
        rc = archive_walk_all(w, s);
    if (rc == 0)
        rc = archive_measure(w, s);
    for (size_t i = 0; i < s->mark_count; i++)
        free(s->marks[i]);
    free(s->marks);
    if (rc < 0)
        return rc;
    if (o->is_filling && s->walked < o->messages)
        w->failed += o->messages - s->walked; /* delivered, but not archived */
    load_report_number(w, "archived", (double)s->walked);
    load_report_number(w, "pages", (double)w->operations);
    load_report_number(w, "messages_per_page",
                       load_report_each((double)s->paged, (double)w->operations));
    load_report_number(w, "sessions", w->online);
    return load_world_leave(w);
}
