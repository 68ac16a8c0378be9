/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/scim/scim_entry.h"

#include <strings.h>

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/utf8.h"
#include "cluster/services/core/services_context.h"
#include "cluster/services/directory/directory_address.h"
#include "cluster/services/directory/directory_domain.h"
#include "cluster/services/directory/directory_name.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/object_rules.h"
#include "replication/read/read_address.h"
#include "replication/read/read_removal.h"
#include "replication/replica.h"

#define ENTRY_LEFT " left" /* after the source's uuid, in the only key of a deleted user */

enum { ENTRY_LEAVERS_SHOWN = 5 };

/* ---- Ownership -------------------------------------------------------------------------- */

bool scim_entry_is_owned(const struct scim_request *r, const Admin__EndUser *user)
{
    return user->n_scim_keys > 0 && strcmp(user->scim_keys[0], r->source->uuid) == 0;
}

static char *entry_left_key(struct scim_request *r)
{
    return arena_printf(&r->arena, "%s" ENTRY_LEFT, r->source->uuid);
}

bool scim_entry_has_left(struct scim_request *r, const Admin__EndUser *user)
{
    return user->n_scim_keys > 0 && strcmp(user->scim_keys[0], entry_left_key(r)) == 0;
}

void scim_entry_leave(struct scim_request *r, Admin__EndUser *user)
{
    object_value_clear(user, "scim_resource");
    user->scim_keys = arena_zeroed(&r->arena, sizeof(char *));
    user->scim_keys[0] = entry_left_key(r);
    user->n_scim_keys = 1;
    directory_sync_set_active(user, false);
}

void scim_entry_check_leavers(struct check_report *report)
{
    const struct statedb_view *view = replica_view(report->services->replica);
    const uint32_t index =
        protobuf_c_message_descriptor_get_field_by_name(kinds_directory_user.type, "scim_keys")
            ->id;

    OBJECT_EACH (kinds_scim_source, source, view, NULL) {
        CLEANUP(strbuf_done) struct strbuf key = {0}, names = {0};
        size_t count = 0;
        strbuf_printf(&key, "%s" ENTRY_LEFT, source->uuid);
        READ_EACH (read_object_indexed, it, view, READ_OBJECT_USER, index, strbuf_span(&key),
                   NULL) {
            READ_OWNED Store__UserRow *account = NULL;
            if (read_user(view, it.key, &account) == 1 && !account->is_disabled &&
                ++count <= ENTRY_LEAVERS_SHOWN)
                strbuf_printf(&names, ", %.*s", SPAN_ARG(it.key));
        }
        if (count > ENTRY_LEAVERS_SHOWN)
            strbuf_printf(&names, " and %zu more", count - ENTRY_LEAVERS_SHOWN);
        if (count > 0)
            check_report_add(report, "scim.deleted", CHECK_REPORT_WARN,
                             "presencectl user disable USER, or user update USER --local",
                             "users whom the SCIM source %s has deleted are enabled:%s",
                             source->name, names.data + 1);
    }
}

Admin__EndUser *scim_entry_find(struct scim_request *r, const char *id, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf address = {0};
    Admin__EndUser *user = NULL;
    int rc = read_object_unique(r->view, READ_OBJECT_USER, READ_OBJECT_UUID, span_text(id),
                                &address);

    if (rc == 1)
        rc = directory_user_by_address(r->view, strbuf_span(&address), arena, &user);
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    return rc == 1 && scim_entry_is_owned(r, user) ? user : NULL;
}

bool scim_entry_has_role(const struct scim_request *r, const Admin__EndUser *user)
{
    READ_OWNED Store__UserRow *account = NULL;
    return read_user(r->view, span_text(user->address), &account) != 1 || account->role[0];
}

/* ---- Fields ----------------------------------------------------------------------------- */

/* A text that is too long is shortened, as in an LDAP sync. */
static void entry_set(struct scim_request *r, Admin__EndUser *user, const char *field,
                      const char *text)
{
    const size_t max = object_kind_field(&kinds_directory_user, span_text(field))->max;
    *(char **)object_value_at(user, field) =
        arena_text(&r->arena, utf8_cut(span_text(text), max));
}

