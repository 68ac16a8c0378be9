/* SPDX-License-Identifier: Apache-2.0 */
/* Cache of what a login needs of each contact's PEP nodes: their list, and the last item of
 * each as a rendered event. An entry is filled at its first use, and is valid while the owner's
 * items and block list are unchanged in the store (statedb_memo_user_version()). So it is as
 * current as a read, also after a rename, an erasure or a snapshot. It decides no access.
 *
 * Threads: any. All workers of a node share one. */
#pragma once

#include <stddef.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"
#include "presenced/store/v1/store.pb-c.h"

struct packet;
struct pep_cache;
struct session;
struct statedb_view;

enum {
    /* Bytes with overhead: three items of 75,000 users. The oldest entries are dropped. */
    PEP_CACHE_SIZE_MAX = 256 << 20,
    PEP_CACHE_ENTRY_MAX = 16 << 10, /* a larger item or list is read each time */
};

struct pep_cache *pep_cache_new(size_t size_max);
void pep_cache_free(struct pep_cache *c);
size_t pep_cache_size(struct pep_cache *c);

/* A node that has items. Its spans are NUL-terminated, and borrowed for the call. */
struct pep_cache_node {
    struct span owner, name;
    Store__ItemAccess access;
    Store__ItemLast last;
    bool has_blocks; /* the owner's block list is not empty */
};
typedef void (*pep_cache_node_fn)(const struct pep_cache_node *node, void *arg);

/* Both return 0 or an error of the store. */
int pep_cache_each_node(struct pep_cache *c, const struct statedb_view *view, struct span owner,
                        pep_cache_node_fn each, void *arg);

struct pep_cache_reader {
    struct session *session;
    struct span domain; /* the session's, which is in the delay stamp */
    /* session_output_render_event() */
    struct packet *(*render)(struct session *s, const struct packet *event,
                             size_t unrendered_size, bool is_delayed);
    struct strbuf key; /* a buffer, which the caller frees */
};
/* ret_event: a PACKET_EVENT that the caller owns, or NULL if the node has no item any more. */
int pep_cache_last_item(struct pep_cache *c, const struct statedb_view *view,
                        const struct pep_cache_node *node, struct pep_cache_reader *reader,
                        struct packet **ret_event);
