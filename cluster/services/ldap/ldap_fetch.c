/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/ldap/ldap_fetch.h"

#include <ctype.h>
#include <stdio.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/mem.h"
#include "base/util/utf8.h"
#include "cluster/services/ldap/ldap_dn.h"

enum { LDAP_FETCH_RESPONSE_MS = 30000, LDAP_FETCH_BLOCK_SIZE = 63 * 1024 };

#define LDAP_FETCH_RANGE "member;range="

static int ldap_fetch_check_limits(const struct ldap_fetch *f, struct ldap_conn *c)
{
    if (f->user_count <= LDAP_FETCH_USERS_MAX && f->group_count <= LDAP_FETCH_GROUPS_MAX &&
        arena_size(&f->arena) <= LDAP_FETCH_SIZE_MAX)
        return 0;
    strbuf_clear(&c->error);
    strbuf_printf(&c->error, "%s: more than %d users, %d groups or %d MiB; narrow the filters",
                  c->server, LDAP_FETCH_USERS_MAX, LDAP_FETCH_GROUPS_MAX,
                  LDAP_FETCH_SIZE_MAX >> 20);
    return ERR_FULL;
}

/* Packs the many short values into large blocks, which takes a third less memory than the
 * arena's own small, fully aligned allocations. */
static void *ldap_fetch_allocate(struct ldap_fetch *f, size_t size, size_t alignment)
{
    if (size > LDAP_FETCH_BLOCK_SIZE / 16)
        return arena_zeroed(&f->arena, size);
    if (f->block_left < size) {
        f->block = arena_zeroed(&f->arena, LDAP_FETCH_BLOCK_SIZE);
        f->block_left = LDAP_FETCH_BLOCK_SIZE;
    }
    f->block_left = (f->block_left - size) / alignment * alignment;
    return f->block + f->block_left;
}

static char *ldap_fetch_copy(struct ldap_fetch *f, struct span text)
{
    char *copy = ldap_fetch_allocate(f, text.size + 1, 1);
    if (text.size > 0)
        memcpy(copy, text.ptr, text.size);
    return copy;
}

/* A trimmed copy with control characters replaced by spaces; NULL if it is not UTF-8. */
static const char *ldap_fetch_text(struct ldap_fetch *f, struct span value)
{
    if (!utf8_is_valid(value))
        return NULL;
    while (value.size > 0 && (uint8_t)value.ptr[0] <= ' ')
        value = span_from(value, 1);
    while (value.size > 0 && (uint8_t)value.ptr[value.size - 1] <= ' ')
        value.size--;
    if (value.size == 0)
        return "";
    char *text = ldap_fetch_copy(f, value);
    char *end = text;
    for (uint32_t c = 0; value.size > 0;) {
        const size_t size = utf8_char_size(value, &c);
        const bool is_control =
            c < ' ' || (c >= 0x7f && c < 0xa0) || c == 0xfffe || c == 0xffff;
        end = is_control ? mempcpy(end, " ", 1) : mempcpy(end, value.ptr, size);
        value = span_from(value, size);
    }
    *end = '\0';
    return text;
}

static const char *ldap_fetch_value(struct ldap_fetch *f, struct ldap_conn *c,
                                    LDAPMessage *entry, const char *attribute)
{
    strbuf_clear(&f->scratch);
    if (attribute)
        (void)ldap_conn_value(c, entry, attribute, &f->scratch);
    return ldap_fetch_text(f, strbuf_span(&f->scratch));
}

/* The same, but of several values it takes the one in the entry's DN, because their order has
 * no meaning (RFC 4511, 4.1.7). */
static const char *ldap_fetch_naming_value(struct ldap_fetch *f, struct ldap_conn *c,
                                           LDAPMessage *entry, const char *attribute,
                                           const char *dn)
{
    struct berval **values = ldap_get_values_len(c->ld, entry, attribute);
    const bool has_several = values && values[0] && values[1];
    ldap_value_free_len(values);
    strbuf_clear(&f->scratch);
    return has_several && ldap_dn_own_value(dn, attribute, &f->scratch)
               ? ldap_fetch_text(f, strbuf_span(&f->scratch))
               : ldap_fetch_value(f, c, entry, attribute);
}

