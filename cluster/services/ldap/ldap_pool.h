/* SPDX-License-Identifier: Apache-2.0 */
/* Idle LDAP connections, kept between password checks.
 *
 * They come in pairs to one server. One is bound as the manager and only searches; the other
 * only takes users' binds. So no search ever runs with a user's identity.
 *
 * A pair belongs to one version of the configuration (ldap_source_version()). When a caller has
 * a newer one, all idle pairs are closed. Threads: LDAP threads; a taken pair belongs to one.
 */
#pragma once

#include "cluster/services/ldap/ldap_conn.h"

struct ldap_pool; /* opaque */
struct loop;

enum {
    LDAP_POOL_IDLE_MAX = 32,   /* pairs */
    LDAP_POOL_IDLE_MS = 60000, /* shorter than firewalls and load balancers remember a flow */
    LDAP_POOL_LIFETIME_MS =
        600000 /* then DNS, the certificate and the manager are checked anew */
};

struct ldap_pool_pair {
    struct ldap_conn search, bind; /* each may be closed */
    const char *server_type;       /* for the caller: a constant; NULL in a new pair */
    uint64_t bound_ms;             /* for the caller: the last response on `bind` */

    /* Private. */
    struct strbuf key;
    uint64_t version, opened_ms, used_ms;
};

/* Returns 0 or a negative error. */
int ldap_pool_new(struct ldap_pool **ret_pool);

/* No pair may be taken. The loops given to ldap_pool_put() must still exist. Accepts NULL. */
void ldap_pool_free(struct ldap_pool *pool);

/* An idle pair for a directory's uuid and a server's URI, or a new one with closed connections.
 */
struct ldap_pool_pair *ldap_pool_take(struct ldap_pool *pool, uint64_t version,
                                      const char *directory, const char *server);

/* Closes the idle pairs of a taken pair's directory and server. */
void ldap_pool_close_siblings(struct ldap_pool *pool, const struct ldap_pool_pair *pair);

/* Takes a pair back, and frees it if its search connection is closed. `loop` is any loop. */
void ldap_pool_put(struct ldap_pool *pool, struct ldap_pool_pair *pair, struct loop *loop);
