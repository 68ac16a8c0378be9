/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_day.h"

#include <openssl/sha.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"

enum {
    DAY_EVENTS_WAIT_US = 50000,
    DAY_QUIET_US = 300000, /* longer than the server's batching delays */
    DAY_QUIET_MAX_US = 60000000,
    DAY_STALL_US = 5000000, /* then an operation that lacks stanzas fails */
};

#define DAY_DEVICES "eu.siacs.conversations.axolotl.devicelist"
#define DAY_NICK    "http://jabber.org/protocol/nick"
#define DAY_AVATAR  "urn:xmpp:avatar:metadata"
#define DAY_HASH    "111f4b3c50d7b0df729d299bc6f8e9ef9066971f"

/* Sorted, as XEP-0115 hashes them. */
static const char *const day_features[] = {
    DAY_DEVICES "+notify", "http://jabber.org/protocol/caps",
    "http://jabber.org/protocol/disco#info", DAY_NICK "+notify", DAY_AVATAR "+notify"};

static const struct {
    const char *node, *id, *payload;
} day_items[LOAD_DAY_PEP_NODES] = {
    {DAY_DEVICES, "current",
     "<list xmlns='eu.siacs.conversations.axolotl'><device id='12345'/><device "
     "id='4223'/></list>"},
    {DAY_NICK, "current", "<nick xmlns='" DAY_NICK "'>A colleague</nick>"},
    {DAY_AVATAR, DAY_HASH,
     "<metadata xmlns='" DAY_AVATAR "'><info bytes='12345' id='" DAY_HASH
     "' type='image/png' width='64' height='64'/></metadata>"}};

static bool day_contains(struct span stanza, const char *text)
{
    return memmem(stanza.ptr, stanza.size, text, strlen(text)) != NULL;
}

static void day_answer_disco(struct load_client *c, struct span stanza)
{
    struct strbuf *out = load_client_out(c);
    const struct span node = load_scan_attribute(load_scan_inner(stanza, "query"), "node");
    strbuf_printf(out,
                  "<iq type='result' id='%.*s' to='%.*s'><query "
                  "xmlns='http://jabber.org/protocol/disco#info' node='%.*s'>"
                  "<identity category='client' type='pc' name='load'/>",
                  SPAN_ARG(load_scan_attribute(stanza, "id")),
                  SPAN_ARG(load_scan_attribute(stanza, "from")), SPAN_ARG(node));
    for (size_t i = 0; i < COUNT_OF(day_features); i++)
        strbuf_printf(out, "<feature var='%s'/>", day_features[i]);
    strbuf_add_text(out, "</query></iq>");
    load_client_sent(c);
}

/* XEP-0184 and XEP-0333. */
static void day_confirm(struct load_client *c, struct span stanza)
{
    static const char *const children[] = {"received xmlns='urn:xmpp:receipts'",
                                           "displayed xmlns='urn:xmpp:chat-markers:0'"};
    for (size_t i = 0; i < COUNT_OF(children); i++)
        load_client_send(c, "<message type='chat' to='%.*s' id='c%u'><%s id='%.*s'/></message>",
                         SPAN_ARG(load_scan_attribute(stanza, "from")), c->sent, children[i],
                         SPAN_ARG(load_scan_attribute(stanza, "id")));
}

static void day_count(struct load_day *d, uint32_t *awaited)
{
    if (*awaited == 0)
        return;
    --*awaited;
    d->last_us = load_hub_clock_us();
}

void load_day_stanza(struct load_world *w, struct load_client *c, struct span name,
                     struct span stanza)
{
    struct load_day *d = w->scenario;
    const struct span type = load_scan_attribute(stanza, "type");
    const bool is_presence = span_is(name, "presence");
    if (span_is(type, "error")) {
        if (w->failed++ == 0)
            (void)fprintf(stderr, "refused: %.*s\n", SPAN_ARG(span_first(stanza, 500)));
        return;
    }
    if (span_is(type, "get") && day_contains(stanza, "disco#info")) {
        day_answer_disco(c, stanza);
        return;
    }
    if (span_is(type, "chat") && day_contains(stanza, "<markable") &&
        !day_contains(stanza, "<forwarded"))
        day_confirm(c, stanza);
    if (d->entering > 0 &&
        (is_presence
             ? day_contains(stanza, "code='110'") || day_contains(stanza, "code=\"110\"")
             : span_is(load_scan_attribute(stanza, "id"), "prepare")))
        d->entering--;
    if (span_is(type, "result") && span_is(load_scan_attribute(stanza, "id"), "configure"))
        d->is_configuring = false;
    if (day_contains(stanza, d->marker))
        day_count(d, &d->marked);
    else if (c == d->actor && is_presence)
        day_count(d, &d->presences);
    else if (c == d->actor && day_contains(stanza, "pubsub#event"))
        day_count(d, &d->events);
}