static const char *ldap_fetch_dn(struct ldap_fetch *f, struct ldap_conn *c, LDAPMessage *entry)
{
    char *dn = ldap_get_dn(c->ld, entry);
    const char *copy =
        dn && utf8_is_valid(span_text(dn)) ? ldap_fetch_copy(f, span_text(dn)) : "(invalid DN)";
    ldap_memfree(dn);
    return copy;
}

/* The lookup key of a DN, or of a user ID as posixGroup lists it. Valid until the next call. */
static struct span ldap_fetch_key(struct ldap_fetch *f, const char *name)
{
    char *normal = NULL;
    strbuf_clear(&f->scratch);
    if (!strchr(name, '=') ||
        ldap_dn_normalize(name, LDAP_DN_FORMAT_LDAP, &normal, LDAP_DN_FORMAT_LDAPV3) != 0)
        strbuf_add_byte(&f->scratch, '\0');
    for (const char *c = normal ? normal : name; *c; c++)
        strbuf_add_byte(&f->scratch, (char)tolower((uint8_t)*c));
    ldap_memfree(normal);
    return strbuf_span(&f->scratch);
}

static void ldap_fetch_link_add(struct ldap_fetch *f, struct ldap_fetch_link **list, void *item)
{
    struct ldap_fetch_link *link = ldap_fetch_allocate(f, sizeof(*link), alignof(void *));
    *link = (struct ldap_fetch_link){*list, item};
    *list = link;
}

/* Makes room for one more pointer in an array whose capacity is a power of two. */
static void *ldap_fetch_grow(void *array, size_t count)
{
    return (count & (count - 1)) == 0
               ? mem_resized(array, count ? 2 * count : 1, sizeof(void *))
               : array;
}

static void ldap_fetch_mark_incomplete(struct ldap_fetch *f, const char *why,
                                       const char *detail)
{
    if (!f->is_incomplete)
        strbuf_printf(&f->message, "%s%s", why, detail);
    f->is_incomplete = true;
}

/* Runs a paged subtree search. After a server limit or a referral, the partial result is
 * usable. */
static int ldap_fetch_search(struct ldap_fetch *f, struct ldap_conn *c,
                             struct ldap_conn_search *search)
{
    search->scope = LDAP_SCOPE_SUBTREE;
    search->page_size = f->source->directory->page_size;
    search->arg = f;
    const int rc = ldap_conn_search(c, search);
    if (rc == ERR_NOT_FOUND)
        strbuf_printf(&c->error, "; the manager account cannot see %s", search->base);
    if (rc == ERR_TOO_BIG)
        ldap_fetch_mark_incomplete(f, c->error.data, "; raise the manager account's limit");
    /* A domain controller refers to each domain below the base, and returns all of its own. */
    if (search->referral[0] && !f->schema.is_active_directory &&
        !f->source->directory->ignore_referrals)
        ldap_fetch_mark_incomplete(
            f, "a referral was not followed (see --ignore-referrals): ", search->referral);
    return rc == ERR_TOO_BIG ? 0 : rc;
}

/* ---- Users ---------------------------------------------------------------------------- */

static const char *ldap_fetch_id(struct ldap_fetch *f, struct ldap_conn *c, LDAPMessage *entry)
{
    strbuf_clear(&f->scratch);
    if (ldap_schema_entry_id(&f->schema, c, entry, &f->scratch))
        return ldap_fetch_copy(f, strbuf_span(&f->scratch));
    ldap_fetch_mark_incomplete(f, "an entry has no readable ", f->schema.id_attribute);
    return NULL;
}

