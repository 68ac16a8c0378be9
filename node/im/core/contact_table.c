/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/core/contact_table.h"

#include <assert.h>
#include <string.h>

#include "base/util/mem.h"

enum { CONTACT_TABLE_STEP = 8 };

struct contact_table_entry {
    uint32_t name_at;
    uint16_t name_size;
    struct user_contact state;
};

void contact_table_done(struct contact_table *t)
{
    free(t->entries);
    strbuf_done(&t->names);
    *t = (struct contact_table){0};
}

static struct span table_name(const struct contact_table *t, size_t position)
{
    return span_of(t->names.data + t->entries[position].name_at,
                   t->entries[position].name_size);
}

/* Whether the contact is in the table. *ret_position: where it is or belongs. */
static bool table_search(const struct contact_table *t, struct span contact,
                         size_t *ret_position)
{
    size_t low = 0, high = t->count;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (span_compare(table_name(t, middle), contact) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    *ret_position = low;
    return low < t->count && span_equal(table_name(t, low), contact);
}

struct user_contact contact_table_find(const struct contact_table *t, struct span contact)
{
    size_t position = 0;
    return table_search(t, contact, &position) ? t->entries[position].state
                                               : (struct user_contact){0};
}

/* Returns the offset of the name, which gets a terminating NUL. */
static uint32_t table_add_name(struct strbuf *names, struct span name)
{
    const uint32_t at = (uint32_t)names->size;
    strbuf_add(names, name);
    strbuf_add_byte(names, '\0');
    return at;
}

static void table_insert(struct contact_table *t, size_t position, struct span contact)
{
    assert(contact.size <= UINT16_MAX);
    if (t->count == t->capacity) {
        t->capacity += CONTACT_TABLE_STEP + t->capacity / 4;
        t->entries = mem_resized(t->entries, t->capacity, sizeof(*t->entries));
    }
    struct contact_table_entry *entry = &t->entries[position];
    memmove(entry + 1, entry, (t->count++ - position) * sizeof(*entry));
    *entry = (struct contact_table_entry){.name_at = table_add_name(&t->names, contact),
                                          .name_size = (uint16_t)contact.size};
}

static void table_remove(struct contact_table *t, size_t position)
{
    struct contact_table_entry *entry = &t->entries[position];
    struct strbuf names = {0};
    t->unused_size += entry->name_size + 1U;
    memmove(entry, entry + 1, (--t->count - position) * sizeof(*entry));
    if (t->unused_size <= t->names.size / 2)
        return;
    for (size_t i = 0; i < t->count; i++)
        t->entries[i].name_at = table_add_name(&names, table_name(t, i));
    strbuf_done(&t->names);
    t->names = names;
    t->unused_size = 0;
}

void contact_table_set(struct contact_table *t, struct span contact, struct user_contact state)
{
    size_t position = 0;
    const bool exists = table_search(t, contact, &position);
    if (!state.is_to && !state.is_from && !state.is_asked) {
        if (exists)
            table_remove(t, position);
        return;
    }
    if (!exists)
        table_insert(t, position, contact);
    t->entries[position].state = state;
}

struct user_contact contact_table_at(const struct contact_table *t, size_t position,
                                     struct span *ret_contact)
{
    assert(position < t->count);
    *ret_contact = table_name(t, position);
    return t->entries[position].state;
}