/* The value of the first item of a type, or else with is_main of the primary or first one. */
static const char *entry_pick(const json_t *items, const char *type, bool is_main)
{
    const json_t *best = NULL;
    int best_rank = is_main ? -1 : 0;

    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        const int rank = (strcasecmp(scim_value_text(item, "type"), type) == 0) +
                         2 * (is_main && json_is_true(json_object_get(item, "primary")));
        if (rank > best_rank) {
            best = item;
            best_rank = rank;
        }
    }
    return scim_value_text(best, "value");
}

void scim_entry_fill_names(struct scim_request *r, const json_t *resource, Admin__EndUser *user)
{
    struct arena *arena = &r->arena;
    const char *name = scim_value_text(resource, "userName"), *at = strrchr(name, '@');
    const char *mail = entry_pick(json_object_get(resource, "emails"), "work", true);
    const char *own = at ? object_rules_fold(span_text(at + 1), arena) : NULL;
    const char *domain = r->source->domain[0] ? r->source->domain : own;
    struct object_error ignored;

    if (!object_rules_check_text(
            object_kind_field(&kinds_directory_user, SPAN("directory_uri")), mail, arena,
            &ignored))
        mail = "";
    entry_set(r, user, "mail", mail);
    entry_set(r, user, "directory_uri", mail);
    entry_set(r, user, "user_principal_name", at ? name : "");
    user->name = arena_text(arena, directory_user_local_part(span_text(name)));
    const char *address = directory_address_derive(
        r->view, user, directory_address_uses_uri(r->view), domain, arena);
    entry_set(r, user, "address", address ? address : name);
    /* Users of different domains may have the same local part. */
    if (at && !span_is(span_text(domain), directory_domain_default(r->view, arena)))
        entry_set(r, user, "name", name);
}

void scim_entry_fill_profile(struct scim_request *r, const json_t *resource,
                             Admin__EndUser *user)
{
    const json_t *name = json_object_get(resource, "name");
    const json_t *job = json_object_get(resource, SCIM_SCHEMA_ENTERPRISE);
    const json_t *numbers = json_object_get(resource, "phoneNumbers");
    const char *display = scim_value_text(resource, "displayName");
    const Admin__EndUser *manager = scim_entry_find(
        r, scim_value_text(json_object_get(job, "manager"), "value"), &r->arena);
    const char *const fields[][2] = {
        {"first_name", scim_value_text(name, "givenName")},
        {"middle_name", scim_value_text(name, "middleName")},
        {"last_name", scim_value_text(name, "familyName")},
        {"display_name", display[0] ? display : scim_value_text(name, "formatted")},
        {"title", scim_value_text(resource, "title")},
        {"department", scim_value_text(job, "department")},
        {"manager", manager ? manager->name : ""},
        {"telephone_number", entry_pick(numbers, "work", false)},
        {"mobile_number", entry_pick(numbers, "mobile", false)},
        {"home_number", entry_pick(numbers, "home", false)},
        {"pager_number", entry_pick(numbers, "pager", false)},
    };

    for (size_t i = 0; i < COUNT_OF(fields); i++)
        entry_set(r, user, fields[i][0], fields[i][1]);
}

void scim_entry_yield_mail(struct scim_request *r, const Admin__EndUser *former,
                           Admin__EndUser *user)
{
    struct object_error error;

    if (!user->mail[0] || (former && strcasecmp(former->mail, user->mail) == 0) ||
        directory_name_is_free(r->view, span_text(user->mail), former ? former->address : NULL,
                               &error))
        return;
    scim_request_remark(r, "the mail address is left out: %s", error.text);
    object_value_clear(user, "mail");
    object_value_clear(user, "directory_uri");
}

/* ---- Names that an account has ---------------------------------------------------------- */

enum { ENTRY_OWN_NAMES = 3, ENTRY_NAMES = 4 };