static int ldap_fetch_add_user(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct ldap_fetch *f = arg;
    struct ldap_fetch_user *user = ldap_fetch_allocate(f, sizeof(*user), alignof(void *));
    user->dn = ldap_fetch_dn(f, c, entry);
    user->id = ldap_fetch_id(f, c, entry);
    if (user->id && ldap_schema_is_expired(&f->schema, c, entry)) {
        (void)hashmap_set(&f->expired_ids, span_text(user->id), user);
        return ldap_fetch_check_limits(f, c);
    }
    if (user->id && hashmap_find(&f->users_by_id, span_text(user->id)))
        return ldap_fetch_check_limits(f, c); /* paging can return a changed entry twice */
    if (user->id)
        (void)hashmap_set(&f->users_by_id, span_text(user->id), user);

    for (size_t i = 0; i < LDAP_SCHEMA_FIELD_COUNT; i++) {
        const char *attribute = f->schema.attributes[i];
        const char *value = i == LDAP_SCHEMA_USER_ID
                                ? ldap_fetch_naming_value(f, c, entry, attribute, user->dn)
                                : ldap_fetch_value(f, c, entry, attribute);
        user->bad_values |= value ? 0 : 1U << i;
        user->values[i] = value ? value : "";
    }
    if (strncasecmp(user->values[LDAP_SCHEMA_DIRECTORY_URI], "sip:", 4) == 0)
        user->values[LDAP_SCHEMA_DIRECTORY_URI] += 4; /* msRTCSIP-PrimaryUserAddress */
    user->password_ms = ldap_schema_password_time(&f->schema, c, entry);
    const struct ldap_image photo = ldap_image_read(&f->schema, c, entry, NULL);
    if (photo.type || photo.bad_attribute)
        user->photo = memcpy(ldap_fetch_allocate(f, sizeof(photo), alignof(void *)), &photo,
                             sizeof(photo));
    (void)hashmap_set(&f->users_by_name, ldap_fetch_key(f, user->dn), user);
    if (f->source->directory->sync_groups && !strchr(user->values[LDAP_SCHEMA_USER_ID], '='))
        (void)hashmap_set(&f->users_by_name,
                          ldap_fetch_key(f, user->values[LDAP_SCHEMA_USER_ID]), user);
    f->users = ldap_fetch_grow(f->users, f->user_count);
    f->users[f->user_count++] = user;
    atomic_cell_set(&f->read_count, f->user_count);
    return ldap_fetch_check_limits(f, c);
}

static int ldap_fetch_users(struct ldap_fetch *f, struct ldap_conn *c)
{
    const char *attributes[LDAP_SCHEMA_FIELD_COUNT + 6] = {
        f->schema.id_attribute, f->schema.password_attribute, f->schema.expiry_attribute};
    size_t count = attributes[2] ? 3 : 2;
    for (const char *const *photo = f->schema.photo_attributes; *photo; photo++)
        attributes[count++] = *photo;
    for (size_t i = 0; i < LDAP_SCHEMA_FIELD_COUNT; i++)
        if (f->schema.attributes[i])
            attributes[count++] = f->schema.attributes[i];
    struct ldap_conn_search search = {.base = f->source->search_base,
                                      .filter = f->schema.user_filter,
                                      .attributes = attributes,
                                      .entry = ldap_fetch_add_user};
    const int rc = ldap_fetch_search(f, c, &search);
    for (size_t i = 0; rc == 0 && i < f->user_count; i++) {
        const char **manager = &f->users[i]->values[LDAP_SCHEMA_MANAGER];
        if (!strchr(*manager, '='))
            continue;
        const struct ldap_fetch_user *other =
            hashmap_find(&f->users_by_name, ldap_fetch_key(f, *manager));
        f->users[i]->manager_dn = other ? NULL : *manager;
        *manager = other ? other->values[LDAP_SCHEMA_USER_ID] : "";
    }
    return rc;
}

/* ---- Groups --------------------------------------------------------------------------- */

/* Adds the values of all member attributes. Active Directory returns a large attribute in parts
 * named "member;range=FIRST-LAST", where LAST is "*" in the last part. */
