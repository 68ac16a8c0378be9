/* SPDX-License-Identifier: Apache-2.0 */
/* Finds out where a member listens, or which member listens at a seed.
 *
 * A probe is a TLS handshake without a Hello. It verifies an address for the member whose
 * certificate answers, whichever that is, so nodes that exchange addresses find each other.
 * All probes run at once, beside the lookup and the link's own dials: neither a dead address
 * nor a slow resolver delays another candidate, or the detection of a failure.
 *
 * While the member is lost, its name is resolved and all candidates are probed at each failed
 * dial, and every MEMBER_SEARCH_LOST_MS. Otherwise that happens every MEMBER_SEARCH_IDLE_MS,
 * and only for the addresses of its name at which the link is not up. So a wrong name is
 * reported before it is needed.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include "base/util/list.h"
#include "cluster/link/link.h"
#include "cluster/link/member_addresses.h"

enum {
    MEMBER_SEARCH_GAP_MS = 250, /* at least, between two searches */
    MEMBER_SEARCH_LOST_MS = 2000,
    MEMBER_SEARCH_IDLE_MS = 10000,
    MEMBER_SEARCH_SLOW_MS = 2000, /* a lookup that takes longer is reported */
    MEMBER_SEARCH_TROUBLE_SIZE = 160,
};

struct member_search;

/* Called with the arg of link_home, never from inside member_search_*(). */
struct member_search_events {
    bool (*is_lost)(const struct member_search *s, void *arg);
    /* The IP address at which the link to the member is up, or NULL. */
    const char *(*linked)(const struct member_search *s, void *arg);
    /* The member found_id has answered there. */
    void (*found)(struct member_search *s, const struct member_addresses_endpoint *at,
                  void *arg);
};

struct member_search {
    struct member_addresses known;            /* the owner updates it */
    uint64_t id;                              /* 0: a seed, at which any member may answer */
    uint64_t found_id;                        /* of the last member that answered */
    struct name_lookup_result resolved;       /* the last lookup */
    char trouble[MEMBER_SEARCH_TROUBLE_SIZE]; /* follows the name in a sentence; "": none */

    /* Private. */
    const struct link_home *home;
    const struct member_search_events *events;
    struct name_lookup *lookup;
    LIST_HEAD(, member_search_probe) probes;
    struct wheel_timer timer;
    bool is_hurried;
    uint64_t searched_ms, asked_ms, logged_ms;
    char trouble_address[NAME_LOOKUP_ADDRESS_SIZE]; /* "": the lookup itself */
};

struct member_search *member_search_open(const struct link_home *home, uint64_t id,
                                         const struct member_search_events *events);

/* Frees it; no event follows. NULL is fine. */
void member_search_close(struct member_search *s);

/* Searches soon, if the member is lost then. */
void member_search_hurry(struct member_search *s);
