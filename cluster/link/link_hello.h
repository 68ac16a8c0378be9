/* SPDX-License-Identifier: Apache-2.0 */
/* The link handshake: checks that two nodes belong to one cluster and selects the protocol
 * version. Pure. */
#pragma once

#include <presenced/link/v1/link.pb-c.h>
#include <stdint.h>

#include "base/util/strbuf.h"
#include "cluster/pki/node_subject.h"

/* Supported protocol versions. A change that older nodes can ignore raises the second; an
 * incompatible one eventually raises both. Tests build nodes with other values. */
#ifndef LINK_HELLO_OLDEST
#define LINK_HELLO_OLDEST 1
#define LINK_HELLO_NEWEST 1
#endif
enum { LINK_HELLO_VERSION_MIN = LINK_HELLO_OLDEST, LINK_HELLO_VERSION_MAX = LINK_HELLO_NEWEST };

/* This node's identity. */
struct link_hello_self {
    struct node_subject name;
    uint64_t epoch;               /* of this incarnation; 0: none yet */
    const char *product;          /* "presenced 1.2.3" */
    const char *kind;             /* "central" or "telephony"; NULL: not stated */
    const char *host;             /* our host name; NULL: none */
    const char *const *addresses; /* where others reach us */
    size_t address_count;
    uint16_t port;
    bool is_duplicate;      /* a member has refused it as one */
    Link__History *history; /* NULL: not known yet */
};

/* Whether nodes of these kinds may be in one cluster. A kind that is NULL or empty fits any. */
bool link_hello_kinds_match(const char *ours, const char *theirs);

/* Fills in our Hello; borrows self. */
void link_hello_fill(const struct link_hello_self *self, Link__Hello *ret_hello);

/* Checks another node's Hello; name comes from its certificate. Returns the protocol version;
 * or ERR_FOREIGN, ERR_DENIED or ERR_PROTOCOL, and an error message in why. */
int link_hello_check(const struct link_hello_self *self, const struct node_subject *name,
                     const Link__Hello *hello, struct strbuf *ret_why);

/* How the refusal of a removed node ends. Its status, PERMISSION_DENIED, has other causes too,
 * so this text is part of the protocol. */
#define LINK_HELLO_REMOVED "was removed from the cluster"
/* The same for a node that has diverged, for any reason. */
#define LINK_HELLO_DIVERGED "and its partner have diverged since a takeover"
