/* SPDX-License-Identifier: Apache-2.0 */
/* What is known of where one member listens for links, and which of it is worth a probe. None
 * of it is trusted: only a certificate proves who answers at an address (member_search.h).
 *
 * Pure; zeroed is ready. */
#pragma once

#include <stdint.h>

#include "base/net/name_lookup.h"

enum {
    MEMBER_ADDRESSES_ANNOUNCED_MAX = 8,
    MEMBER_ADDRESSES_HINTS_MAX = 4,
    MEMBER_ADDRESSES_MAX = MEMBER_ADDRESSES_ANNOUNCED_MAX + MEMBER_ADDRESSES_HINTS_MAX,
};

struct member_addresses_endpoint {
    char address[NAME_LOOKUP_ADDRESS_SIZE]; /* an IP address */
    uint16_t port;
};

struct member_addresses {
    char host[NAME_LOOKUP_NAME_SIZE]; /* "": none */
    uint16_t port;                    /* of host and of the announced addresses */
    char announced[MEMBER_ADDRESSES_ANNOUNCED_MAX][NAME_LOOKUP_ADDRESS_SIZE];
    struct member_addresses_endpoint hints[MEMBER_ADDRESSES_HINTS_MAX]; /* newest first */
    size_t announced_count, hint_count;
};

/* Replaces what the member says of itself, in its row or its Hello. host NULL keeps the present
 * one. Entries that are not IP addresses, and a host that is too long, are left out. Returns
 * whether the addresses or the port have changed. */
bool member_addresses_announce(struct member_addresses *m, const char *host,
                               const char *const *addresses, size_t count, uint16_t port);

bool member_addresses_is_announced(const struct member_addresses *m, const char *address);

/* Announces a new address of the name, in place of the first one of its IP family that the name
 * does not have; otherwise at the end. */
void member_addresses_move(struct member_addresses *m, const char *address,
                           const struct name_lookup_result *name);

/* Adds an address that another member has verified, or from which this one has connected; the
 * oldest hint makes room. False if it is known or invalid. */
bool member_addresses_hint(struct member_addresses *m, const char *address, uint32_t port);

/* The hints, newest first, then the announced addresses; each endpoint once. */
size_t member_addresses_candidates(const struct member_addresses *m,
                                   struct member_addresses_endpoint ret[MEMBER_ADDRESSES_MAX]);
