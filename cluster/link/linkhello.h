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
#ifndef LINKHELLO_OLDEST
#define LINKHELLO_OLDEST 1
#define LINKHELLO_NEWEST 1
#endif
enum { LINKHELLO_VERSION_MIN = LINKHELLO_OLDEST, LINKHELLO_VERSION_MAX = LINKHELLO_NEWEST };

/* This node's identity. */
struct linkhello_self {
    struct node_subject name;
    uint64_t epoch;               /* of this incarnation; 0: none yet */
    const char *product;          /* "presenced 1.2.3" */
    const char *kind;             /* "central" or "telephony"; NULL: not stated */
    const char *const *addresses; /* where others reach us */
    size_t address_count;
    uint16_t port;
};

/* Whether nodes of these kinds may be in one cluster. A kind that is NULL or empty fits any. */
bool linkhello_kinds_match(const char *ours, const char *theirs);

/* Fills in our Hello; borrows self. */
void linkhello_fill(const struct linkhello_self *self, Link__Hello *ret_hello);

/* Checks another node's Hello; name comes from its certificate. Returns the protocol version;
 * or ERR_FOREIGN, ERR_DENIED or ERR_PROTOCOL, and an error message in why. */
int linkhello_check(const struct linkhello_self *self, const struct node_subject *name,
                    const Link__Hello *hello, struct strbuf *ret_why);
