/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_values.h"

#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_name.h"
#include "cluster/services/ldap/ldap_audit.h"
#include "proto/rpc/object/object_rules.h"

/* What the sync knows about one name. */
struct values_name {
    const struct ldap_fetch_user *by_user_id, *by_upn; /* the first entry that has it there */
    const struct ldap_fetch_user *holder;              /* whose user keeps or gets it */
    bool is_released;
};

struct values_release {
    const char *address, *ldap_id;
    unsigned fields; /* a bit for each position in the attribute map */
};

static const char *values_field(const Admin__EndUser *user, size_t position)
{
    return object_value_text(user, ldap_schema_field(position), 0, NULL);
}

/* The record of a name, in any spelling. NULL if there is none and none is to be added. */
static struct values_name *values_name(struct ldap_sync *s, const char *text, bool adds)
{
    struct arena *scratch = &s->run->scratch;
    CLEANUP(strbuf_done) struct strbuf whole = {0};
    if (!text[0])
        return NULL;
    strbuf_add_text(&whole, text);
    if (!strchr(text, '@'))
        strbuf_printf(&whole, "@%s", s->domain);
    const char *folded = directory_user_fold_address(strbuf_span(&whole), scratch);
    const struct span key =
        span_text(folded ? folded : object_rules_fold(strbuf_span(&whole), scratch));
    struct values_name *name = hashmap_find(&s->names, key);
    if (!name && adds) {
        name = arena_zeroed(&s->arena, sizeof(*name));
        (void)hashmap_set(&s->names, key, name);
    }
    return name;
}

static bool values_is_name_of(struct ldap_sync *s, const struct values_name *name,
                              const struct ldap_fetch_user *entry, size_t position)
{
    const char *text = entry->values[position];
    return (position == LDAP_SCHEMA_USER_ID || strchr(text, '@')) &&
           values_name(s, text, false) == name;
}

bool ldap_values_lacks_last_name(const struct ldap_sync *s, const struct ldap_fetch_user *entry)
{
    return s->fetch.schema.attributes[LDAP_SCHEMA_LAST_NAME] &&
           !entry->values[LDAP_SCHEMA_LAST_NAME][0] &&
           !(entry->bad_values >> LDAP_SCHEMA_LAST_NAME & 1U);
}

/* ---- Names that pass to another user -------------------------------------------------- */

bool ldap_values_collect_names(struct ldap_sync *s)
{
    const char *domain =
        s->domain ? s->domain : directory_domain_default(s->run->view, &s->arena);
    s->domain = domain ? domain : "";
    for (size_t n = 0; n < LDAP_SYNC_STEP_USERS && s->position < s->fetch.user_count; n++) {
        const struct ldap_fetch_user *entry = s->fetch.users[s->position++];
        const bool may_reserve = entry->id && !ldap_values_lacks_last_name(s, entry);
        if (entry->manager_dn)
            ldap_lookup_add(&s->lookup, &s->lookup.managers, entry->manager_dn, NULL);
        for (size_t i = LDAP_SCHEMA_USER_ID; i <= LDAP_SCHEMA_UPN; i++) {
            struct values_name *name = values_name(s, entry->values[i], true);
            if (name && may_reserve && i == LDAP_SCHEMA_USER_ID && !name->by_user_id)
                name->by_user_id = entry;
            if (name && may_reserve && i == LDAP_SCHEMA_UPN && !name->by_upn)
                name->by_upn = entry;
        }
    }
    return s->position == s->fetch.user_count;
}

/* Whether a stored user must give up a name that some entry has. */
static bool values_must_release(struct ldap_sync *s, struct values_name *name,
                                const Admin__EndUser *user, const struct ldap_fetch_user *entry,
                                bool is_renamed)
{
    bool is_wanted = false;
    for (size_t i = LDAP_SCHEMA_USER_ID; entry && i <= LDAP_SCHEMA_UPN; i++)
        is_wanted = is_wanted || values_is_name_of(s, name, entry, i);
    /* Releasing the user's own ID or address would free nothing. */
    const bool is_own = !is_renamed && (values_name(s, user->address, false) == name ||
                                        values_name(s, user->name, false) == name);
    if (!is_wanted)
        return entry || !is_own;
    if (!is_own && ((name->holder && name->holder != entry) ||
                    (name->by_user_id && name->by_user_id != entry)))
        return true;
    name->holder = entry;
    return false;
}

void ldap_values_note_user(struct ldap_sync *s, const Admin__EndUser *user,
                           const struct ldap_fetch_user *entry, bool is_renamed)
{
    unsigned fields = 0;
    for (size_t i = LDAP_SCHEMA_MAIL; i <= LDAP_SCHEMA_UPN; i++) {
        const char *text = values_field(user, i);
        struct values_name *name = s->fetch.schema.attributes[i] && strchr(text, '@')
                                       ? values_name(s, text, false)
                                       : NULL;
        if (name && values_must_release(s, name, user, entry, is_renamed)) {
            name->is_released = true;
            fields |= 1U << i;
        }
    }
    if (!fields)
        return;
    struct values_release *release = arena_zeroed(&s->arena, sizeof(*release));
    struct ldap_fetch_link *link = arena_zeroed(&s->arena, sizeof(*link));
    *release = (struct values_release){arena_text(&s->arena, span_text(user->address)),
                                       arena_text(&s->arena, span_text(user->ldap_id)), fields};
    *link = (struct ldap_fetch_link){s->releases, release};
    s->releases = link;
}

