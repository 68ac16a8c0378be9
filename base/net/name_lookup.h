/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves a host name with the system's resolver, without blocking the loop. Each lookup has a
 * thread of its own (lone_job.h), so a slow one delays no other.
 *
 * Threads: the loop's own thread only. */
#pragma once

#include <stddef.h>

struct loop;
struct name_lookup; /* opaque */

enum {
    NAME_LOOKUP_NAME_SIZE = 254,   /* RFC 1035, 2.3.4, and a NUL */
    NAME_LOOKUP_ADDRESS_SIZE = 46, /* INET6_ADDRSTRLEN */
    NAME_LOOKUP_ADDRESSES_MAX = 8,
};

struct name_lookup_result {
    int rc; /* 0, UV_EAI_NONAME, or UV_EAI_AGAIN if no name server answers */
    size_t count;
    char addresses[NAME_LOOKUP_ADDRESSES_MAX][NAME_LOOKUP_ADDRESS_SIZE]; /* of both families */
};
typedef void (*name_lookup_done_fn)(const struct name_lookup_result *result, void *arg);

/* done is called once, never synchronously; the lookup is no longer valid then. */
struct name_lookup *name_lookup_start(struct loop *loop, const char *name,
                                      name_lookup_done_fn done, void *arg);

/* done is not called. NULL is fine. */
void name_lookup_cancel(struct name_lookup *l);

bool name_lookup_has(const struct name_lookup_result *result, const char *address);

/* Whether the text is an IP address, which needs no lookup. */
bool name_lookup_is_literal(const char *text);