static void ldap_fetch_add_members(struct ldap_fetch *f, struct ldap_conn *c,
                                   LDAPMessage *entry, struct ldap_fetch_group *group)
{
    const size_t requested = group->next_range;
    BerElement *position = NULL;
    group->next_range = 0;
    for (char *name = ldap_first_attribute(c->ld, entry, &position); name;
         name = ldap_next_attribute(c->ld, entry, position)) {
        struct berval **values =
            strcasestr(name, "member") ? ldap_get_values_len(c->ld, entry, name) : NULL;
        size_t count = 0;
        for (; values && values[count]; count++)
            ldap_fetch_link_add(
                f, &group->members,
                ldap_fetch_copy(f, span_of(values[count]->bv_val, values[count]->bv_len)));
        if (count > 0 && strncasecmp(name, LDAP_FETCH_RANGE, strlen(LDAP_FETCH_RANGE)) == 0 &&
            !strchr(name, '*'))
            group->next_range = requested + count;
        ldap_value_free_len(values);
        ldap_memfree(name);
    }
    ber_free(position, 0);
}

static int ldap_fetch_add_group(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct ldap_fetch *f = arg;
    struct ldap_fetch_group *group = ldap_fetch_allocate(f, sizeof(*group), alignof(void *));
    const char *name = ldap_fetch_value(f, c, entry, "cn");
    group->name = name ? name : "";
    group->dn = ldap_fetch_dn(f, c, entry);
    group->id = ldap_fetch_id(f, c, entry);
    if (group->id && hashmap_find(&f->groups_by_id, span_text(group->id)))
        return ldap_fetch_check_limits(f, c);
    if (group->id)
        (void)hashmap_set(&f->groups_by_id, span_text(group->id), group);
    ldap_fetch_add_members(f, c, entry, group);
    (void)hashmap_set(&f->groups_by_dn, ldap_fetch_key(f, group->dn), group);
    f->groups = ldap_fetch_grow(f->groups, f->group_count);
    f->groups[f->group_count++] = group;
    return ldap_fetch_check_limits(f, c);
}

struct ldap_fetch_range {
    struct ldap_fetch *fetch;
    struct ldap_fetch_group *group;
    bool is_answered;
    char attribute[64];
};

static void ldap_fetch_name_range(struct ldap_fetch_range *range, size_t first)
{
    (void)snprintf(range->attribute, sizeof(range->attribute), LDAP_FETCH_RANGE "%zu-%zu",
                   first, first + range->fetch->source->directory->page_size - 1);
}

static int ldap_fetch_add_range(struct ldap_conn *c, LDAPMessage *entry, void *arg)
{
    struct ldap_fetch_range *range = arg;
    range->is_answered = true;
    ldap_fetch_add_members(range->fetch, c, entry, range->group);
    return ldap_fetch_check_limits(range->fetch, c);
}

static int ldap_fetch_remaining_members(struct ldap_fetch *f, struct ldap_conn *c,
                                        struct ldap_fetch_group *group)
{
    int rc = 0;
    while (rc == 0 && group->next_range) {
        struct ldap_fetch_range range = {.fetch = f, .group = group};
        ldap_fetch_name_range(&range, group->next_range);
        struct ldap_conn_search search = {.base = group->dn,
                                          .scope = LDAP_SCOPE_BASE,
                                          .filter = "(objectClass=*)",
                                          .attributes = (const char *[]){range.attribute, NULL},
                                          .entry = ldap_fetch_add_range,
                                          .arg = &range};
        rc = ldap_conn_search(c, &search);
        if (rc == 0 && !range.is_answered) {
            ldap_fetch_mark_incomplete(f, "members are missing from ", group->dn);
            break;
        }
    }
    return rc;
}

/* Collects the users of a group and its nested groups, breadth first; groups may form cycles.
 */
static void ldap_fetch_expand(struct ldap_fetch *f, struct ldap_fetch_group *group,
                              size_t visit, struct ldap_fetch_group **queue)
{
    size_t queued = 0;
    queue[queued++] = group;
    group->visit = visit;
    for (size_t i = 0; i < queued; i++) {
        for (const struct ldap_fetch_link *m = queue[i]->members; m; m = m->next) {
            const struct span key = ldap_fetch_key(f, m->item);
            struct ldap_fetch_user *user = hashmap_find(&f->users_by_name, key);
            struct ldap_fetch_group *nested = hashmap_find(&f->groups_by_dn, key);
            if (nested && nested->visit != visit) {
                nested->visit = visit;
                queue[queued++] = nested;
            }
            if (!user || user->visit == visit)
                continue;
            user->visit = visit;
            ldap_fetch_link_add(f, &user->groups, group);
            group->users = ldap_fetch_grow(group->users, group->user_count);
            group->users[group->user_count++] = user;
        }
    }
}

