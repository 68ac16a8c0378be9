/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_record.h"

#include <string.h>

#include "base/util/macros.h"
#include "base/util/mem.h"
#include "cluster/services/directory/directory_user.h"
#include "proto/auth/address.h"
#include "proto/rpc/object/object_rules.h"

enum { RECORD_NAME_MAX = 64 }; /* bytes that decide the order */

static size_t record_padded(size_t size)
{
    return (size + alignof(struct term) - 1) / alignof(struct term) * alignof(struct term);
}

const struct term *directory_record_next_term(const struct directory_record *record,
                                              const struct term *term)
{
    const size_t at = term
                          ? term->offset + record_padded(sizeof(*term) + strlen(term->text) + 1)
                          : record->terms_at;
    return at < record->size ? (const void *)((const char *)record + at) : NULL;
}

static struct directory_index_facts record_facts(const struct directory_index_user *user,
                                                 struct span address, struct arena *arena)
{
    const Admin__EndUser *entry = user->entry;

    return (struct directory_index_facts){
        .domain = arena_text(arena, address_domain_of(address)),
        .ldap_directory = entry->ldap_directory,
        .service_profile = entry->service_profile,
        .flags = user->flags | (entry->sip_digests[0] ? 0U : DIRECTORY_INDEX_NO_SIP_PASSWORD) |
                 (entry->home_cluster ? 0U : DIRECTORY_INDEX_NOT_HOME) |
                 (entry->im_enabled ? 0U : DIRECTORY_INDEX_IM_OFF) |
                 (entry->publish_phone_presence ? 0U : DIRECTORY_INDEX_NOT_PUBLISHED),
        .login = user->login};
}

struct directory_record *directory_record_new(const struct directory_index_user *user,
                                              struct span address, struct hashmap *classes,
                                              struct arena *arena)
{
    const struct directory_index_facts facts = record_facts(user, address, arena);
    struct directory_terms terms;
    const char *name = object_rules_fold(
        span_text(directory_user_full_name(user->entry, user->person, arena)), arena);
    const size_t name_size = strnlen(name, RECORD_NAME_MAX);
    size_t at = record_padded(offsetof(struct directory_record, address) + address.size +
                              name_size + 2);
    size_t size = at;

    directory_terms_of_local(user->entry, user->person, arena, &terms);
    for (size_t i = 0; i < terms.count; i++)
        size += record_padded(sizeof(struct term) + terms.at[i].text.size + 1);
    struct directory_record *record = mem_zeroed(1, size);
    record->size = (uint32_t)size;
    record->terms_at = (uint32_t)at;
    record->class = directory_class_for(classes, &facts);
    memcpy(record->address, address.ptr, address.size);
    memcpy(record->address + address.size + 1, name, name_size);
    for (size_t i = 0; i < terms.count; i++) {
        struct term *term = (void *)((char *)record + at);
        term->offset = (uint32_t)at;
        term->fields = terms.at[i].fields;
        memcpy(term->text, terms.at[i].text.ptr, terms.at[i].text.size);
        at += record_padded(sizeof(*term) + terms.at[i].text.size + 1);
    }
    return record;
}

struct directory_record *directory_record_of(const struct term *term)
{
    return UNCONST((const void *)((const char *)term - term->offset));
}

void directory_record_forget_last_seen(struct directory_record *record)
{
    if (!record)
        return;
    record->has_last_seen = false;
    record->last_seen_us = 0;
}

static bool record_probe_finds(const struct directory_terms_probe *probe,
                               const struct term *term)
{
    if (!(term->fields & probe->fields))
        return false;
    if (probe->is_within) /* the text may be in the part that is cut off */
        return strstr(term->text, probe->text) ||
               strlen(term->text) == DIRECTORY_TERMS_TEXT_MAX;
    return strncmp(term->text, probe->text, strlen(probe->text) + probe->is_exact) == 0;
}

const struct term *directory_record_meets(const struct directory_record *record,
                                          const struct directory_terms_condition *condition)
{
    const struct term *lowest = NULL;
    for (size_t i = 0; i < condition->count && !lowest; i++) {
        for (const struct term *term = NULL;
             (term = directory_record_next_term(record, term));) {
            if (!record_probe_finds(&condition->probes[i], term))
                continue;
            if (condition->probes[i].is_exact) /* a record has each text once */
                return term;
            if (!lowest || strcmp(term->text, lowest->text) < 0)
                lowest = term;
        }
    }
    return lowest;
}

const char *directory_record_name(const struct directory_record *record)
{
    return record->address + strlen(record->address) + 1;
}
