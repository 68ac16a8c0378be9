/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the home cluster of a name or a telephone number: this cluster, a peer, or none.
 *
 * Names are those of directory_user_find(), for local users and for those of peers. A local
 * user with IM comes first, then a peer's user, then a local user without IM. A name that two
 * users of peers have finds neither, unless it is the IM address of one.
 *
 * The answer comes from the local replica, so it is also known while the peer is unreachable.
 * It rests on the table by which routing_peer() routes prepared addresses, rooms and domains.
 *
 * Lookups return an enum directory_home_place, ERR_STORAGE or ERR_CORRUPT, and always fill
 * *ret_home. Results live in the arena. Threads: any. */
#pragma once

#include "cluster/services/directory/directory_user.h"

/* Precedes a number among the keys of a peer's entry. Keys of names are in lower case. */
#define DIRECTORY_HOME_NUMBER_KEY "TEL "

enum directory_home_place {
    DIRECTORY_HOME_NOBODY,
    DIRECTORY_HOME_HERE,
    DIRECTORY_HOME_PEER,
};

struct directory_home {
    const char *address;  /* the prepared bare IM address; NULL for nobody */
    Admin__EndUser *user; /* the local entry; a peer's user may have one without IM */
    /* The rest is set only for a peer's user. */
    const Store__PeerRow *peer;
    const Peering__DirectoryEntry *entry;
    bool is_reachable; /* the link to the peer is up */
};

int directory_home_find(const struct statedb_view *view, struct span name, struct arena *arena,
                        struct directory_home *ret_home);

/* By prepared bare IM address alone. */
int directory_home_of_address(const struct statedb_view *view, struct span address,
                              struct arena *arena, struct directory_home *ret_home);

/* For administrators, with the names and errors of directory_user_resolve(). A former user's
 * whole address finds a peer's user only if it is that user's address now. */
int directory_home_resolve(const struct statedb_view *view, struct span name,
                           struct arena *arena, struct directory_home *ret_home,
                           struct object_error *ret_error);

/* For a local entry. One without IM is that of the peer's user with its address or user ID. */
int directory_home_of_user(const struct statedb_view *view, const Admin__EndUser *user,
                           struct arena *arena, struct directory_home *ret_home);

/* For commands that need a local account. Returns like directory_user_resolve(), and its error
 * names the home of a peer's user. */
int directory_home_local(const struct statedb_view *view, struct span name, struct arena *arena,
                         Admin__EndUser **ret_user, struct object_error *ret_error);

/* The only user of any peer who has this telephone or directory number. Local numbers depend on
 * the gateway, so ask phone_users_of_number() first. */
int directory_home_of_number(const struct statedb_view *view, struct span number,
                             struct arena *arena, struct directory_home *ret_home);

/* A telephone number without its separators and parameters; empty if the text is not one. */
struct span directory_home_digits(struct span text, struct arena *arena);

/* What a peer has announced; NULL if it has an earlier release. */
static inline const Peering__HomeInfo *directory_home_info(const Store__PeerRow *peer)
{
    return peer->features ? peer->features->home : NULL;
}

enum directory_home_service {
    DIRECTORY_HOME_XMPP,
    DIRECTORY_HOME_XMPPS,
    DIRECTORY_HOME_SERVICES, /* UDS and EPASSoap */
    DIRECTORY_HOME_SIP,
    DIRECTORY_HOME_SIPS,
    DIRECTORY_HOME_SIP_WSS,
    DIRECTORY_HOME_PWS,
    DIRECTORY_HOME_WEB,
};

/* The primary and the backup server of a peer's user, among the peer's nodes that take clients
 * and offer the service. There are none for anybody else. A peer of an earlier release is
 * taken to have the default ports for SIP, the Presence Web Service and the web. */
struct directory_home_servers {
    struct directory_home_server {
        const char *host;
        uint16_t port;
    } at[2];
    size_t count;
};
struct directory_home_servers directory_home_servers(const struct directory_home *home,
                                                     enum directory_home_service service);

/* For a peer's user: "the user's home cluster is NAME", and whether that is unreachable. */
const char *directory_home_text(const struct directory_home *home, struct arena *arena);
