/* SPDX-License-Identifier: Apache-2.0 */
/* Exponential backoff after failed logins, per (account, IP address) and per IP address. It
 * counts failures, not connections, and never locks an account for other addresses.
 *
 * A few failures are free; each further one doubles the delay, up to GUESSING_DELAY_MAX_MS.
 * Attempts queue behind each other, so a hundred connections guess no faster than one. An
 * attempt that would wait longer than the maximum is refused at once. The per-address count
 * does not delay accounts that have logged in from that address before, or trusted networks
 * (NAT, load balancers, Expressway-C). IPv6 addresses are grouped by /64.
 *
 * Call guessing_ask() before the check, and guessing_failed() or guessing_succeeded() after it.
 * Call neither if the attempt ends without a result.
 *
 * The table is bounded, with LRU eviction. The caller passes the time.
 *
 * Threads: any. It has its own lock, so one table serves all interfaces of a node. */
#pragma once

#include <stdint.h>
#include <sys/socket.h>

#include "base/util/span.h"

#define GUESSING_DELAY_MAX_MS 60000
#define GUESSING_PAIR_FREE    4     /* failures of an (account, address) without delay */
#define GUESSING_ADDRESS_FREE 20    /* per address, which many users may share */
#define GUESSING_ENTRIES_MAX  50000 /* about 200 bytes each */
#define GUESSING_NETWORKS_MAX 64
#define GUESSING_FORGET_MS    900000   /* expiry after 15 minutes without a failure */
#define GUESSING_KNOWN_MS     86400000 /* a success is remembered for a day */

struct guessing; /* opaque */

struct guessing *guessing_new(void);
void guessing_free(struct guessing *g);

/* Replaces the trusted networks by a list such as "10.1.0.0/16 2001:db8::/32 192.0.2.1".
 * Returns 0, or ERR_INVALID or ERR_FULL if an item was left out: not a network, or one too
 * many. */
int guessing_trust_list(struct guessing *g, struct span list);

/* Whether peer may attempt a login to account (normalized bare JID). Returns 0 and the delay,
 * usually 0 ms; or ERR_FULL: retry later. */
int guessing_ask(struct guessing *g, struct span account, const struct sockaddr_storage *peer,
                 uint64_t now_ms, uint64_t *ret_delay_ms);

/* The same for a caller that cannot wait longer than wait_max_ms. */
int guessing_ask_within(struct guessing *g, struct span account,
                        const struct sockaddr_storage *peer, uint64_t now_ms,
                        uint64_t wait_max_ms, uint64_t *ret_delay_ms);

void guessing_failed(struct guessing *g, struct span account,
                     const struct sockaddr_storage *peer, uint64_t now_ms);
void guessing_succeeded(struct guessing *g, struct span account,
                        const struct sockaddr_storage *peer, uint64_t now_ms);