/* The user cannot do without the first ENTRY_OWN_NAMES. */
static const char *entry_name(const Admin__EndUser *user, size_t n)
{
    const char *const names[ENTRY_NAMES] = {user->address, user->name,
                                            user->user_principal_name, user->mail};
    return names[n];
}

/* An account other than `former` that has the name, or NULL. */
static Admin__EndUser *entry_holder(struct scim_request *r, const char *name,
                                    const Admin__EndUser *former)
{
    struct directory_user_holders holders = {0};
    Admin__EndUser *user = NULL;
    int rc =
        name[0] ? directory_user_holders(r->view, span_text(name), &r->arena, &holders) : 0;

    for (size_t i = 0; rc == 0 && i < holders.count; i++)
        if (!former || strcmp(holders.at[i].address, former->address) != 0)
            rc = directory_user_by_address(r->view, span_text(holders.at[i].address), &r->arena,
                                           &user);
    if (rc < 0)
        (void)scim_request_fail_store(r, rc);
    return rc == 1 ? user : NULL;
}

static bool entry_may_be_set_aside(struct scim_request *r, const Admin__EndUser *user)
{
    return scim_entry_has_left(r, user) && user->disabled && !scim_entry_has_role(r, user);
}

static bool entry_is_given(const struct scim_request *r, const char *name)
{
    for (size_t i = 0; i < r->source->n_take_over; i++)
        if (strcasecmp(r->source->take_over[i], name) == 0)
            return true;
    return false;
}

bool scim_entry_use_up_names(struct scim_request *r, const Admin__EndUser *user)
{
    Admin__ScimSource *source = NULL;
    size_t count = 0;

    if (!entry_is_given(r, user->name) && !entry_is_given(r, user->address))
        return true;
    /* Another request may have changed the list since r->source was read. */
    const int rc =
        OBJECT_READ(r->view, kinds_scim_source, span_text(r->source->name), &r->arena, &source);
    if (rc != 1)
        return rc == 0 || scim_request_fail_store(r, rc);
    for (size_t i = 0; i < source->n_take_over; i++) {
        char *name = source->take_over[i];
        if (strcmp(name, "*") == 0 ||
            (strcasecmp(name, user->name) != 0 && strcasecmp(name, user->address) != 0))
            source->take_over[count++] = name;
    }
    if (count < source->n_take_over) {
        source->n_take_over = count;
        (void)object_batch_put(&r->batch, &kinds_scim_source, source, OBJECT_BATCH_REPLACE);
    }
    return true;
}

/* Whether an LDAP directory or a SCIM source that still exists provisions the user. */
static bool entry_is_provisioned(struct scim_request *r, const Admin__EndUser *user)
{
    const Admin__LdapDirectory *directory = NULL;
    const Admin__ScimSource *source = NULL;

    return (user->ldap_directory[0] &&
            OBJECT_READ(r->view, kinds_ldap_directory, span_text(user->ldap_directory),
                        &r->arena, &directory) != 0) ||
           (user->n_scim_keys > 0 &&
            OBJECT_FIND(r->view, kinds_scim_source, "uuid", span_text(user->scim_keys[0]),
                        &r->arena, &source) != 0);
}

static bool entry_may_take_over(struct scim_request *r, const Admin__EndUser *user,
                                const Admin__EndUser *wanted)
{
    CLEANUP(strbuf_done) struct strbuf doubts = {0};
    const struct directory_sync_person person = {wanted->first_name, wanted->last_name,
                                                 wanted->display_name, wanted->mail};

    if (entry_is_provisioned(r, user))
        return false;
    if (entry_is_given(r, user->name) || entry_is_given(r, user->address))
        return true;
    /* The account of a leaver goes to no namesake unasked. */
    if (!entry_is_given(r, "*") || (user->n_scim_keys > 0 && !user->scim_resource[0]) ||
        !directory_sync_find_doubts(r->view, user, person, &doubts))
        return false;
    if (doubts.size > 0)
        scim_request_remark(r, "%s has%s", user->address, doubts.data + 1);
    return doubts.size == 0;
}

