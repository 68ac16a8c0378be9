/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/rules/content_rules.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/sys/log.h"
#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/macros.h"
#include "base/util/mem.h"
#include "cluster/services/object/object_store.h"
#include "proto/auth/address.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_removal.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"
#include "replication/read/read_wall.h"
#include "replication/read/routing.h"

#define RULES_UNREADABLE "The server cannot check this text now. Try again later."

static_assert((size_t)KINDS_RULE_MAX <= (size_t)WORD_SET_GROUPS_MAX);

/* Changes that were staged at the same time may exceed KINDS_RULE_MAX, so there can be more
 * than one matcher. */
struct content_rules {
    uint64_t version;
    bool is_unreadable;
    struct arena arena;
    Admin__ContentRule **list; /* the enabled ones */
    size_t count;
    struct rule_match **matchers; /* one for each WORD_SET_GROUPS_MAX rules */
    size_t matcher_count;
};

static bool rules_lists(char *const *list, size_t count, const char *wanted)
{
    for (size_t i = 0; i < count; i++)
        if (strcasecmp(list[i], wanted) == 0)
            return true;
    return false;
}

/* ---- Compiling --------------------------------------------------------------------------- */

bool content_rules_compile(struct rule_match *match, size_t number,
                           const Admin__ContentRule *rule)
{
    static const char *const detectors[RULE_MATCH_DETECTORS] = {[RULE_MATCH_CARD] = "card",
                                                                [RULE_MATCH_IBAN] = "iban",
                                                                [RULE_MATCH_ENCRYPTED] =
                                                                    "encrypted"};

    for (size_t i = 0; i < rule->n_words; i++)
        rule_match_add_word(match, number, rule->words[i]);
    for (size_t i = 0; i < COUNT_OF(detectors); i++)
        if (rules_lists(rule->detects, rule->n_detects, detectors[i]))
            rule_match_add_detector(match, number, (enum rule_match_detector)i);
    return !rule->pattern[0] || rule_match_add_pattern(match, number, rule->pattern);
}

static void rules_load(struct content_rules *rules, const struct statedb_view *view)
{
    size_t stored = 0;

    if (OBJECT_ALL(view, kinds_rule, &rules->arena, &rules->list, &stored) < 0) {
        rules->is_unreadable = true;
        return;
    }
    rules->matchers = arena_zeroed(&rules->arena, (stored + 1) * sizeof(void *));
    for (size_t i = 0; i < stored; i++) {
        const size_t number = rules->count % WORD_SET_GROUPS_MAX;
        if (!rules->list[i]->enabled)
            continue;
        if (number == 0)
            rules->matchers[rules->matcher_count++] = rule_match_new();
        rules->list[rules->count++] = rules->list[i];
        if (!content_rules_compile(rules->matchers[rules->matcher_count - 1], number,
                                   rules->list[i]))
            log_error("rules: this node cannot compile a pattern",
                      LOG_STR("rule", rules->list[i]->name));
    }
    for (size_t i = 0; i < rules->matcher_count; i++)
        rule_match_finish(rules->matchers[i]);
}

void content_rules_free(struct content_rules *rules)
{
    if (!rules)
        return;
    for (size_t i = 0; i < rules->matcher_count; i++)
        rule_match_free(rules->matchers[i]);
    arena_done(&rules->arena);
    free(rules);
}

bool content_rules_refresh(struct content_rules **rules, const struct statedb_view *view)
{
    const uint64_t version = object_store_cache_version(view, &kinds_rule);

    if (!*rules || (*rules)->version != version || (*rules)->is_unreadable) {
        content_rules_free(*rules);
        *rules = mem_zeroed(1, sizeof(**rules));
        (*rules)->version = version;
        rules_load(*rules, view);
    }
    return (*rules)->count > 0 || (*rules)->is_unreadable;
}

/* ---- Teams and directions ---------------------------------------------------------------- */

struct content_rules_team content_rules_team(const struct statedb_view *view,
                                             const Admin__ContentRule *rule, char *team,
                                             struct arena *arena)
{
    Store__RemovalSubject bound = {.name = team, .index = rule->version};
    struct read_removal_place place = {0};

    while (read_removal_find_team(view, &bound, arena, &place) == 0 && !place.name &&
           place.last_index > bound.index) {
        bound.name = read_team_spelling(view, place.last_name, arena);
        bound.index = place.last_index;
    }
    return (struct content_rules_team){place.name ? place.name : bound.name, !place.name};
}

/* A text that is being judged. The teams and directions are filled in at the first match. */
struct rules_case {
    const struct statedb_view *view;
    struct arena *arena;
    bool is_filled, is_unreadable;
    bool is_internal, is_outgoing, is_incoming;
    struct hashmap teams; /* the names of the parties' teams */
};

static void rules_add_team(struct rules_case *c, const char *team)
{
    READ_OWNED Store__TeamRow *row = NULL;

    if (hashmap_find(&c->teams, span_text(team)))
        return;
    (void)hashmap_set(&c->teams, span_text(team), c);
    c->is_unreadable |= read_team(c->view, team, &row) < 0;
    if (row && row->merged_into[0]) /* the merge has not reached this member yet */
        (void)hashmap_set(&c->teams, span_text(row->merged_into), c);
}

