/* SPDX-License-Identifier: Apache-2.0 */
/* Exponential backoff after failed logins, per (account, IP address) and per IP address. It
 * counts failures, not connections, and never locks an account for other addresses.
 *
 * A few failures are free; each further one doubles the delay, up to AUTH_PENALTY_DELAY_MAX_MS.
 * Attempts queue behind each other, so a hundred connections guess no faster than one. An
 * attempt that would wait longer than the maximum is refused at once. The per-address count
 * does not delay accounts that have logged in from that address before, or trusted networks
 * (NAT, load balancers, Expressway-C). IPv6 addresses are grouped by /64.
 *
 * Call auth_penalty_ask() before the check, and auth_penalty_failed() or
 * auth_penalty_succeeded() after it. Call neither if the attempt ends without a result.
 *
 * The table is bounded, with LRU eviction. The caller passes the time.
 *
 * Threads: any. It has its own lock, so one table serves all interfaces of a node. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"

#define AUTH_PENALTY_DELAY_MAX_MS 60000
#define AUTH_PENALTY_PAIR_FREE    4     /* failures of an (account, address) without delay */
#define AUTH_PENALTY_ADDRESS_FREE 20    /* per address, which many users may share */
#define AUTH_PENALTY_ENTRIES_MAX  50000 /* about 200 bytes each */
#define AUTH_PENALTY_NETWORKS_MAX 64
#define AUTH_PENALTY_FORGET_MS    900000   /* expiry after 15 minutes without a failure */
#define AUTH_PENALTY_KNOWN_MS     86400000 /* a success is remembered for a day */

/* The account under which wrong links of guests count. No user can have this name. */
#define AUTH_PENALTY_GUEST_LINKS "guest links"

struct auth_penalty; /* opaque */

struct auth_penalty *auth_penalty_new(void);
void auth_penalty_free(struct auth_penalty *g);

/* Replaces the trusted networks by a list such as "10.1.0.0/16 2001:db8::/32 192.0.2.1".
 * Returns 0, or ERR_INVALID or ERR_FULL if an item was left out: not a network, or one too
 * many. */
int auth_penalty_trust_list(struct auth_penalty *g, struct span list);

/* Whether peer may attempt a login to account (normalized bare JID). Returns 0 and the delay,
 * usually 0 ms; or ERR_FULL: retry later. */
int auth_penalty_ask(struct auth_penalty *g, struct span account,
                     const struct sockaddr_storage *peer, uint64_t now_ms,
                     uint64_t *ret_delay_ms);

/* The same for a caller that cannot wait longer than wait_max_ms. */
int auth_penalty_ask_within(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms,
                            uint64_t wait_max_ms, uint64_t *ret_delay_ms);

void auth_penalty_failed(struct auth_penalty *g, struct span account,
                         const struct sockaddr_storage *peer, uint64_t now_ms);
void auth_penalty_succeeded(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms);

/* An address that has tried `most` different unknown names in AUTH_PENALTY_FORGET_MS learns no
 * home cluster for the rest of that time. Real users do not count, so any number of them can
 * share an address. Trusted networks have no limit. */
void auth_penalty_count_unknown(struct auth_penalty *g, struct span name,
                                const struct sockaddr_storage *peer, unsigned most,
                                uint64_t now_ms);
bool auth_penalty_may_refer(struct auth_penalty *g, const struct sockaddr_storage *peer,
                            unsigned most, uint64_t now_ms);

/* After a login by device password: the account is known at this address, but its failures
 * there still count. Otherwise the holder could guess the user's password without limit. */
void auth_penalty_recognize(struct auth_penalty *g, struct span account,
                            const struct sockaddr_storage *peer, uint64_t now_ms);

/* What delays an account's logins from one address. */
struct auth_penalty_row {
    uint8_t address[16]; /* as cidr_address(); for IPv6 the network */
    uint64_t wait_ms;    /* until the next attempt is checked */
    unsigned failures;
    bool is_whole_address; /* the failures are those of all accounts */
};

/* Lists the delays of an account, at most max, and returns their count. It looks at the
 * addresses from which the account has failed, and at those of the first `count` rows: an
 * attempt that is refused at once leaves no trace here. With `lifts` they end as after a
 * successful login, so other accounts at those addresses stay delayed. */
size_t auth_penalty_list(struct auth_penalty *g, struct span account, bool lifts,
                         uint64_t now_ms, struct auth_penalty_row *rows, size_t count,
                         size_t max);
