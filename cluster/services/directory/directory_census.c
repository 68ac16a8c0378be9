/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/directory_census.h"

#include <stdlib.h>

#include "base/util/mem.h"
#include "proto/auth/address.h"
#include "proto/auth/scram_verifier.h"

struct directory_census_domain {
    struct directory_census_domain *next;
    int64_t synced;
    int64_t lacking[SCRAM_VERIFIER_KINDS + 1]; /* by kind */
    char name[];
};

static struct directory_census_domain *census_add_domain(struct directory_census *census,
                                                         struct span name)
{
    struct directory_census_domain *d = mem_zeroed(1, sizeof(*d) + name.size + 1);

    memcpy(d->name, name.ptr, name.size);
    d->next = census->domains;
    census->domains = d;
    return d;
}

void directory_census_count(struct directory_census *census, struct span address,
                            struct directory_login_facts facts, enum directory_census_step step)
{
    const unsigned lacking =
        facts.verifier_kinds ? SCRAM_VERIFIER_ALL & ~(unsigned)facts.verifier_kinds : 0U;
    const struct span name = address_domain_of(address);
    struct directory_census_domain *d = census->domains;

    if (facts.blocker || (!facts.is_synced && !lacking))
        return;
    while (d && !span_is(name, d->name))
        d = d->next;
    if (!d)
        d = census_add_domain(census, name);
    d->synced += facts.is_synced ? step : 0;
    for (unsigned kind = 1; kind <= SCRAM_VERIFIER_KINDS; kind++)
        d->lacking[kind] += lacking & SCRAM_VERIFIER_BIT(kind) ? step : 0;
}

struct directory_census_result directory_census_of(const struct directory_census *census,
                                                   struct span domain)
{
    struct directory_census_result result = {.kinds = SCRAM_VERIFIER_ALL};

    for (const struct directory_census_domain *d = census->domains; d; d = d->next) {
        if (domain.size > 0 && !span_is(domain, d->name))
            continue;
        result.has_synced |= d->synced > 0;
        for (unsigned kind = 1; kind <= SCRAM_VERIFIER_KINDS; kind++)
            if (d->lacking[kind] > 0)
                result.kinds &= ~SCRAM_VERIFIER_BIT(kind);
    }
    return result;
}

void directory_census_copy(struct directory_census *to, const struct directory_census *from)
{
    directory_census_done(to);
    for (const struct directory_census_domain *d = from->domains; d; d = d->next) {
        struct directory_census_domain *copy = census_add_domain(to, span_text(d->name));
        copy->synced = d->synced;
        memcpy(copy->lacking, d->lacking, sizeof(d->lacking));
    }
}

void directory_census_done(struct directory_census *census)
{
    while (census->domains) {
        struct directory_census_domain *next = census->domains->next;
        free(census->domains);
        census->domains = next;
    }
}
