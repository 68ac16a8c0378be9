/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/link/member_addresses.h"

#include <string.h>

#include "base/util/macros.h"

/* Copies an IP address. A dual-stack socket shows an IPv4 address as a mapped one. */
static bool addresses_copy(char ret[NAME_LOOKUP_ADDRESS_SIZE], const char *address)
{
    static const char mapped[] = "::ffff:";
    if (strlen(address) >= NAME_LOOKUP_ADDRESS_SIZE || !name_lookup_is_literal(address))
        return false;
    if (strncmp(address, mapped, strlen(mapped)) == 0 && strchr(address, '.'))
        address += strlen(mapped);
    memcpy(ret, address, strlen(address) + 1);
    return true;
}

static bool addresses_has(const struct member_addresses_endpoint *list, size_t count,
                          const struct member_addresses_endpoint *e)
{
    for (size_t i = 0; i < count; i++)
        if (list[i].port == e->port && strcmp(list[i].address, e->address) == 0)
            return true;
    return false;
}

bool member_addresses_announce(struct member_addresses *m, const char *host,
                               const char *const *addresses, size_t count, uint16_t port)
{
    const struct member_addresses former = *m;
    if (host && strlen(host) < sizeof(m->host))
        memcpy(m->host, host, strlen(host) + 1);
    m->port = port;
    m->announced_count = 0;
    memset(m->announced, 0, sizeof(m->announced));
    for (size_t i = 0; i < count && m->announced_count < MEMBER_ADDRESSES_ANNOUNCED_MAX; i++)
        m->announced_count += addresses_copy(m->announced[m->announced_count], addresses[i]);
    return port != former.port ||
           memcmp(m->announced, former.announced, sizeof(m->announced)) != 0;
}

bool member_addresses_is_announced(const struct member_addresses *m, const char *address)
{
    for (size_t i = 0; i < m->announced_count; i++)
        if (strcmp(m->announced[i], address) == 0)
            return true;
    return false;
}

void member_addresses_move(struct member_addresses *m, const char *address,
                           const struct name_lookup_result *name)
{
    size_t at = 0;
    while (at < m->announced_count &&
           (!strchr(m->announced[at], ':') != !strchr(address, ':') ||
            name_lookup_has(name, m->announced[at])))
        at++;
    if (at < MEMBER_ADDRESSES_ANNOUNCED_MAX && addresses_copy(m->announced[at], address))
        m->announced_count = MAX(m->announced_count, at + 1);
}

bool member_addresses_hint(struct member_addresses *m, const char *address, uint32_t port)
{
    struct member_addresses_endpoint hint = {.port = (uint16_t)port};
    if (port == 0 || port > UINT16_MAX || !addresses_copy(hint.address, address) ||
        addresses_has(m->hints, m->hint_count, &hint))
        return false;
    m->hint_count = MIN(m->hint_count + 1, MEMBER_ADDRESSES_HINTS_MAX);
    memmove(&m->hints[1], &m->hints[0], (m->hint_count - 1) * sizeof(hint));
    m->hints[0] = hint;
    return true;
}

size_t member_addresses_candidates(const struct member_addresses *m,
                                   struct member_addresses_endpoint ret[MEMBER_ADDRESSES_MAX])
{
    size_t count = m->hint_count;
    memcpy(ret, m->hints, count * sizeof(ret[0]));
    for (size_t i = 0; i < m->announced_count; i++) {
        memcpy(ret[count].address, m->announced[i], sizeof(ret[count].address));
        ret[count].port = m->port;
        count += !addresses_has(ret, count, &ret[count]);
    }
    return count;
}
