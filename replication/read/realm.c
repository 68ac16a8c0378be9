/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/realm.h"

#include <stdio.h>

#include "replication/read/read.h"
#include "replication/read/read_object.h"

struct span realm_domain(struct span address)
{
    const struct span bare = span_first(address, span_index(address, '/'));
    const size_t at = span_index(bare, '@');
    return at < bare.size ? span_from(bare, at + 1) : bare;
}

int realm_serves(const struct statedb_view *view, struct span own, struct span domain)
{
    return span_equal(domain, own) ? 1 : read_object_exists(view, READ_OBJECT_DOMAIN, domain);
}

int realm_of(const struct statedb_view *view, struct span own, struct span address)
{
    char name[sizeof(REALM_SETTING) + REALM_DOMAIN_MAX];
    const struct span domain = realm_domain(address);
    Store__SettingRow *row = NULL;

    const int served = realm_serves(view, own, domain);
    if (served != 0)
        return served < 0 ? served : REALM_OURS;
    if (domain.size == 0 || domain.size > REALM_DOMAIN_MAX)
        return REALM_ELSEWHERE;
    (void)snprintf(name, sizeof(name), REALM_SETTING "%.*s", SPAN_ARG(domain));
    const int rc = read_setting(view, name, &row);
    if (rc < 0)
        return rc;
    if (row)
        store__setting_row__free_unpacked(row, NULL);
    return rc == 1 ? REALM_COMPONENT : REALM_ELSEWHERE;
}
