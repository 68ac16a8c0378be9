/* SPDX-License-Identifier: Apache-2.0 */
/* XEP-0227 import: converts the children of a `<user/>` element, from this or another server,
 * into commands that recreate the data.
 *
 * Archives are append-only, so imported messages follow all existing ones and keep their
 * original time in a delay stamp (XEP-0203).
 *
 * Pure; allocates from the arena. Threads: any. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"
#include "presenced/store/v1/store.pb-c.h"

struct arena;

struct xep0227_import {
    struct arena *arena;
    const char *user; /* bare JID */
    Store__Command **commands;
    size_t count, capacity;
    const char **refused; /* what cannot be imported, and why */
    size_t refused_count, refused_capacity;
};

/* Parses complete elements. Set arena and user, and zero the rest. Returns 0, or ERR_PROTOCOL
 * for malformed XML. */
int xep0227_import_read(struct xep0227_import *in, struct span xml);
