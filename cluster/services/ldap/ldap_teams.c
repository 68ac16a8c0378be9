/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_teams.h"

#include <openssl/sha.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/ldap/ldap_dn.h"
#include "cluster/services/ldap/ldap_links.h"
#include "replication/read/read_team.h"

enum {
    TEAMS_NAME_CHARACTERS = 128,
    TEAMS_SAMPLE = 20, /* members that tell which group a team belongs to */
    TEAMS_STEP_GROUPS = 250,
};

/* The groups with one cn. */
struct teams_rivals {
    struct ldap_fetch_link *groups; /* those without a link, in the order of the result */
    size_t count;                   /* of all */
    struct ldap_fetch_link **tail;
    const struct ldap_fetch_group *owner; /* of the plain name; NULL: none */
    bool is_decided;
};

uint64_t ldap_teams_digest(const char *name)
{
    uint8_t hash[SHA256_DIGEST_LENGTH];
    uint64_t digest = 0;
    (void)SHA256((const uint8_t *)name, strlen(name), hash);
    for (size_t i = 0; i < sizeof(digest); i++)
        digest = digest << 8 | hash[i];
    return digest;
}

static void teams_add(struct hashmap *names, const char *name)
{
    const uint64_t digest = ldap_teams_digest(name);
    (void)hashmap_set(names, span_of(&digest, sizeof(digest)), UNCONST(name));
}

bool ldap_teams_has(const struct hashmap *names, const char *name)
{
    const uint64_t digest = ldap_teams_digest(name);
    return hashmap_find(names, span_of(&digest, sizeof(digest))) != NULL;
}

/* ---- The stored names ----------------------------------------------------------------- */

/* One list of an LdapSyncState, in both of its forms. */
struct teams_list {
    char ***names;
    uint64_t **digests;
    size_t *name_count, *digest_count;
};

#define TEAMS_LIST(state, names, digests)                                                      \
    (struct teams_list)                                                                        \
    {                                                                                          \
        &(state)->names, &(state)->digests, &(state)->n_##names, &(state)->n_##digests         \
    }

static void teams_load(struct arena *arena, struct teams_list list, struct hashmap *names)
{
    static char unknown[] = "";
    for (size_t i = 0; i < *list.name_count && i < LDAP_FETCH_GROUPS_MAX; i++)
        teams_add(names, arena_text(arena, span_text((*list.names)[i])));
    for (size_t i = 0; i < *list.digest_count && i < LDAP_FETCH_GROUPS_MAX; i++)
        (void)hashmap_set(names, span_of(*list.digests + i, sizeof(uint64_t)), unknown);
}

void ldap_teams_load_shared(Admin__LdapSyncState *state, struct hashmap *names,
                            struct arena *arena)
{
    teams_load(arena, TEAMS_LIST(state, contact_groups, contact_group_digests), names);
}

/* A link may have been refused, or the team renamed meanwhile. */
bool ldap_teams_follow_links(struct ldap_sync *s)
{
    if (!s->source.directory->sync_groups || s->run->job->dry_run)
        return true;
    for (size_t i = 0; i < s->fetch.group_count; i++) {
        struct ldap_fetch_group *group = s->fetch.groups[i];
        const struct ldap_links_team *team = ldap_links_by_group(s, group);
        group->is_team = group->is_team && team;
        group->name = team ? team->name : group->name;
    }
    return true;
}

char *ldap_teams_address(struct ldap_sync *s, struct ldap_fetch_user *entry)
{
    Admin__EndUser *user = NULL;
    if (!entry->address) {
        const bool is_synced =
            entry->id &&
            directory_user_by_field(s->run->view, "ldap_id", span_text(entry->id),
                                    &s->run->scratch, &user) == 1 &&
            strcasecmp(user->ldap_directory, s->source.directory->name) == 0;
        entry->address = is_synced ? arena_text(&s->arena, span_text(user->address)) : "";
    }
    return entry->address[0] ? UNCONST(entry->address) : NULL;
}

/* ---- Naming --------------------------------------------------------------------------- */

static struct span teams_shorten(struct span text, size_t characters)
{
    size_t size = 0;
    for (; size < text.size; size++)
        if (((uint8_t)text.ptr[size] & 0xc0U) != 0x80 && characters-- == 0)
            break;
    return span_first(text, size);
}

static struct span teams_plain_name(const struct ldap_fetch_group *group)
{
    return teams_shorten(span_text(group->name), TEAMS_NAME_CHARACTERS);
}

/* The group's name with its place, or with a digest of its DN if that is too long or is a cn.
 */