static int ldap_fetch_groups(struct ldap_fetch *f, struct ldap_conn *c)
{
    const char *base = f->source->directory->group_search_base;
    struct ldap_fetch_range first = {.fetch = f};
    ldap_fetch_name_range(&first, 0);
    const char *const ranged[] = {"cn", f->schema.id_attribute, first.attribute, NULL};
    const char *const plain[] = {
        "cn", f->schema.id_attribute, "member", "uniqueMember", "memberUid", NULL};
    struct ldap_conn_search search = {.base = base[0] ? base : f->source->search_base,
                                      .filter = f->schema.group_filter,
                                      .attributes =
                                          f->schema.is_active_directory ? ranged : plain,
                                      .entry = ldap_fetch_add_group};
    int rc = ldap_fetch_search(f, c, &search);
    for (size_t i = 0; rc == 0 && i < f->group_count; i++)
        rc = ldap_fetch_remaining_members(f, c, f->groups[i]);
    struct ldap_fetch_group **queue = arena_zeroed(&f->arena, f->group_count * sizeof(void *));
    for (size_t i = 0; rc == 0 && i < f->group_count; i++) {
        ldap_fetch_expand(f, f->groups[i], i + 1, queue);
        rc = atomic_cell_get(&f->cancel) ? ERR_CLOSED : ldap_fetch_check_limits(f, c);
    }
    return rc;
}

/* ---- Servers -------------------------------------------------------------------------- */

static void ldap_fetch_clear(struct ldap_fetch *f)
{
    for (size_t i = 0; i < f->group_count; i++)
        free(f->groups[i]->users);
    free(STEAL(f->users));
    free(STEAL(f->groups));
    f->user_count = f->group_count = f->block_left = 0;
    f->is_incomplete = false;
    strbuf_clear(&f->message);
    hashmap_done(&f->users_by_id);
    hashmap_done(&f->expired_ids);
    hashmap_done(&f->groups_by_id);
    hashmap_done(&f->users_by_name);
    hashmap_done(&f->groups_by_dn);
    arena_done(&f->arena);
}

/* Reads everything from one server. A connection that goes silent is replaced once. */
static int ldap_fetch_from(struct ldap_fetch *f, struct ldap_conn *c, size_t server)
{
    for (bool is_repeated = false;; is_repeated = true) {
        int rc = ldap_conn_open(c, &f->source->connection, server);
        if (rc < 0)
            return rc;
        rc = ldap_schema_resolve(c, f->source, &f->schema);
        if (rc == 0)
            rc = ldap_fetch_users(f, c);
        if (rc == 0 && f->source->directory->sync_groups)
            rc = ldap_fetch_groups(f, c);
        if (rc != ERR_TIMEOUT || is_repeated)
            return rc;
        ldap_fetch_clear(f);
    }
}

void ldap_fetch_run(struct ldap_fetch *f)
{
    const struct ldap_conn_config *config = &f->source->connection;
    CLEANUP(ldap_conn_done)
    struct ldap_conn c = {.cancel = &f->cancel, .timeout_ms = LDAP_FETCH_RESPONSE_MS};
    f->rc = ERR_INVALID;
    for (size_t i = 0; i < config->server_count && f->rc != ERR_CLOSED; i++) {
        f->server = config->servers[i];
        f->rc = ldap_fetch_from(f, &c, i);
        if (f->rc == 0) {
            hashmap_done(&f->users_by_name);
            return;
        }
        strbuf_printf(&f->skipped, "%s%s", i ? "; " : "", strbuf_span(&c.error).ptr);
        ldap_fetch_clear(f);
    }
    strbuf_add(&f->message, strbuf_span(&f->skipped));
}

void ldap_fetch_done(struct ldap_fetch *f)
{
    ldap_fetch_clear(f);
    strbuf_done(&f->message);
    strbuf_done(&f->skipped);
    strbuf_done(&f->scratch);
}
