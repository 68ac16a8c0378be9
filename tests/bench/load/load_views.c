/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_views.h"

#include <stdio.h>
#include <string.h>

#include "base/util/mem.h"

void load_views_init(struct load_views *v, const struct load_world *w)
{
    v->world = w;
    v->clients = mem_zeroed(w->client_count, sizeof(*v->clients));
    v->rooms = mem_zeroed(w->client_count / LOAD_DAY_ROOM_SIZE + 1,
                          LOAD_DAY_ROOMS * sizeof(*v->rooms));
    for (uint32_t i = 0; i < w->client_count; i++) {
        struct load_views_client *c = &v->clients[i];
        c->contacts = mem_zeroed(w->options->group, sizeof(*c->contacts));
        for (uint32_t layer = 0; layer < v->world->options->rooms; layer++) {
            c->rooms[layer] = load_day_room(w, i, layer) * LOAD_DAY_ROOMS + layer;
            struct load_views_room *room = &v->rooms[c->rooms[layer]];
            (void)snprintf(room->name, sizeof(room->name), "b%u-%u", c->rooms[layer],
                           w->options->first);
            c->seats[layer] = (uint8_t)room->count;
            room->members[room->count++] = i;
        }
    }
}

void load_views_done(struct load_views *v)
{
    for (uint32_t i = 0; i < v->world->client_count; i++)
        free(v->clients[i].contacts);
    free(v->clients);
    free(v->rooms);
}

void load_views_forget(struct load_views *v, uint32_t client)
{
    struct load_views_client *c = &v->clients[client];
    memset(c->occupants, 0, sizeof(c->occupants));
    memset(c->contacts, 0, v->world->options->group * sizeof(*c->contacts));
}

/* The number that follows the first letter. */
static uint32_t views_number(struct span text)
{
    uint32_t number = 0;
    for (size_t i = 1; i < text.size && text.ptr[i] >= '0' && text.ptr[i] <= '9'; i++)
        number = number * 10 + (uint32_t)(text.ptr[i] - '0');
    return number;
}

static uint16_t views_status(struct span presence)
{
    if (load_scan_attribute(presence, "type").size)
        return 0;
    struct span status = load_scan_inner(presence, "status");
    while (status.size && load_scan_attribute(status, "code").size) /* XEP-0045 status codes */
        status = load_scan_inner(status, "status");
    return (uint16_t)views_number(load_scan_text(status));
}

bool load_views_note(struct load_views *v, uint32_t client, struct span presence)
{
    const struct load_options *o = v->world->options;
    struct load_views_client *c = &v->clients[client];
    const struct span from = load_scan_attribute(presence, "from");
    const bool is_room = span_has_prefix(from, SPAN("b"));
    const uint32_t sender =
        views_number(is_room ? span_from(from, span_index(from, '/') + 1) : from) - o->first;
    const uint16_t status = views_status(presence);

    if (sender < v->world->client_count && v->clients[sender].changed_us &&
        v->clients[sender].status == status)
        load_histogram_add(&v->latency, load_hub_clock_us() - v->clients[sender].changed_us);
    if (!is_room) {
        c->contacts[sender % o->group] = status;
        return sender / o->group == client / o->group;
    }
    const uint32_t number = views_number(from), layer = number % LOAD_DAY_ROOMS;
    if (!memchr(from.ptr, '/', from.size)) /* the presence of the room itself */
        return c->rooms[layer] == number;
    if (sender >= v->world->client_count)
        return false;
    c->occupants[layer][v->clients[sender].seats[layer]] = status;
    return c->rooms[layer] == number && v->clients[sender].rooms[layer] == number;
}

/* Returns whether this count meets the online client for the first time. */
static bool views_count(struct load_views *v, uint32_t client)
{
    const bool is_new = v->clients[client].counted != v->count_number;
    v->clients[client].counted = v->count_number;
    return is_new && v->clients[client].status;
}

uint32_t load_views_count_viewers(struct load_views *v, uint32_t client)
{
    const uint32_t group = v->world->options->group;
    uint32_t count = 0;
    v->count_number++;
    for (uint32_t i = 0; i < group; i++)
        count += views_count(v, client / group * group + i);
    for (uint32_t layer = 0; layer < v->world->options->rooms; layer++) {
        const struct load_views_room *room = &v->rooms[v->clients[client].rooms[layer]];
        for (uint32_t i = 0; i < room->count; i++)
            count += views_count(v, room->members[i]);
    }
    return count;
}

uint32_t load_views_wrong(const struct load_views *v, uint32_t client)
{
    const struct load_views_client *c = &v->clients[client];
    const uint32_t group = v->world->options->group;
    uint32_t count = 0;
    for (uint32_t i = 0; i < group; i++)
        count += c->contacts[i] != v->clients[client / group * group + i].status;
    for (uint32_t layer = 0; layer < v->world->options->rooms; layer++) {
        const struct load_views_room *room = &v->rooms[c->rooms[layer]];
        for (uint32_t i = 0; i < room->count; i++)
            count += c->occupants[layer][i] != v->clients[room->members[i]].status;
    }
    return count;
}