static const char *teams_qualified_name(struct ldap_sync *s,
                                        const struct ldap_fetch_group *group)
{
    enum { DIGEST_CHARACTERS = 11 };
    const char *base = s->source.directory->group_search_base;
    CLEANUP(strbuf_done) struct strbuf name = {0};
    strbuf_printf(&name, "%s (", group->name);
    ldap_dn_path(group->dn, base[0] ? base : s->source.search_base, &name);
    strbuf_add_byte(&name, ')');
    const struct span text = strbuf_span(&name);
    const struct teams_rivals *taken = hashmap_find(&s->group_names, text);
    bool is_good = (!taken || (!taken->groups && taken->owner == group)) &&
                   utf8_is_valid(text) &&
                   teams_shorten(text, TEAMS_NAME_CHARACTERS).size == text.size;
    for (size_t i = 0; i < text.size; i++)
        is_good = is_good && (uint8_t)text.ptr[i] >= ' ';
    if (!is_good) {
        strbuf_clear(&name);
        strbuf_add(&name, teams_shorten(span_text(group->name),
                                        TEAMS_NAME_CHARACTERS - DIGEST_CHARACTERS));
        strbuf_printf(&name, " (%08x)", (unsigned)(ldap_teams_digest(group->dn) >> 32));
    }
    return arena_text(&s->run->scratch, strbuf_span(&name));
}

static bool teams_has_user(struct ldap_sync *s, const char *team, struct ldap_fetch_user *entry)
{
    const char *address = ldap_teams_address(s, entry);
    if (!address)
        return false;
    READ_EACH (read_team_of, it, s->run->view, span_text(address), NULL)
        if (span_is(it.team, team))
            return true;
    return false;
}

/* The share, in percent, of some of the group's members that are in the team of its cn. */
static size_t teams_share(struct ldap_sync *s, const struct ldap_fetch_group *group)
{
    size_t n = 0, count = 0;
    for (; n < group->user_count && n < TEAMS_SAMPLE; n++)
        count += teams_has_user(s, group->cn, group->users[n]);
    return n ? 100 * count / n : 0;
}

/* The plain name goes to the only group that has no qualified name yet. Of several, it goes to
 * the one whose members are in that team. */
static void teams_decide(struct ldap_sync *s, struct teams_rivals *rivals)
{
    size_t best = 0;
    rivals->is_decided = true;
    for (const struct ldap_fetch_link *link = rivals->groups; link; link = link->next) {
        const struct ldap_fetch_group *group = link->item;
        if (ldap_teams_has(&s->teams, teams_qualified_name(s, group)))
            continue;
        const size_t share = rivals->groups->next ? teams_share(s, group) : 1;
        rivals->owner = share > best ? group : rivals->owner;
        best = MAX(share, best);
    }
}

bool ldap_teams_begin(struct ldap_sync *s)
{
    if (!s->source.directory->sync_groups)
        return true;
    Admin__LdapSyncState *state =
        ldap_sync_state(s->run->view, s->source.directory, &s->run->scratch);
    teams_load(&s->arena, TEAMS_LIST(state, teams, team_digests), &s->teams);
    for (size_t i = 0; i < s->fetch.group_count; i++) {
        struct ldap_fetch_group *group = s->fetch.groups[i];
        group->cn = arena_text(&s->arena, teams_plain_name(group));
        if (group->user_count == 0 || !group->name[0])
            continue;
        struct teams_rivals *rivals = hashmap_find(&s->group_names, teams_plain_name(group));
        if (!rivals) {
            rivals = arena_zeroed(&s->arena, sizeof(*rivals));
            rivals->tail = &rivals->groups;
            (void)hashmap_set(&s->group_names, teams_plain_name(group), rivals);
        }
        rivals->count++;
        if (ldap_links_by_group(s, group))
            continue;
        *rivals->tail = arena_zeroed(&s->arena, sizeof(struct ldap_fetch_link));
        (*rivals->tail)->item = group;
        rivals->tail = &(*rivals->tail)->next;
    }
    return true;
}

/* Whether no team has the name, or a prepared one, or one that this directory filled before
 * there were links, and that has a member of the group. */
static bool teams_is_available(struct ldap_sync *s, const struct ldap_fetch_group *group,
                               const char *name)
{
    const struct ldap_links_team *team = ldap_links_by_any_case(s, name);
    if (!team || (team->is_prepared && !team->is_own))
        return true;
    if (team->is_own || strcmp(team->name, name) != 0 || !ldap_teams_has(&s->teams, name))
        return false;
    bool has_member = team->user_count == 0;
    for (size_t i = 0; !has_member && i < group->user_count; i++)
        has_member = teams_has_user(s, name, group->users[i]);
    if (has_member && team->is_foreign)
        job_run_report(s->run, (struct job_item){0, group->dn, NULL}, "warning",
                       "shares the team %s with a group of the directory %s, as before; "
                       "presencectl team unlink separates them",
                       name, team->links[0].directory);
    return has_member;
}

