/* SPDX-License-Identifier: Apache-2.0 */
/* office: random users write to their 20 neighbours as real clients do, with a random ID,
 * origin-id, chat state and requests for a receipt and a marker. The text is a random line of
 * --text. It ends after --messages have arrived, or when --go-file is removed. An operation is
 * a message delivered. */
#include <stdio.h>
#include <unistd.h>

#include "base/sys/prng.h"
#include "base/util/err.h"
#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

enum { OFFICE_CONTACTS = 20, OFFICE_TIMEOUT_US = 60000000, OFFICE_LOOK_US = 100000 };
enum { OFFICE_ID_SIZE = sizeof("01234567-0123-4123-8123-0123456789ab") };

struct office {
    struct prng prng;
    char **lines;
    size_t line_count;
    uint64_t sent, received;       /* messages */
    uint64_t replies, replies_due; /* receipts and markers */
    struct hashmap awaited;        /* their IDs, because one may arrive twice */
};

static const char *office_id(struct office *s, char out[OFFICE_ID_SIZE])
{
    const uint64_t high = prng_next(&s->prng), low = prng_next(&s->prng);
    (void)snprintf(out, OFFICE_ID_SIZE, "%08x-%04x-4%03x-%04x-%012llx", (unsigned)(high >> 32),
                   (unsigned)(high >> 16) & 0xffffU, (unsigned)high & 0xfffU,
                   0x8000U | (unsigned)(low >> 50),
                   (unsigned long long)low & 0xffffffffffffULL);
    return out;
}

static void office_write(struct load_world *w, struct office *s)
{
    char to[LOAD_WORLD_JID_MAX], id[OFFICE_ID_SIZE];
    const uint64_t sender = prng_below(&s->prng, w->client_count);
    const uint64_t step = 1 + prng_below(&s->prng, OFFICE_CONTACTS / 2);
    const uint64_t other = sender + (prng_next(&s->prng) % 2 ? step : w->client_count - step);
    (void)office_id(s, id);
    load_client_send(&w->clients[sender],
                     "<message type='chat' to='%s' id='%s'><body>%s</body>"
                     "<origin-id xmlns='urn:xmpp:sid:0' id='%s'/>"
                     "<active xmlns='http://jabber.org/protocol/chatstates'/>"
                     "<request xmlns='urn:xmpp:receipts'/>"
                     "<markable xmlns='urn:xmpp:chat-markers:0'/></message>",
                     load_world_jid(w, w->clients[other % w->client_count].account, to), id,
                     s->lines[prng_below(&s->prng, s->line_count)], id);
    s->sent++;
}

static void office_reply(struct office *s, struct load_client *c, struct span stanza,
                         const char *element)
{
    char id[OFFICE_ID_SIZE];
    const struct span from = load_scan_attribute(stanza, "from");
    const struct span about = load_scan_attribute(stanza, "id");
    load_client_send(c,
                     "<message type='chat' to='%.*s' id='%s'><%s id='%.*s'/>"
                     "<store xmlns='urn:xmpp:hints'/></message>",
                     SPAN_ARG(from), office_id(s, id), element, SPAN_ARG(about));
    (void)hashmap_set(&s->awaited, span_text(id), s);
    s->replies_due++;
}

static void office_stanza(struct load_world *w, struct load_client *c, struct span name,
                          struct span stanza)
{
    struct office *s = w->scenario;
    struct load_message ignored;
    if (!span_is(name, "message"))
        return;
    if (span_is(load_scan_attribute(stanza, "type"), "error")) {
        (void)load_world_received(w, name, stanza, 0, &ignored); /* counts the failure */
        return;
    }
    if (span_is_none(load_scan_inner(stanza, "body"))) {
        s->replies += hashmap_remove(&s->awaited, load_scan_attribute(stanza, "id")) != NULL;
        return;
    }
    s->received++;
    w->operations++;
    if (!w->options->has_receipts)
        return;
    office_reply(s, c, stanza, "received xmlns='urn:xmpp:receipts'");
    office_reply(s, c, stanza, "displayed xmlns='urn:xmpp:chat-markers:0'");
}

static int office_read_text(struct office *s, const char *path)
{
    FILE *file = path ? fopen(path, "re") : NULL;
    char line[4096];
    size_t capacity = 0;
    if (!file)
        return ERR_NOT_FOUND;
    while (fgets(line, sizeof(line), file)) {
        if (s->line_count == capacity)
            s->lines = mem_resized(s->lines, capacity = 2 * capacity + 1, sizeof(char *));
        s->lines[s->line_count++] = mem_text(line, strcspn(line, "\n"));
    }
    (void)fclose(file);
    return s->line_count > 0 ? 0 : ERR_NOT_FOUND;
}

/* Sends what the window or the rate allows. Returns the time of the next turn. */
static uint64_t office_send(struct load_world *w, struct office *s, uint64_t count)
{
    const struct load_options *o = w->options;
    while (s->sent < count) {
        const uint64_t due_us = o->rate ? w->begin_us + s->sent * 1000000 / o->rate : 0;
        if (due_us > w->crowd.hub.now_us)
            return due_us;
        if (!o->rate && s->sent + s->replies_due - s->received - s->replies > o->window)
            break;
        office_write(w, s);
    }
    return w->crowd.hub.now_us + OFFICE_LOOK_US;
}

static int office_measure(struct load_world *w, struct office *s)
{
    const char *go_file = w->options->go_file;
    uint64_t count = w->options->messages, arrived = 0, arrived_us = load_hub_clock_us();
    load_world_begin(w);
    while (w->failed == 0 && (s->received < count || s->replies < s->replies_due)) {
        const int rc = load_world_turn(w, office_send(w, s, count));
        if (rc < 0)
            return rc;
        if (go_file && access(go_file, F_OK) != 0)
            count = s->sent;
        if (s->received + s->replies > arrived)
            arrived_us = w->crowd.hub.now_us;
        else if (w->crowd.hub.now_us > arrived_us + OFFICE_TIMEOUT_US)
            w->failed += s->sent + s->replies_due - arrived; /* lost */
        arrived = s->received + s->replies;
    }
    load_world_end(w);
    const int rc = load_world_settle(w, 0, w->client_count);
    w->failed += s->received > s->sent; /* duplicated */
    return rc;
}

int load_office_run(struct load_world *w, const struct load_options *o)
{
    static const struct load_world_events events = {.stanza = office_stanza};
    struct office *s = mem_zeroed(1, sizeof(*s));
    int rc = load_world_init(w, o, o->users, 1, &events);
    w->scenario = s;
    prng_seed(&s->prng, w->crowd.run);
    if (rc == 0)
        rc = o->users > OFFICE_CONTACTS ? office_read_text(s, o->text_file) : ERR_INVALID;
    for (uint32_t i = 0; rc == 0 && i < w->client_count; i++)
        w->clients[i].resource = (uint32_t)prng_next(&s->prng);
    if (rc == 0)
        rc = load_world_appear(w, 0, w->client_count);
    if (rc == 0)
        rc = office_measure(w, s);
    for (size_t i = 0; i < s->line_count; i++)
        free(s->lines[i]);
    free(s->lines);
    hashmap_done(&s->awaited);
    if (rc < 0)
        return rc;
    load_report_number(w, "sessions", w->online);
    load_report_number(w, "messages", (double)s->sent);
    return load_world_leave(w);
}
