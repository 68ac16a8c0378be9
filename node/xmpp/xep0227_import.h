/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import: converts the children of a `<user/>` element, from this or another server,
 * into commands that recreate the data. A user's data may come in several pieces. Credentials
 * belong in the first, and a PEP node's configuration comes before its items.
 *
 * Allocates from the arena. Threads: any, with a view of that thread. */
#pragma once

#include <stddef.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;
struct statedb_view;

struct xep0227_import {
    struct arena *arena;
    const char *user;                /* bare JID */
    const struct statedb_view *view; /* NULL: the user has no stored data */
    bool is_new;                     /* the first command creates the user */
    bool is_merge;                   /* leave out what the user already has */
    bool is_dry_run;                 /* earlier pieces were not stored */
    bool with_deleted;               /* a merge also adds what was deleted here */

    Store__Command **commands;
    size_t count, capacity;
    const char **refused; /* data that cannot be imported, with reasons */
    size_t refused_count, refused_capacity;
    const char **warnings;
    size_t warning_count, warning_capacity;
    size_t skipped; /* items that a merge found present */
    size_t deleted; /* and those that it left out because they were deleted */

    struct hashmap seen; /* used during the call; see import_output.h */
    Store__SourceRow *digest;
    Store__SourceRow *contact_digests; /* read_source_item(); NULL until it is read */
};

/* Parses complete elements. Set the first group of members, and zero the rest. Returns 0,
 * ERR_PROTOCOL for malformed XML, or ERR_TOO_BIG if it exceeds a limit of xml_reader. */
int xep0227_import_read(struct xep0227_import *in, struct span xml);