bool ldap_values_release_names(struct ldap_sync *s)
{
    struct job_run *run = s->run;
    if (run->job->dry_run)
        return true;
    for (; s->releases && !job_run_is_full(run); s->releases = s->releases->next) {
        const struct values_release *release = s->releases->item;
        Admin__EndUser *former = NULL;
        if (ldap_sync_moved_to(s, release->ldap_id) ||
            directory_user_by_address(run->view, span_text(release->address), &run->scratch,
                                      &former) != 1 ||
            strcmp(former->ldap_id, release->ldap_id) != 0)
            continue;
        Admin__EndUser *user = object_value_clone(former, &run->scratch);
        for (size_t i = LDAP_SCHEMA_MAIL; i <= LDAP_SCHEMA_UPN; i++)
            if (release->fields >> i & 1U)
                object_value_clear(user, ldap_schema_field(i));
        (void)ldap_audit_edit(s, (struct job_item){0, user->name, NULL}, NULL, former, user);
    }
    return !s->releases;
}

/* ---- Values --------------------------------------------------------------------------- */

/* Takes a name for an entry's user, whose address is NULL if it is new. False with the reason,
 * which is empty if a sync would take the name but its preview cannot. */
static bool values_take_name(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                             const char *text, const char *address, struct object_error *error)
{
    struct values_name *name = values_name(s, text, true);
    const struct ldap_fetch_user *other = name->holder;
    if (!other && !values_is_name_of(s, name, entry, LDAP_SCHEMA_USER_ID))
        other = name->by_user_id ? name->by_user_id : name->by_upn;
    if (other && other != entry)
        return object_value_fail(error, RPC_STATUS_ALREADY_EXISTS, NULL,
                                 "%.150s belongs to %.200s", text, other->dn);
    if (directory_name_is_free(s->run->view, span_text(text), address, error)) {
        name->holder = entry;
        return true;
    }
    if (s->run->job->dry_run && name->is_released)
        error->text[0] = '\0';
    return false;
}

static const char *values_manager(const struct ldap_sync *s,
                                  const struct ldap_fetch_user *entry,
                                  const Admin__EndUser *former)
{
    if (!entry->manager_dn)
        return entry->values[LDAP_SCHEMA_MANAGER];
    const struct ldap_lookup_query *query =
        hashmap_find(&s->lookup.managers, span_text(entry->manager_dn));
    if (query && query->found)
        return query->found;
    return former && (s->fetch.is_incomplete || (query && query->is_unsure)) ? former->manager
                                                                             : "";
}

static const char *values_value(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                                const Admin__EndUser *former, size_t position)
{
    struct job_run *run = s->run;
    const struct job_item item = {0, entry->dn, NULL};
    const char *attribute = s->fetch.schema.attributes[position];
    struct object_field field =
        *object_kind_field(&kinds_directory_user, span_text(ldap_schema_field(position)));
    const char *text = position == LDAP_SCHEMA_MANAGER ? values_manager(s, entry, former)
                                                       : entry->values[position];
    const bool is_name = position <= LDAP_SCHEMA_UPN;
    struct object_error error = {.text = "it is not UTF-8 text"};

    /* A shortened name or number would be somebody else's. */
    if (!is_name && position != LDAP_SCHEMA_MANAGER && position < LDAP_SCHEMA_FIRST_NUMBER &&
        field.max && strlen(text) > field.max) {
        job_run_report(run, item, "warning", "%s was shortened to %u bytes", attribute,
                       (unsigned)field.max);
        text = arena_text(&run->scratch, utf8_cut(span_text(text), field.max));
    }
    if (is_name)
        field.format = OBJECT_FORMAT_MAIL;
    bool is_good = !(entry->bad_values >> position & 1U) &&
                   (!text[0] || object_rules_check_text(&field, text, &run->scratch, &error));
    if (is_good && is_name && text[0] &&
        !(former && strcasecmp(text, values_field(former, position)) == 0))
        is_good = values_take_name(s, entry, text, former ? former->address : NULL, &error);
    if (is_good)
        return text;
    if (error.text[0])
        job_run_report(run, item, "warning", "%s was left out of %s: %s", attribute, field.name,
                       error.text);
    else
        job_run_report(run, item, "update", "%s=%s, which another user has now", field.name,
                       text);
    return "";
}

void ldap_values_fill(struct ldap_sync *s, const struct ldap_fetch_user *entry,
                      const Admin__EndUser *former, Admin__EndUser *user)
{
    user->name = UNCONST(entry->values[LDAP_SCHEMA_USER_ID]);
    for (size_t i = LDAP_SCHEMA_USER_ID + 1; i < LDAP_SCHEMA_FIELD_COUNT; i++)
        if (s->fetch.schema.attributes[i])
            *(const char **)object_value_at(user, ldap_schema_field(i)) =
                values_value(s, entry, former, i);
}
