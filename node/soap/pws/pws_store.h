/* SPDX-License-Identifier: Apache-2.0 */
/* The state of the Presence Web Service: one record table, of which every node has a copy.
 * A key is the kind's letter and a name; a value is a PwsRecord.
 *
 * Threads: the service's loop. */
#pragma once

#include "node/soap/pws/pws_service.h"
#include "node/soap/pws/pws_watch.h"
#include "presenced/live/v1/pws_record.pb-c.h"

/* Nodes exchange these letters. All kinds but sessions are named by an ID. */
enum pws_kind {
    PWS_SESSION = 's',
    PWS_ENDPOINT = 'e',
    PWS_FAILURE = 'f', /* the endpoint's last callback failed */
    PWS_SUBSCRIPTION = 'u',
    PWS_NOTIFIER = 'n', /* this record's owner sends the subscription's callbacks */
};

enum { PWS_STORE_VALUE_MAX = RECORD_TABLE_SIZE_MAX - 64 };

/* A record's data. Do not keep a pointer across loop iterations: look it up again. */
struct pws_entry {
    struct pws_service *service;
    struct record *record;
    Live__PwsRecord *value;
    enum pws_kind kind;
    uint32_t id;
    struct pws_entry *next, *former; /* with the same session_uid */

    /* This node's callbacks (pws_callback.h). */
    struct wheel_timer timer; /* an endpoint's retry, or a subscription's reminder */
    struct pws_watch *watch;  /* NULL until this node first needs the subscription's contacts */
    bool is_queued, is_sending, is_announced;
    struct strbuf queue; /* of an endpoint: the uint32_t IDs of waiting subscriptions */
    unsigned sending_count, failure_count;
};

void pws_store_open(struct pws_service *service);
void pws_store_close(struct pws_service *service);

/* Each returns NULL if there is none. uid NULL matches any. */
struct pws_entry *pws_store_find(const struct pws_service *service, enum pws_kind kind,
                                 uint32_t id, const char *uid);
/* user "": an application's own session, which needs a uid. */
struct pws_entry *pws_store_find_session(const struct pws_service *service,
                                         const char *application, const char *user,
                                         const char *uid);
struct pws_entry *pws_store_first_child(const struct pws_entry *session);
/* Iterates from *position = 0. Entries may be removed meanwhile, but not created. */
struct pws_entry *pws_store_next(const struct pws_service *service, enum pws_kind kind,
                                 size_t *position);

/* Creates or replaces an entry. value is copied, and packs to at most PWS_STORE_VALUE_MAX. */
struct pws_entry *pws_store_put(struct pws_service *service, enum pws_kind kind, uint32_t id,
                                const Live__PwsRecord *value, uint64_t lifetime_ms);
/* Also removes a subscription's notifier and an endpoint's failure. */
void pws_store_remove(struct pws_entry *e);

/* The smallest unused ID. Sample applications read only an ID's last digit. */
uint32_t pws_store_free_id(struct pws_service *service, enum pws_kind kind);
char *pws_store_new_uid(struct arena *arena);
uint64_t pws_store_left_ms(const struct pws_entry *e);

/* A subscription's contacts as bare addresses in the arena, and the inverse. */
struct span *pws_store_contacts(const Live__PwsRecord *value, struct arena *arena);
void pws_store_set_contacts(Live__PwsRecord *value, const struct span *contacts, size_t count,
                            struct arena *arena);
