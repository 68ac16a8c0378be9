/* SPDX-License-Identifier: Apache-2.0 */
/* The first words on a link: whether two nodes belong together, and which version of the
 * protocol they speak. Pure. */
#pragma once

#include <presenced/link/v1/link.pb-c.h>
#include <stdint.h>

#include "base/strbuf.h"
#include "cluster/peername.h"

/* Of this protocol. A change that an older node would misunderstand raises both some day;
 * one that it can do without raises the second. Tests build nodes of such days. */
#ifndef LINKHELLO_OLDEST
#define LINKHELLO_OLDEST 1
#define LINKHELLO_NEWEST 1
#endif
enum { LINKHELLO_VERSION_MIN = LINKHELLO_OLDEST, LINKHELLO_VERSION_MAX = LINKHELLO_NEWEST };

/* Who we are. */
struct linkhello_self {
    struct peername name;
    uint64_t epoch;               /* of this life of the node; 0: none yet */
    const char *product;          /* "presenced 1.2.3" */
    const char *kind;             /* "central" or "telephony"; NULL: not stated */
    const char *const *addresses; /* where others reach us */
    size_t address_count;
    uint16_t port;
};

/* Whether nodes of these kinds may be in one cluster. A kind that is NULL or empty fits any. */
bool linkhello_kinds_match(const char *ours, const char *theirs);

/* Ours, for sending; borrows self. */
void linkhello_fill(const struct linkhello_self *self, Link__Hello *ret_hello);

/* Whether to take the node in that says hello; name is what its certificate says. Returns the
 * version to speak; or ERR_FOREIGN, ERR_DENIED or ERR_PROTOCOL, and a sentence why. */
int linkhello_check(const struct linkhello_self *self, const struct peername *name,
                    const Link__Hello *hello, struct strbuf *ret_why);
