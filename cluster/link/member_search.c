/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/member_search.h"

#include <stdio.h>

#include "base/sys/log.h"
#include "base/util/err.h"
#include "base/util/list.h"
#include "base/util/mem.h"
#include "cluster/link/node_client.h"

enum { SEARCH_LOG_MS = 60000 }; /* at least, between two log lines about a name */

struct member_search_probe {
    LIST_ENTRY(member_search_probe) entry;
    struct member_search *search; /* NULL once the probe has ended */
    struct node_client *client;
    struct member_addresses_endpoint at;
};

/* ---- What is wrong with the name --------------------------------------------------------- */

/* Records the outcome for one address of the name, or with "" for its lookup. problem NULL:
 * none. The first problem stays until its own address has another outcome. */
static void search_note(struct member_search *s, const char *address, const char *problem)
{
    const uint64_t now_ms = loop_now_ms(s->home->loop);
    if (address[0] && (!name_lookup_has(&s->resolved, address) ||
                       (s->trouble[0] && strcmp(s->trouble_address, address) != 0)))
        return;
    (void)snprintf(s->trouble_address, sizeof(s->trouble_address), "%s", address);
    if (problem && address[0])
        (void)snprintf(s->trouble, sizeof(s->trouble), "resolves to %.45s, where %.90s",
                       address, problem);
    else
        (void)snprintf(s->trouble, sizeof(s->trouble), "%s", problem ? problem : "");
    if (!problem || (s->logged_ms && now_ms - s->logged_ms < SEARCH_LOG_MS))
        return;
    s->logged_ms = now_ms;
    log_warn("cluster: a host name does not lead to its node", LOG_STR("host", s->known.host),
             LOG_STR("why", s->trouble));
}

/* ---- Probes ------------------------------------------------------------------------------ */

static struct member_search *search_end_probe(struct member_search_probe *p)
{
    struct member_search *s = p->search;
    if (s)
        LIST_REMOVE(p, entry);
    p->search = NULL;
    return s;
}

static void search_probe_opened(const struct node_subject *name, void *arg)
{
    struct member_search_probe *p = arg;
    struct member_search *s = search_end_probe(p);
    char other[MEMBER_SEARCH_TROUBLE_SIZE];
    node_client_close(p->client, UV_ECANCELED, "the handshake is complete");
    if (!s)
        return;
    if (!name || memcmp(name->cluster_id, s->home->self->name.cluster_id,
                        sizeof(name->cluster_id)) != 0) {
        search_note(s, p->at.address, "a node of another cluster answers");
        return;
    }
    (void)snprintf(other, sizeof(other), "another node answers: %.63s", name->name);
    search_note(s, p->at.address, s->id == 0 || s->id == name->node_id ? NULL : other);
    s->found_id = name->node_id;
    s->events->found(s, &p->at, s->home->arg);
}

/* Silence at an announced address is not the name's fault: the node is down, has its links on
 * another network, or is this one behind NAT. Unless its link is up at one that it does not
 * know. */
static bool search_should_answer(const struct member_search *s, const char *address)
{
    const char *linked = s->events->linked(s, s->home->arg);
    return s->id != 0 && (!member_addresses_is_announced(&s->known, address) ||
                          (linked && !member_addresses_is_announced(&s->known, linked)));
}

static void search_probe_closed(int rc, const char *why, void *arg)
{
    struct member_search_probe *p = arg;
    struct member_search *s = search_end_probe(p);
    (void)rc;
    if (s && span_has_prefix(span_text(why), SPAN(NODE_CLIENT_UNTRUSTED)))
        search_note(s, p->at.address, "a node of another cluster answers");
    else if (s && search_should_answer(s, p->at.address))
        search_note(s, p->at.address, "no node of this cluster answers");
    else if (s)
        search_note(s, p->at.address, NULL);
    free(p);
}