/* The name, or another one if it is another team's. */
static const char *teams_avoid_conflict(struct ldap_sync *s,
                                        const struct ldap_fetch_group *group, const char *name)
{
    const struct ldap_links_team *other = ldap_links_by_any_case(s, name);
    if (teams_is_available(s, group, name))
        return other ? other->name : name;
    const char *own = teams_qualified_name(s, group);
    /* If the group was created again, the former team's walls follow that name. */
    const struct teams_rivals *rivals = hashmap_find(&s->group_names, span_text(group->cn));
    if (!teams_is_available(s, group, own))
        own = ldap_links_spare_name(s, group, rivals && rivals->count > 1 ? own : group->cn);
    const char *owner =
        other->is_own ? "belongs to another group of this directory" : "is a local team";
    const bool is_foreign = other->link_count > 0 && !other->is_own;
    job_run_report(
        s->run, (struct job_item){0, group->dn, NULL}, "warning",
        "%s %s%s, so this group's team is named %s; presencectl team link merges them", name,
        is_foreign ? "belongs to a group of the directory " : owner,
        is_foreign ? other->links[0].directory : "", own);
    return own;
}

/* Replaces the group's name with its team's. False if the group is reported and skipped. */
static bool teams_choose_name(struct ldap_sync *s, struct ldap_fetch_group *group)
{
    const struct job_item item = {0, group->dn, NULL};
    const struct span plain = teams_plain_name(group);
    struct teams_rivals *rivals = hashmap_find(&s->group_names, plain);
    if (!rivals) {
        job_run_report(s->run, item, "warning", "skipped: the group has no name (cn)");
        return false;
    }
    if (!rivals->is_decided)
        teams_decide(s, rivals);
    const bool is_cut = group->name[plain.size] != '\0';
    const char *name = rivals->owner == group ? group->cn : teams_qualified_name(s, group);
    group->name = arena_text(&s->arena, span_text(teams_avoid_conflict(s, group, name)));
    if (rivals->owner != group) {
        struct teams_rivals *taken = arena_zeroed(&s->arena, sizeof(*taken));
        taken->owner = group;
        if (!hashmap_find(&s->group_names, span_text(group->name)))
            (void)hashmap_set(&s->group_names, span_text(group->name), taken);
    }
    if (is_cut)
        job_run_report(s->run, item, "warning", "cn was shortened to %d characters",
                       TEAMS_NAME_CHARACTERS);
    else if (rivals->owner != group && !ldap_teams_has(&s->teams, group->name))
        job_run_report(s->run, item, "warning",
                       "another group has the same cn, so the team is named %s", group->name);
    return true;
}

static void teams_classify(struct ldap_sync *s, struct ldap_fetch_group *group)
{
    const struct ldap_links_team *team = ldap_links_by_group(s, group);
    if (team)
        group->name = team->name;
    else if (group->user_count == 0 || !group->id || !teams_choose_name(s, group))
        return;
    const struct teams_rivals *rivals = hashmap_find(&s->group_names, span_text(group->cn));
    ldap_links_put(s, group, group->name, rivals && rivals->count == 1);
    if (group->user_count == 0)
        return;
    group->contact_name = rivals && rivals->count == 1 ? group->cn : group->name;
    group->is_team = true;
    if (s->run->job->dry_run)
        job_run_report(s->run, (struct job_item){0, group->name, NULL}, "team", "%zu members",
                       group->user_count);
    if (s->source.directory->shared_contact_groups &&
        /* NOLINTNEXTLINE(clang-analyzer-core.NonNullParamChecker): a team has a name */
        strcmp(group->contact_name, LDAP_TEAMS_PERSONAL) == 0)
        job_run_report(s->run, (struct job_item){0, group->dn, NULL}, "warning",
                       "not shared: a contact group cannot be named " LDAP_TEAMS_PERSONAL);
}

bool ldap_teams_name(struct ldap_sync *s)
{
    for (size_t n = 0; n < TEAMS_STEP_GROUPS && s->position < s->fetch.group_count &&
                       !job_run_is_full(s->run);
         n++)
        teams_classify(s, s->fetch.groups[s->position++]);
    return s->position == s->fetch.group_count;
}
