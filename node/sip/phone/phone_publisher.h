/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes the phone state of many users to one peer: the client side of RFC 3903.
 *
 * Each user has one request in flight; changes meanwhile coalesce. Publications are refreshed
 * in time. When a destination fails or is silent for 4 s, the next one gets the same entity
 * tags. A 412 means that the peer has lost its state, so everything is published again; an idle
 * publisher refreshes one user every 3 s to find that out. */
#pragma once

#include "node/sip/core/sip_context.h"

struct phone_publisher;
struct presence_state;

/* In place of flags: removes the publication. */
#define PHONE_PUBLISHER_REMOVE UINT32_MAX

struct phone_publisher_destination {
    const char *host; /* of the users' URIs */
    const char *next_hop;
};

struct phone_publisher_config {
    const char *name; /* of the trunk or gateway, for the log */
    const struct phone_publisher_destination *destinations;
    size_t destination_count; /* at least 1 */
    uint32_t expires;         /* seconds */
};

/* Copies the configuration. */
struct phone_publisher *phone_publisher_new(struct sip_context *context,
                                            const struct phone_publisher_config *config);
/* Publications stay at the peer until they expire or are replaced. Accepts NULL. */
void phone_publisher_free(struct phone_publisher *p);

/* Changes the configuration and publishes everything again. */
void phone_publisher_configure(struct phone_publisher *p,
                               const struct phone_publisher_config *config);

/* Keeps the user published with these flags (phone_state.h). user_id: as
 * directory_user_fold_id() gives it. calls: the dialogs, borrowed; NULL if there are none. */
void phone_publisher_set(struct phone_publisher *p, const char *user_id, uint32_t flags,
                         struct presence_state *calls);

/* Publishes the flags and then forgets the user. Unlike a removal, this also overrides what
 * another node published earlier. */
void phone_publisher_finish(struct phone_publisher *p, const char *user_id, uint32_t flags);

bool phone_publisher_has(const struct phone_publisher *p, const char *user_id);

/* Forgets the user without notifying the peer. */
void phone_publisher_forget(struct phone_publisher *p, const char *user_id);

/* phone_publisher_sweep() finishes, with these flags, every user who was not set since
 * phone_publisher_begin_sweep(). */
void phone_publisher_begin_sweep(struct phone_publisher *p);
void phone_publisher_sweep(struct phone_publisher *p, uint32_t flags);

struct phone_publisher_status {
    bool is_up;
    const char *text; /* the destination in use, or why none works; "" before any answer */
    size_t user_count;
};
struct phone_publisher_status phone_publisher_status(const struct phone_publisher *p);