static void search_probe(struct member_search *s, const char *address, uint16_t port)
{
    static const struct node_client_events events = {.opened = search_probe_opened,
                                                     .closed = search_probe_closed};
    LIST_EACH (running, &s->probes, entry)
        if (running->at.port == port && strcmp(running->at.address, address) == 0)
            return;
    struct member_search_probe *p = mem_zeroed(1, sizeof(*p));
    *p = (struct member_search_probe){.search = s, .at.port = port};
    (void)snprintf(p->at.address, sizeof(p->at.address), "%.45s", address);
    const struct node_client_config config = {.loop = s->home->loop,
                                              .tls = s->home->tls,
                                              .addresses = &address,
                                              .address_count = 1,
                                              .port = port,
                                              .is_exempt = true,
                                              .events = &events,
                                              .arg = p};
    (void)node_client_open(&config, &p->client); /* one address is always valid */
    LIST_INSERT_HEAD(&s->probes, p, entry);
}

/* ---- Searching --------------------------------------------------------------------------- */

static bool search_note_slow(struct member_search *s)
{
    const bool is_slow = loop_now_ms(s->home->loop) - s->asked_ms >= MEMBER_SEARCH_SLOW_MS;
    if (is_slow)
        search_note(s, "", "has a slow resolver: no answer within 2 s");
    return is_slow;
}

static void search_resolved(const struct name_lookup_result *result, void *arg)
{
    struct member_search *s = arg;
    const char *linked = s->events->linked(s, s->home->arg);
    s->lookup = NULL;
    s->resolved = *result;
    if (!search_note_slow(s) && !name_lookup_has(&s->resolved, s->trouble_address))
        search_note(s, "",
                    result->rc == UV_EAI_AGAIN ? "does not resolve: no name server answers"
                    : result->rc < 0           ? "does not resolve"
                                               : NULL);
    for (size_t i = 0; i < result->count; i++)
        if (!linked || strcmp(linked, result->addresses[i]) != 0)
            search_probe(s, result->addresses[i], s->known.port);
        else
            search_note(s, result->addresses[i], NULL);
}

static void search_due(struct wheel_timer *timer, void *arg)
{
    struct member_search *s = arg;
    struct member_addresses_endpoint candidates[MEMBER_ADDRESSES_MAX];
    const uint64_t now_ms = loop_now_ms(s->home->loop);
    const bool is_lost = s->events->is_lost(s, s->home->arg);
    s->is_hurried = false;
    loop_timer_after(s->home->loop, timer, MEMBER_SEARCH_LOST_MS);
    if (s->lookup)
        (void)search_note_slow(s);
    if (!s->home->tls ||
        (!is_lost && s->searched_ms && now_ms - s->searched_ms < MEMBER_SEARCH_IDLE_MS))
        return;
    s->searched_ms = now_ms;
    if (!s->known.host[0]) {
        s->resolved.count = 0;
        search_note(s, "", NULL);
    } else if (!s->lookup) {
        s->asked_ms = now_ms;
        s->lookup = name_lookup_start(s->home->loop, s->known.host, search_resolved, s);
    }
    const size_t count =
        is_lost || s->id == 0 ? member_addresses_candidates(&s->known, candidates) : 0;
    for (size_t i = 0; i < count; i++)
        search_probe(s, candidates[i].address, candidates[i].port);
}

struct member_search *member_search_open(const struct link_home *home, uint64_t id,
                                         const struct member_search_events *events)
{
    struct member_search *s = mem_zeroed(1, sizeof(*s));
    s->id = id;
    s->home = home;
    s->events = events;
    s->timer = (struct wheel_timer){.expired = search_due, .arg = s};
    member_search_hurry(s);
    return s;
}

void member_search_close(struct member_search *s)
{
    if (!s)
        return;
    while (!LIST_EMPTY(&s->probes)) {
        struct member_search_probe *p = LIST_FIRST(&s->probes);
        (void)search_end_probe(p);
        node_client_close(p->client, UV_ECANCELED, "closed by this node");
    }
    name_lookup_cancel(s->lookup);
    wheel_cancel(loop_wheel(s->home->loop), &s->timer);
    free(s);
}

/* The delay lets the link's own dial come first. */
void member_search_hurry(struct member_search *s)
{
    if (!s->is_hurried)
        loop_timer_after(s->home->loop, &s->timer, MEMBER_SEARCH_GAP_MS);
    s->is_hurried = true;
}