int load_day_init(struct load_world *w, const struct load_options *o, size_t extra)
{
    static const struct load_world_events events = {NULL, NULL, load_day_stanza};
    CLEANUP(strbuf_done) struct strbuf text = {0}, ver = {0};
    uint8_t digest[SHA_DIGEST_LENGTH];
    struct load_day *d = mem_zeroed(1, sizeof(*d) + extra);
    const int rc = load_world_init(w, o, o->users, 1, &events);
    w->scenario = d;
    strbuf_add_text(&text, "client/pc//load<");
    for (size_t i = 0; i < COUNT_OF(day_features); i++)
        strbuf_printf(&text, "%s<", day_features[i]);
    (void)SHA1((const uint8_t *)text.data, text.size, digest);
    base64_encode(&ver, span_of(digest, sizeof(digest)));
    (void)snprintf(d->caps, sizeof(d->caps),
                   "<c xmlns='http://jabber.org/protocol/caps' hash='sha-1' "
                   "node='https://load.example' ver='%.28s'/>",
                   ver.data);
    load_day_next(w, NULL);
    return rc;
}

/* ---- Preparation ---- */

static uint32_t day_divisor(uint32_t a, uint32_t b)
{
    while (b != 0) {
        const uint32_t rest = a % b;
        a = b;
        b = rest;
    }
    return a;
}

uint32_t load_day_room(const struct load_world *w, uint32_t client, uint32_t layer)
{
    const uint32_t count = w->client_count, rooms = MAX(count / LOAD_DAY_ROOM_SIZE, 1);
    uint32_t stride = 1 + 11 * layer;
    while (day_divisor(stride, count) != 1)
        stride++;
    return MIN((uint32_t)((uint64_t)client * stride % count) / LOAD_DAY_ROOM_SIZE, rooms - 1);
}

void load_day_presence(struct load_client *c, const char *room, bool is_join)
{
    const struct load_world *w = load_world_of(c);
    const struct load_day *d = w->scenario;
    if (room)
        load_client_send(
            c, "<presence to='%s@conference.%s/u%u'>%s<status>%s</status>%s</presence>", room,
            w->options->domain, c->account,
            is_join ? "<x xmlns='http://jabber.org/protocol/muc'/>" : "", d->marker, d->caps);
    else
        load_client_send(c, "<presence><status>%s</status>%s</presence>", d->marker, d->caps);
}

int load_day_await_entering(struct load_world *w, uint32_t left)
{
    const struct load_day *d = w->scenario;
    int rc = 0;
    while (rc == 0 && d->entering > left)
        rc = w->failed ? ERR_DENIED : load_world_turn(w, UINT64_MAX);
    return rc;
}

int load_day_publish(struct load_world *w)
{
    struct load_day *d = w->scenario;
    int rc = 0;
    for (uint32_t i = 0; i < w->client_count && rc == 0; i++) {
        for (size_t k = 0; k < LOAD_DAY_PEP_NODES; k++, d->entering++)
            load_client_send(&w->clients[i],
                             "<iq type='set' id='prepare'><pubsub "
                             "xmlns='http://jabber.org/protocol/pubsub'><publish node='%s'>"
                             "<item id='%s'>%s</item></publish></pubsub></iq>",
                             day_items[k].node, day_items[k].id, day_items[k].payload);
        /* An ejabberd cluster refuses some of the PEP nodes that users create at once. */
        rc = load_day_await_entering(w, w->options->count ? 0 : w->options->inflight);
    }
    return rc;
}

int load_day_appear(struct load_world *w, bool has_items)
{
    struct load_day *d = w->scenario;
    int rc = load_world_sign_in(w, 0, w->client_count);
    if (rc == 0 && has_items)
        rc = load_day_publish(w);
    for (uint32_t i = 0; i < w->client_count && rc == 0; i++) {
        load_day_presence(&w->clients[i], NULL, false);
        load_client_send(&w->clients[i],
                         "<iq type='get' id='prepare'><query xmlns='jabber:iq:roster'/></iq>");
        d->entering++;
        rc = load_day_await_entering(w, w->options->inflight);
    }
    return rc < 0 ? rc : load_day_await_entering(w, 0);
}