static bool entry_fail_taken(struct scim_request *r, const Admin__EndUser *holder,
                             const char *name)
{
    if (scim_entry_is_owned(r, holder) || r->method != SCIM_REQUEST_POST)
        return scim_error_set(&r->error, 409, "uniqueness", "another user has the name %.256s",
                              name);
    return scim_error_set(&r->error, 409, "uniqueness",
                          "an account that was not given to this source has the name %.256s; "
                          "see presencectl scim update %s --take-over",
                          name, r->source->name);
}

/* Refuses a user of this source whose account is in its grace period. */
static void entry_check_removed(struct scim_request *r, const char *address)
{
    READ_EACH (read_removal_named, it, r->view, READ_REMOVAL_USER, address, NULL) {
        Store__RemovalRow *row = NULL;
        const Admin__EndUser *user =
            read_removal(r->view, it.id, &r->arena, &row) == 1 && row->entry
                ? OBJECT_DECODE(kinds_directory_user, row->entry, &r->arena)
                : NULL;
        if (user && scim_entry_is_owned(r, user))
            (void)scim_error_set(&r->error, 409, "uniqueness", DIRECTORY_SYNC_REMOVED_FORMAT,
                                 address);
    }
}

Admin__EndUser *scim_entry_match(struct scim_request *r, const Admin__EndUser *wanted)
{
    for (size_t n = 0; n < ENTRY_OWN_NAMES; n++) {
        Admin__EndUser *holder = entry_holder(r, entry_name(wanted, n), NULL);
        if (holder && entry_may_take_over(r, holder, wanted))
            return holder;
    }
    entry_check_removed(r, wanted->address);
    return NULL;
}

bool scim_entry_may_have_address(struct scim_request *r, const Admin__EndUser *former,
                                 const Admin__EndUser *user)
{
    Admin__EndUser *holder = NULL;
    struct span address = SPAN_NONE;

    if (former && strcmp(former->address, user->address) == 0)
        return true;
    int rc = read_address_forward(r->view, span_text(user->address), monoclock_wall_us(),
                                  &r->arena, &address);
    if (rc == 0)
        return true;
    if (rc == 1)
        rc = directory_user_by_address(r->view, address, &r->arena, &holder);
    if (rc < 0)
        return scim_request_fail_store(r, rc);
    return (rc == 1 && (scim_entry_is_owned(r, holder) || scim_entry_has_left(r, holder))) ||
           scim_error_set(&r->error, 409, "uniqueness",
                          "%.256s still forwards to a renamed user", user->address);
}

static bool entry_is_wanted(const char *name, void *arg)
{
    CLEANUP(arena_done) struct arena arena = {0};

    for (size_t n = 0; n < ENTRY_NAMES; n++)
        if (span_is(span_text(name),
                    directory_user_fold_address(span_text(entry_name(arg, n)), &arena)))
            return true;
    return false;
}

Admin__EndUser *scim_entry_set_aside(struct scim_request *r, const Admin__EndUser *former,
                                     const Admin__EndUser *wanted, Admin__EndUser **ret_leaver)
{
    Admin__EndUser *leaver = NULL;

    for (size_t n = 0; n < ENTRY_NAMES; n++) {
        const char *name = entry_name(wanted, n);
        Admin__EndUser *holder = former && strcmp(name, entry_name(former, n)) == 0
                                     ? NULL
                                     : entry_holder(r, name, former);
        if (holder && entry_may_be_set_aside(r, holder))
            leaver = holder;
        else if (holder && n < ENTRY_OWN_NAMES && !entry_fail_taken(r, holder, name))
            return NULL;
    }
    if (!leaver)
        return NULL;
    Admin__EndUser *user = object_value_clone(leaver, &r->arena);
    directory_sync_set_aside(user, directory_sync_spare_address(leaver, "left", &r->arena),
                             entry_is_wanted, UNCONST(wanted), &r->arena);
    *ret_leaver = leaver;
    return user;
}
