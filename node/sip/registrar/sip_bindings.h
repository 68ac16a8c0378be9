/* SPDX-License-Identifier: Apache-2.0 */
/* The location service: the cluster's bindings, indexed by user on every node. It notifies the
 * observer of sip_registrar.h of those that this node owns. */
#pragma once

#include "base/util/hashmap.h"
#include "node/im/record/record_table.h"
#include "node/sip/core/sip_grant.h"
#include "node/sip/registrar/sip_registrar.h"
#include "node/sip/transport/sip_flow.h"

/* The value of a record, whose key is the binding's ID. */
struct sip_bindings_value {
    struct span user, contact, params, path, user_agent, call_id;
    uint32_t cseq, is_from_trunk;
    struct sip_hop flow;
    struct grant_stamp stamp;
    struct sip_hop former_flow; /* of the same device; zero if there was none */
    uint32_t is_continued;      /* the device has kept its Call-ID, so it has not restarted */
    uint32_t accepts_cpim;
    uint32_t is_direct; /* the flow is the device's own, not that of a proxy */
    uint64_t device;    /* sip_device.h */
};

struct sip_bindings_entry {
    struct record *record;
    struct sip_bindings_entry *next; /* of the same user */
    void *observer_data;
    bool is_announced;

    /* For sip_device, on the owning node. */
    bool is_down;
    struct sip_registrar *registrar;
    struct sip_flow_watch watch;
    struct wheel_timer reconnect;
};

struct sip_registrar {
    struct sip_context *context;
    struct record_table *table; /* NULL once closed */
    struct hashmap users;       /* to the user's first entry */
    struct sip_registrar_events observer;
    /* A REGISTER was accepted, on any node. Set by the notifier; may be NULL. */
    void (*registered)(struct sip_context *context, const struct record *binding);
    struct sip_hop flow;    /* for sip_registrar_address() */
    uint64_t trust_version; /* for sip_admission_poll_trust() */
    struct metric *gauge;
};

void sip_bindings_open(struct sip_registrar *registrar);
void sip_bindings_close(struct sip_registrar *registrar);

/* The strings are valid until the record changes. */
struct sip_bindings_value sip_bindings_read(const struct record *record);

struct sip_bindings_entry *sip_bindings_of(const struct sip_registrar *registrar,
                                           struct span user);

/* The observer is notified only by sip_bindings_announce(). */
void sip_bindings_put(struct sip_registrar *registrar, struct span id,
                      const struct sip_bindings_value *value, uint32_t lifetime_s);

void sip_bindings_remove(struct sip_registrar *registrar, struct record *record);

/* Reports the binding as added or refreshed, if this node owns it. */
void sip_bindings_announce(struct sip_registrar *registrar, struct record *record);

/* Reports all announced bindings as moved. */
void sip_bindings_withdraw_all(struct sip_registrar *registrar);