int load_day_enter(struct load_world *w, struct load_client *c, const char *room)
{
    struct load_day *d = w->scenario;
    load_day_presence(c, room, true);
    d->entering++;
    return load_day_await_entering(w, w->options->inflight - 1);
}

int load_day_create(struct load_world *w, struct load_client *c, const char *room,
                    bool has_broadcast)
{
    struct load_day *d = w->scenario;
    int rc = load_day_enter(w, c, room);
    load_client_send(c,
                     "<iq type='set' id='configure' to='%s@conference.%s'><query "
                     "xmlns='http://jabber.org/protocol/muc#owner'><x xmlns='jabber:x:data' "
                     "type='submit'><field var='FORM_TYPE'><value>"
                     "http://jabber.org/protocol/muc#roomconfig</value></field>"
                     "<field var='muc#roomconfig_presencebroadcast'><value>moderator</value>%s"
                     "</field><field var='muc#roomconfig_persistentroom'><value>%d</value>"
                     "</field></x></query></iq>",
                     room, w->options->domain,
                     has_broadcast ? "<value>participant</value><value>visitor</value>" : "",
                     d->keeps_rooms);
    for (d->is_configuring = true; rc == 0 && d->is_configuring;)
        rc = w->failed ? ERR_DENIED : load_world_turn(w, UINT64_MAX);
    return rc;
}

/* ---- Operations and phases ---- */

void load_day_next(struct load_world *w, const struct load_client *actor)
{
    struct load_day *d = w->scenario;
    (void)snprintf(d->marker, sizeof(d->marker), "m%08x.%u.", w->crowd.run,
                   ++d->operation_count);
    d->actor = actor;
    d->marked = d->presences = d->events = 0;
    d->last_us = load_hub_clock_us();
}

int load_day_finish(struct load_world *w, uint64_t begun_us)
{
    struct load_day *d = w->scenario;
    int rc = 0;
    while (rc == 0 && (d->marked > 0 || d->presences > 0) &&
           w->crowd.hub.now_us < d->last_us + DAY_STALL_US)
        rc = w->failed ? ERR_DENIED : load_world_turn(w, UINT64_MAX);
    if (rc == 0 && d->marked + d->presences > 0) {
        (void)fprintf(stderr, "operation %u lacks %u stanzas\n", d->operation_count,
                      d->marked + d->presences);
        return ERR_TIMEOUT;
    }
    while (rc == 0 && d->events > 0 && w->crowd.hub.now_us < d->last_us + DAY_EVENTS_WAIT_US)
        rc = load_world_turn(w, d->last_us + DAY_EVENTS_WAIT_US);
    load_histogram_add(&d->phase.latency, d->last_us - begun_us);
    return rc;
}

void load_day_open_window(struct load_world *w)
{
    struct load_day *d = w->scenario;
    (void)load_world_quiet(w, DAY_QUIET_US,
                           DAY_QUIET_MAX_US); /* the next turn repeats an error */
    d->stanzas_before = w->stanzas;
    d->writes_before = w->crowd.hub.record_count;
    load_world_begin(w);
}

int load_day_close_window(struct load_world *w)
{
    struct load_day *d = w->scenario;
    const int rc = load_world_quiet(w, DAY_QUIET_US, DAY_QUIET_MAX_US);
    load_world_end(w);
    d->phase.cpu_us += w->gauge_end.cpu_us - w->gauge_begin.cpu_us;
    d->phase.stanzas += w->stanzas - d->stanzas_before;
    d->phase.writes += w->crowd.hub.record_count - d->writes_before;
    return rc;
}

void load_day_report(struct load_world *w, const char *name, uint64_t operation_count)
{
    struct load_day *d = w->scenario;
    const struct {
        const char *name;
        uint64_t total;
    } counts[] = {{"cpu_us", d->phase.cpu_us},
                  {"stanzas", d->phase.stanzas},
                  {"writes", d->phase.writes}};
    char field[64];
    for (size_t i = 0; i < COUNT_OF(counts); i++) {
        (void)snprintf(field, sizeof(field), "%s_%s", name, counts[i].name);
        load_report_number(w, field,
                           load_report_each((double)counts[i].total, (double)operation_count));
    }
    (void)snprintf(field, sizeof(field), "%s_", name);
    load_report_latency(w->extra, field, &d->phase.latency);
    d->phase = (struct load_day_phase){0};
}
