/* SPDX-License-Identifier: Apache-2.0 */
/* Settings of the cluster: replicated, the same on every node, changed live through the
 * admin API. One table holds names, defaults, ranges and help.
 *
 * A node that sees a SETTING row in the feed loads them again. Plain data, copied by
 * assignment. Threads: any. */
#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/log.h"
#include "base/settings.h"

struct statedb_view;

enum {
    ADMIN_SETTINGS_NETWORKS_SIZE = 2048,
    ADMIN_SETTINGS_RESERVED_SIZE = 1024,
    ADMIN_SETTINGS_URL_SIZE = 256,
    ADMIN_SETTINGS_CONTACT_SIZE = 256,
    ADMIN_SETTINGS_SERVICES_SIZE = 1024,
    ADMIN_SETTINGS_SECRET_SIZE = 128,
    ADMIN_SETTINGS_CLUSTER_ID_SIZE = 51,
};

/* Whom to turn to, and for what (XEP-0157). */
enum admin_settings_contact {
    ADMIN_SETTINGS_CONTACT_ABUSE,
    ADMIN_SETTINGS_CONTACT_ADMIN,
    ADMIN_SETTINGS_CONTACT_FEEDBACK,
    ADMIN_SETTINGS_CONTACT_SALES,
    ADMIN_SETTINGS_CONTACT_SECURITY,
    ADMIN_SETTINGS_CONTACT_STATUS,
    ADMIN_SETTINGS_CONTACT_SUPPORT,
    ADMIN_SETTINGS_CONTACTS,
};

/* Who may make rooms. */
enum admin_settings_create { ADMIN_SETTINGS_CREATE_ALL, ADMIN_SETTINGS_CREATE_ADMINS };

/* Who may search for users. */
enum admin_settings_search {
    ADMIN_SETTINGS_SEARCH_ALL,
    ADMIN_SETTINGS_SEARCH_ADMINS,
    ADMIN_SETTINGS_SEARCH_NOBODY,
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): grouped by topic; there are few */
struct admin_settings {
    uint64_t resume_window_ms;                /* xmpp.resume_window */
    uint64_t stanza_max;                      /* xmpp.stanza_max, bytes */
    uint64_t stanza_max_unauthenticated;      /* bytes */
    uint64_t rate;                            /* xmpp.rate, bytes a second */
    uint64_t burst;                           /* xmpp.burst, bytes */
    uint64_t silence_ms;                      /* of a client, until it is asked */
    uint64_t answer_ms;                       /* xmpp.answer_within */
    uint64_t unread_max;                      /* xmpp.unread_max, bytes */
    uint32_t unread_stanzas;                  /* xmpp.unread_stanzas */
    uint64_t component_rate;                  /* xmpp.component_rate, bytes a second */
    uint64_t bosh_wait_ms;                    /* xmpp.bosh_wait */
    uint32_t reach;                           /* xmpp.reach, people a second */
    uint32_t work_ms;                         /* xmpp.work, a second */
    uint32_t resources_max;                   /* sessions of one user */
    uint32_t roster_max;                      /* contacts of one user */
    bool roster_auto_accept;                  /* requests to see presence are granted unasked */
    uint32_t block_max;                       /* blocked addresses of one user */
    uint32_t inbox_max;                       /* messages waiting for one user */
    uint64_t unreached_ms;                    /* then a message has not reached its user */
    uint32_t item_nodes_max;                  /* nodes that one user publishes to */
    uint32_t items_max;                       /* items of one node */
    uint64_t items_size_max;                  /* bytes that one user has published */
    bool has_rooms;                           /* rooms.enabled */
    uint32_t rooms_create;                    /* enum admin_settings_create */
    uint32_t rooms_max;                       /* rooms.count_max, of the cluster */
    uint32_t rooms_made_max;                  /* that one user has made */
    uint32_t rooms_occupants_max;             /* sessions in one room */
    uint32_t rooms_entered_max;               /* rooms.per_user_max: that one session is in */
    uint32_t rooms_history_max;               /* messages that a newcomer is shown */
    uint64_t upload_max;                      /* bytes of one file; 0: no uploads */
    uint64_t upload_day_max;                  /* bytes of one user's files of a day */
    uint32_t upload_keep_days;                /* 0: for ever */
    char upload_url[ADMIN_SETTINGS_URL_SIZE]; /* "": https://upload.DOMAIN:PORT */
    uint32_t archive_days;                    /* 0: for ever */
    bool has_archive;                         /* archive.enabled */
    bool has_messages;                        /* messages.enabled */
    bool has_offline;                         /* messages.offline */
    uint32_t search_allowed;                  /* enum admin_settings_search */
    uint32_t search_results_max;              /* of one search */
    bool has_registration;                    /* registration.enabled */
    bool has_removal;                         /* registration.removal */
    uint32_t registrations_max;               /* registration.per_hour, of one address */
    char registration_reserved[ADMIN_SETTINGS_RESERVED_SIZE]; /* "admin root" */
    uint32_t auth_iterations;                                 /* of newly stored passwords */
    bool auth_plain;                                          /* offer PLAIN (inside TLS) */
    uint32_t auth_token_days; /* life of a token (XEP-0484); 0: none are given */
    char auth_trusted_networks[ADMIN_SETTINGS_NETWORKS_SIZE]; /* "10.0.0.0/8 192.0.2.1" */
    uint32_t log_level;                                       /* enum log_level, of all nodes */
    char contacts[ADMIN_SETTINGS_CONTACTS][ADMIN_SETTINGS_CONTACT_SIZE]; /* URIs */
    char calls_services[ADMIN_SETTINGS_SERVICES_SIZE]; /* "stun:192.0.2.1 turn:turn.example" */
    char calls_secret[ADMIN_SETTINGS_SECRET_SIZE];     /* that the TURN servers know, too */
    uint64_t calls_credential_life_ms;
    uint64_t oauth_access_token_ms, oauth_refresh_token_ms;
    uint64_t soap_session_ms;
    uint32_t im_address_scheme; /* 0: user-id, 1: directory-uri */
    bool oauth_enabled;
    bool uds_requires_authentication;
    char cluster_id[ADMIN_SETTINGS_CLUSTER_ID_SIZE]; /* cluster.id */
    char dns_servers[ADMIN_SETTINGS_URL_SIZE];
};

extern const struct settings_table admin_settings_table;

/* All defaults. */
void admin_settings_reset(struct admin_settings *s);

/* Defaults, then what the store holds. A stored row that this version does not know, or
 * refuses, counts as unset. Returns 0; or ERR_STORAGE or ERR_CORRUPT, and *s is what could
 * be read. */
int admin_settings_load(struct admin_settings *s, const struct statedb_view *view);

/* The level this node logs at: the cluster's log.level where it is set, else standard. */
enum log_level admin_settings_log_level(const struct statedb_view *view,
                                        enum log_level standard);
