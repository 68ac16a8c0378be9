/* SPDX-License-Identifier: Apache-2.0 */
/* Publications (RFC 3903): presence state that a source without a session sets for a user, with
 * an entity tag and a lifetime. They are replicated records (record_table.h), so every node
 * accepts the same entity tag, with or without a quorum.
 *
 * Threads: the user's worker. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/util/hashmap.h"
#include "base/util/span.h"
#include "cluster/services/grant/grant.h"
#include "node/im/presence/composition.h"

struct im_worker;
struct record_table;

enum {
    PUBLICATION_ETAG_SIZE = 32, /* hexadecimal digits */
    /* A user's phones have this many, and all other sources as many. A further one replaces an
     * old one. */
    PUBLICATION_SHARE_MAX = 16,
    PUBLICATION_PER_USER_MAX = 2 * PUBLICATION_SHARE_MAX,
};

/* How the state of a request relates to earlier ones. */
enum publication_content {
    PUBLICATION_PRESENCE, /* it replaces the state of its publication */
    /* It is from call_state_new(), and is applied by the rules of call_state.h. Its dialogs are
     * removed from the source's other publications, whose entity tags the source may have lost.
     */
    PUBLICATION_DIALOGS_FULL,
    PUBLICATION_DIALOGS_PARTIAL,
};

struct publication_request {
    struct span user;
    enum composition_origin origin;
    /* The presentity and the source of the state. An entity tag is valid only with the same
     * source. */
    struct span source;
    /* The entity tag of the publication to refresh, modify or remove. Empty: a new one. */
    struct span etag;
    /* For a source without entity tags: its only publication is created, replaced or removed.
     */
    bool is_untagged;
    struct presence_state *state; /* borrowed; NULL to refresh or remove */
    uint32_t lifetime_s;          /* 0 removes it */
    struct grant_stamp stamp;     /* of a user's SIP device, else zero */
    enum publication_content content;
    /* If not empty: the state replaces that of the user's earlier publications with this key.
     * Those of the same source are removed. */
    struct span key;
    /* For a copy of another user's publication, as of a shared line: the entity tag that the
     * original got. A copy that does not exist yet is created. */
    struct span copied_etag;
    uint64_t device; /* names the SIP device, or the server of a PBX, that publishes; 0: none */
};

/* etag: NUL-terminated, borrowed. rc is 0 or one of:
 *   ERR_NOT_FOUND  no such user, or the user is disabled
 *   ERR_EXISTS     the entity tag matches no publication (SIP 412)
 *   ERR_INVALID    a new publication without state
 *   ERR_FULL       the node is overloaded
 *   ERR_TOO_BIG    the user has too many publications */
typedef void (*publication_done_fn)(void *arg, int rc, const char *etag);

/* Applies the request, which must stay valid until done() is called. That may be at once. */
void publication_submit(struct im_worker *w, const struct publication_request *request,
                        publication_done_fn done, void *arg);

/* Nodes exchange these numbers: never renumber. */
enum publication_device_state {
    PUBLICATION_DEVICE_CONNECTED,
    /* Its publications are not shown, but their entity tags stay valid. */
    PUBLICATION_DEVICE_GONE,
    /* It may have forgotten its entity tags, so its next new publication replaces the old. */
    PUBLICATION_DEVICE_RESTARTED,
};

struct publication_device {
    uint64_t device, former; /* former: its name before it moved to another flow, or 0 */
    enum publication_device_state state;
};

/* Applies the state to the device's publications, and removes the publication of a registration
 * that has ended or moved. */
void publication_set_device(struct im_worker *w, struct span user,
                            const struct publication_device *change);

struct publication_info {
    struct span user, source, etag;
    enum composition_origin origin;
    struct presence_state *state;
    uint32_t expires_s; /* from now */
    uint64_t owner_node, device;
    bool is_owned; /* by this node */
};
/* Visits the user's publications, or with SPAN_NONE all of this worker, except those of
 * registrations and of devices that are gone. */
typedef void (*publication_each_fn)(void *arg, const struct publication_info *info);
void publication_each(struct im_worker *w, struct span user, publication_each_fn each,
                      void *arg);

/* Stores the user's publications, oldest first, and returns their number. Borrowed. */
size_t publication_inputs(const struct im_worker *w, struct span user,
                          struct composition_input ret_inputs[PUBLICATION_PER_USER_MAX]);

/* Withdraws the publications of a user who was removed or disabled, and those whose grant has
 * ended. */
void publication_check_user(struct im_worker *w, struct span user);

/* A worker's publications. */
struct publication_store {
    struct record_table *table;
    struct hashmap users; /* bare JID to the user's oldest struct publication */
};
void publication_open(struct im_worker *w);
/* Completes the requests in progress. The worker settles when the table is freed. */
void publication_close(struct im_worker *w);