/* Returns whether it is a room with occupants of other domains. */
static bool rules_add_party(struct rules_case *c, struct span address)
{
    READ_OWNED Store__RoomRow *room = NULL;
    bool has_outsiders = false;
    int rc = 0;

    if (address.size == 0)
        return false;
    READ_EACH (read_team_of, it, c->view, address_bare_of(address), &rc)
        rules_add_team(c, arena_text(c->arena, it.team));
    c->is_unreadable |= rc < 0 || read_room(c->view, address_bare_of(address), &room) < 0;
    for (size_t i = 0; room && i < room->n_teams; i++)
        rules_add_team(c, room->teams[i]);
    for (size_t i = 0; room && i < room->n_mirrors; i++)
        has_outsiders |= room->mirrors[i]->peer == ROUTING_FEDERATION;
    return has_outsiders || (room && room->guest_count > 0);
}

/* A private message in a room is text to the user who has the nickname. */
static void rules_add_occupant(struct rules_case *c, struct span address)
{
    READ_OWNED Store__RoomOccupantRow *occupant = NULL;
    const struct span room = address_bare_of(address);

    if (room.size < address.size)
        c->is_unreadable |=
            read_room_nick(c->view, room, span_from(address, room.size + 1), &occupant) < 0;
    if (occupant)
        (void)rules_add_party(c, span_text(occupant->address));
}

static void rules_fill(struct rules_case *c, const struct content_rules_parties *parties)
{
    (void)rules_add_party(c, parties->from);
    const bool has_outsiders = rules_add_party(c, parties->to);
    const bool is_outside = parties->to.size > 0 && read_wall_is_outside(c->view, parties->to);

    if (parties->to.size > 0)
        rules_add_occupant(c, parties->to);
    for (size_t i = 0; i < parties->recipient_count; i++)
        (void)rules_add_party(c, span_text(parties->recipients[i]));
    c->is_filled = true;
    c->is_incoming =
        parties->route == CONTENT_RULES_INCOMING || read_guest_is(c->view, parties->from);
    c->is_internal = !c->is_incoming && !is_outside;
    c->is_outgoing = !c->is_incoming &&
                     (is_outside || has_outsiders || parties->route == CONTENT_RULES_PUBLISHED);
}

static bool rules_covers(const struct rules_case *c, const Admin__ContentRule *rule)
{
    const size_t count = rule->n_directions;

    if (count > 0 && !(c->is_internal && rules_lists(rule->directions, count, "internal")) &&
        !(c->is_outgoing && rules_lists(rule->directions, count, "outgoing")) &&
        !(c->is_incoming && rules_lists(rule->directions, count, "incoming")))
        return false;
    for (size_t i = 0; i < rule->n_teams; i++) {
        const char *team = content_rules_team(c->view, rule, rule->teams[i], c->arena).name;
        if (hashmap_find(&c->teams, span_text(team)))
            return true;
    }
    return rule->n_teams == 0;
}

/* ---- Judging ----------------------------------------------------------------------------- */

static void rules_apply(const Admin__ContentRule *rule, struct arena *arena,
                        struct content_rules_verdict *verdict)
{
    const struct span earlier = verdict->flagged_by;

    if (strcasecmp(rule->action, "refuse") == 0)
        *verdict = (struct content_rules_verdict){
            .reason = arena_text(
                arena, span_text(rule->reason[0] ? rule->reason : CONTENT_RULES_REASON))};
    else
        verdict->flagged_by =
            span_text(arena_printf(arena, "%s%s%s", earlier.size ? earlier.ptr : "",
                                   earlier.size ? ", " : "", rule->name));
}

struct content_rules_verdict content_rules_judge(const struct content_rules *rules,
                                                 const struct statedb_view *view,
                                                 const struct content_rules_parties *parties,
                                                 struct rule_match_text text,
                                                 struct arena *arena)
{
    struct rules_case c = {.view = view, .arena = arena, .is_unreadable = rules->is_unreadable};
    struct content_rules_verdict verdict = {0};
    struct word_set_groups found;

    for (size_t m = 0; m < rules->matcher_count; m++) {
        if (!rule_match_find(rules->matchers[m], text, &found))
            continue;
        if (!c.is_filled)
            rules_fill(&c, parties);
        Admin__ContentRule *const *list = rules->list + (m * WORD_SET_GROUPS_MAX);
        for (size_t i = 0; i < WORD_SET_GROUPS_MAX && !verdict.reason; i++)
            if (word_set_has(&found, i) && rules_covers(&c, list[i]))
                rules_apply(list[i], arena, &verdict);
    }
    hashmap_done(&c.teams);
    return c.is_unreadable && (text.text.size > 0 || text.is_encrypted)
               ? (struct content_rules_verdict){.reason = RULES_UNREADABLE}
               : verdict;
}
