/* SPDX-License-Identifier: Apache-2.0 */
/* The subscriptions that this node owns (the notifier of RFC 6665): their life cycle, their
 * records, and failover. sip_notify.h sends their requests, and sip_package.h makes the bodies.
 *
 * A node becomes the owner by a SUBSCRIBE, or by adoption when the owner fails. The former
 * owner drops the subscription silently when it sees the new record. */
#pragma once

#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "node/im/hub/watcher.h"
#include "node/im/record/record_table.h"
#include "node/sip/core/sip_context.h"
#include "node/sip/core/sip_random.h"
#include "node/sip/presence/sip_dialog.h"

/* State shared by the subscriptions of a node. */
struct sip_notifier {
    struct sip_context *context;
    struct record_table *table; /* NULL once closed */
    struct hashmap ending;      /* by tag: ending subscriptions, which have no record */
    struct hashmap loads;       /* by subscriber: that user's subscriptions and their load */
    struct sip_subscription *first_ready, *last_ready;
    uv_idle_t *idle; /* runs while any subscription is ready */
    struct sip_pidf_cache *cache;
    uint32_t lamp_policy;   /* the settings that the lamps were last notified under */
    uint64_t trust_version; /* for sip_admission_poll_trust() */
    struct strbuf headers, body, content_type; /* of the NOTIFY being built */
    /* A lamp on any node shows the user's calls until that loop time. May be NULL. */
    void (*lamp_watches)(void *arg, struct span user, uint64_t until_ms);
    void *lamp_arg;
    struct metric *gauge, *owned_gauge, *adopted, *dropped;
};

struct sip_subscription {
    struct watcher watcher; /* watches the presentity */
    struct sip_notifier *notifier;
    const struct sip_package *package;
    void *detail;          /* private to the package */
    struct record *record; /* NULL once it ends */
    struct strbuf *last;   /* the record's last value, once it ends */
    const char *end_reason;
    LIST_ENTRY(sip_subscription) of_user;
    uint32_t load;       /* its part of notifier->loads */
    uint16_t hold_count; /* it sends nothing and is not freed while it is held */
    bool is_dropped;
    bool is_adopted; /* not refreshed since adoption: the watcher may be unreachable */
    char tag[SIP_RANDOM_TAG_SIZE];

    /* For sip_notify. */
    struct sip_client_call *call;
    struct sip_subscription *next_ready;
    struct wheel_timer timer;
    uint64_t sent_ms, retry_ms;
    uint64_t known_tag;   /* of the state that the watcher has; 0: none */
    uint32_t cseq;        /* the last one used */
    uint32_t usable_cseq; /* numbers up to here are reserved, and that is replicated */
    uint8_t failure_count;
    bool is_changed;     /* the state may differ from known_tag */
    bool is_due;         /* send a full-state NOTIFY even if the state is unchanged */
    bool is_conditional; /* but omit the body if it is unchanged (RFC 5839) */
    bool is_on_trial;    /* SIP_DIALOG_ON_TRIAL at the last NOTIFY */
    bool is_ready;

    char subscriber[];
};

void sip_subscription_open_table(struct sip_notifier *notifier);

/* Drops all subscriptions and leaves their records. */
void sip_subscription_close_table(struct sip_notifier *notifier);

/* Starts watching for a dialog whose last CSeq is at most dialog->reserved_cseq. It has no
 * record yet. is_resumed: do not ask the presentity for permission. */
struct sip_subscription *sip_subscription_new(struct sip_notifier *notifier, struct span tag,
                                              const struct sip_dialog *dialog, bool is_resumed);

/* The strings are valid until the record changes. */
void sip_subscription_read(const struct sip_subscription *s, struct sip_dialog *ret_dialog);

/* Writes the record, with a new block of CSeq numbers in dialog->reserved_cseq. The caller
 * waits for its replication and then passes that number to sip_subscription_confirm(). */
void sip_subscription_store(struct sip_subscription *s, struct sip_dialog *dialog,
                            uint64_t lifetime_ms);
void sip_subscription_confirm(struct sip_subscription *s, uint32_t reserved_cseq);

/* Stores and confirms it with the same expiry. dialog: NULL if it is unchanged. */
void sip_subscription_reserve(struct sip_subscription *s, struct sip_dialog *dialog);

uint64_t sip_subscription_left_ms(const struct sip_subscription *s);

/* Removes the record; a last NOTIFY with the reason follows. dialog: NULL if it is unchanged.
 */
void sip_subscription_end(struct sip_subscription *s, const struct sip_dialog *dialog,
                          const char *reason);

/* Removes the record, and drops the subscription without a NOTIFY. */
void sip_subscription_remove(struct sip_subscription *s);

/* Ends those of these subscribers, the keys of the map, whose grant has ended. */
void sip_subscription_check_users(struct sip_notifier *notifier, const struct hashmap *users);

/* Ends those of peers that are no longer trusted. */
void sip_subscription_check_peers(struct sip_notifier *notifier);

/* Ends one hold. It may free the subscription. */
void sip_subscription_release(struct sip_subscription *s);

/* The first of a user's subscriptions on this node, or NULL. */
struct sip_subscription *sip_subscription_first_of(const struct sip_notifier *notifier,
                                                   struct span subscriber);

/* How many presentities a user watches through this node, and a subscription's part of that. */
uint32_t sip_subscription_load_of(const struct sip_notifier *notifier, struct span subscriber);
void sip_subscription_set_load(struct sip_subscription *s, uint32_t load);
