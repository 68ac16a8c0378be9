/* SPDX-License-Identifier: Apache-2.0 */
/* The event packages: the state that a subscription watches, and the bodies of its NOTIFY
 * requests.
 *
 * A state has an entity tag (RFC 5839) that depends only on its content, so it is the same on
 * every node. */
#pragma once

#include "node/sip/presence/sip_subscription.h"

struct sip_package_body {
    uint32_t version;        /* input: the document's version */
    bool is_full;            /* input: a list must have all its members */
    struct span type, bytes; /* valid until the next call of any package */
};

struct sip_package {
    const char *event;
    const char *name; /* in listings */
    bool wants_roster, is_list, is_lamp;
    /* The entity tag of the current state; 0 while that is not known. */
    uint64_t (*tag)(struct sip_subscription *s, const struct sip_dialog *dialog);
    /* Call only right after tag(). */
    void (*render)(struct sip_subscription *s, const struct sip_dialog *dialog,
                   struct sip_package_body *body);
    /* These may be NULL. */
    void (*start)(struct sip_subscription *s, const struct sip_dialog *dialog);
    void (*roster_changed)(struct sip_subscription *s);
    void (*stop)(struct sip_subscription *s);
};

/* By enum sip_dialog_package; NULL for one of a later version. */
const struct sip_package *sip_package_of(uint32_t package);

/* Extends an entity tag, starting from 0, with more content. Never returns 0. */
uint64_t sip_package_hash(uint64_t tag, struct span bytes);

/* The PIDF of a watcher's state, which must be known. Watchers share one rendering, which is
 * valid until the next call. flags: enum sip_dialog_flag. */
struct span sip_package_pidf(struct sip_notifier *notifier, const struct watcher *watcher,
                             uint32_t flags, uint64_t *ret_tag);
const char *sip_package_pidf_type(uint32_t flags);

void sip_package_open(struct sip_notifier *notifier);
void sip_package_close(struct sip_notifier *notifier);
