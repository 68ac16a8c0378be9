/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_class.h"

#include <stdlib.h>
#include <string.h>

#include "base/util/cleanup.h"
#include "base/util/mem.h"
#include "base/util/strbuf.h"

struct directory_class *directory_class_for(struct hashmap *classes,
                                            const struct directory_index_facts *facts)
{
    static_assert(alignof(struct directory_login_facts) == 1, "the key must have no padding");
    CLEANUP(strbuf_done) struct strbuf key = {0};

    strbuf_printf(&key, "%s%c%s%c%s%c%x ", facts->domain, '\0', facts->ldap_directory, '\0',
                  facts->service_profile, '\0', facts->flags);
    strbuf_add(&key, span_of(&facts->login, sizeof(facts->login)));
    struct directory_class *c = hashmap_find(classes, strbuf_span(&key));
    if (c)
        return c;
    c = mem_zeroed(1, sizeof(*c) + key.size);
    c->key_size = key.size;
    memcpy(c->key, key.data, key.size);
    c->facts = *facts;
    c->facts.domain = c->key;
    c->facts.ldap_directory = c->facts.domain + strlen(facts->domain) + 1;
    c->facts.service_profile = c->facts.ldap_directory + strlen(facts->ldap_directory) + 1;
    (void)hashmap_set(classes, strbuf_span(&key), c);
    return c;
}

size_t directory_class_count_until(const struct directory_class *c, struct span address)
{
    size_t low = 0;

    for (size_t high = c->count; low < high;) {
        const size_t middle = low + ((high - low) / 2);
        if (span_compare(span_text(c->members[middle]), address) <= 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

void directory_class_add(struct directory_class *c, const char *address)
{
    const size_t at = directory_class_count_until(c, span_text(address));

    if (c->count == c->capacity) {
        c->capacity += (c->capacity / 2) + 1;
        c->members = mem_resized(c->members, c->capacity, sizeof(*c->members));
    }
    memmove(c->members + at + 1, c->members + at, (c->count++ - at) * sizeof(*c->members));
    c->members[at] = address;
}

static void class_free(struct directory_class *c)
{
    free(c->members);
    free(c);
}

void directory_class_remove(struct hashmap *classes, struct directory_class *c,
                            const char *address)
{
    size_t at = directory_class_count_until(c, span_text(address)) - 1;

    while (c->members[at] != address)
        at--;
    memmove(c->members + at, c->members + at + 1, (--c->count - at) * sizeof(*c->members));
    if (c->count == 0)
        class_free(hashmap_remove(classes, span_of(c->key, c->key_size)));
}

void directory_class_clear(struct hashmap *classes)
{
    void *c = NULL;

    for (size_t at = 0; hashmap_next(classes, &at, NULL, &c);)
        class_free(c);
    hashmap_done(classes);
}
