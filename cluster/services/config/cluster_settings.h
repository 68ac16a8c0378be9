/* SPDX-License-Identifier: Apache-2.0 */
/* Cluster settings: replicated, identical on every node, and changed at run time through the
 * admin API. One table defines their names, defaults, ranges and help texts.
 *
 * The rows are parsed once after each change, and the result stays with the store
 * (statedb_memo.h). The struct is plain data and can be copied by assignment. Threads: any. */
#pragma once

#include <stdint.h>

#include "base/sys/log.h"
#include "base/sys/settings.h"

struct statedb_view;

enum {
    CLUSTER_SETTINGS_NETWORKS_SIZE = 2048,
    CLUSTER_SETTINGS_RESERVED_SIZE = 1024,
    CLUSTER_SETTINGS_URL_SIZE = 256,
    CLUSTER_SETTINGS_ORIGIN_SIZE = 272, /* https://, a DNS name and a port */
    CLUSTER_SETTINGS_CONTACT_SIZE = 256,
    CLUSTER_SETTINGS_SERVICES_SIZE = 1024,
    CLUSTER_SETTINGS_SECRET_SIZE = 128,
    CLUSTER_SETTINGS_CLUSTER_ID_SIZE = 51,
};

/* Contact address types (XEP-0157). */
enum cluster_settings_contact {
    CLUSTER_SETTINGS_CONTACT_ABUSE,
    CLUSTER_SETTINGS_CONTACT_ADMIN,
    CLUSTER_SETTINGS_CONTACT_FEEDBACK,
    CLUSTER_SETTINGS_CONTACT_SALES,
    CLUSTER_SETTINGS_CONTACT_SECURITY,
    CLUSTER_SETTINGS_CONTACT_STATUS,
    CLUSTER_SETTINGS_CONTACT_SUPPORT,
    CLUSTER_SETTINGS_CONTACTS,
};

/* Which users may create rooms. */
enum cluster_settings_create { CLUSTER_SETTINGS_CREATE_ALL, CLUSTER_SETTINGS_CREATE_ADMINS };

/* The users allowed to invite guests. Each choice includes the earlier ones. */
enum cluster_settings_inviters {
    CLUSTER_SETTINGS_INVITERS_NOBODY,
    CLUSTER_SETTINGS_INVITERS_ADMINS,
    CLUSTER_SETTINGS_INVITERS_OWNERS,
};

struct cluster_settings_guests {
    uint32_t inviters;                          /* enum cluster_settings_inviters */
    char teams[CLUSTER_SETTINGS_RESERVED_SIZE]; /* "sales, key accounts"; "": all owners */
    uint32_t default_days, days_max;
};

/* Which users may search for others. */
enum cluster_settings_search {
    CLUSTER_SETTINGS_SEARCH_ALL,
    CLUSTER_SETTINGS_SEARCH_ADMINS,
    CLUSTER_SETTINGS_SEARCH_NOBODY,
};

/* Who sees the names, numbers and photo of a user's directory entry in an XMPP client. */
#define CLUSTER_SETTINGS_VISIBILITY "directory.visibility"
enum cluster_settings_visibility {
    CLUSTER_SETTINGS_VISIBILITY_COLLEAGUES,
    CLUSTER_SETTINGS_VISIBILITY_CONTACTS,
    CLUSTER_SETTINGS_VISIBILITY_OFF,
};

/* What a new user's IM address is made from. */
enum cluster_settings_scheme {
    CLUSTER_SETTINGS_SCHEME_USER_ID,
    CLUSTER_SETTINGS_SCHEME_DIRECTORY_URI
};

/* Who may watch a user's busy lamp. */
enum cluster_settings_blf {
    CLUSTER_SETTINGS_BLF_CONTACTS,
    CLUSTER_SETTINGS_BLF_TEAM,
    CLUSTER_SETTINGS_BLF_EVERYONE,
};

/* The algorithms that a SIP digest challenge offers. */
enum cluster_settings_digest {
    CLUSTER_SETTINGS_DIGEST_MD5,
    CLUSTER_SETTINGS_DIGEST_SHA256,
    CLUSTER_SETTINGS_DIGEST_BOTH,
};

enum cluster_settings_keepalive {
    CLUSTER_SETTINGS_KEEPALIVE_NAT,
    CLUSTER_SETTINGS_KEEPALIVE_ALL,
    CLUSTER_SETTINGS_KEEPALIVE_OFF,
};

/* What becomes of an upload that has not been scanned. */
enum cluster_settings_unscanned { CLUSTER_SETTINGS_REFUSE, CLUSTER_SETTINGS_ACCEPT };

struct cluster_settings_scanner {
    char url[CLUSTER_SETTINGS_URL_SIZE]; /* "": none */
    uint64_t timeout_ms;
    uint64_t size_max;         /* 0: any */
    uint32_t down, unreadable; /* enum cluster_settings_unscanned */
};

/* rooms.default_*. New rooms get them through read_room_defaults(). */
struct cluster_settings_room {
    bool is_persistent, is_listed, is_members_only, is_moderated, is_non_anonymous;
    bool is_archived, may_change_subject, may_invite;
    uint32_t private_messages, occupants_max, large_above;
    char language[36];
};

struct cluster_settings_federation {
    bool is_enabled, accepts_dialback, is_with_peers;
    char allow[2048], deny[2048]; /* domains, separated by blanks */
    char ca_file[256];
    uint64_t expiry_ms;
    uint64_t rate; /* bytes per second and incoming stream */
    uint32_t queue_max;
};

/* NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): few instances; ordered by topic */
struct cluster_settings {
    uint64_t resume_window_ms;           /* xmpp.resume_window */
    uint64_t stanza_max;                 /* xmpp.stanza_max, bytes */
    uint64_t stanza_max_unauthenticated; /* bytes */
    uint64_t rate;                       /* xmpp.rate, bytes per second */
    uint64_t burst;                      /* xmpp.burst, bytes */
    uint64_t ping_after_idle_ms;         /* idle time before a client is pinged */
    uint64_t answer_within_ms;
    uint64_t unread_max;     /* xmpp.unread_max, bytes */
    uint32_t unread_stanzas; /* xmpp.unread_stanzas */
    uint64_t component_rate; /* xmpp.component_rate, bytes per second */
    uint64_t bosh_wait_ms;   /* xmpp.bosh_wait */
    uint32_t recipients_per_second;
    uint32_t cpu_ms_per_second;
    uint32_t resources_max;      /* sessions per user */
    uint32_t node_sessions;      /* capacity.node_sessions */
    uint32_t alarm_percent;      /* capacity.alarm_percent */
    uint32_t roster_max;         /* contacts per user */
    bool roster_auto_accept;     /* approve subscription requests automatically */
    bool shows_offline_phone;    /* show the phones of users who are signed out */
    bool has_temporary_presence; /* presence.temporary */
    uint32_t temporary_max;
    uint64_t temporary_lifetime_ms;
    uint64_t admin_session_lifetime_ms, audit_retention_ms;
    uint32_t block_max;        /* blocked JIDs per user */
    uint32_t inbox_max;        /* waiting messages per user */
    uint64_t spool_size_max;   /* bytes per node */
    uint64_t copy_rate;        /* replication.copy_rate, bytes per second */
    uint64_t disk_reserve;     /* replication.disk_reserve, bytes; 0: by the size of the disk */
    uint64_t scrub_rate;       /* replication.scrub_rate, bytes per second */
    uint64_t log_retention_ms; /* replication.log_retention */
    char leader_site[64];      /* replication.leader_site */
    uint64_t unreached_after_ms;         /* delay before a message counts as unreached */
    uint32_t pep_nodes_max;              /* PEP nodes per user */
    uint32_t pep_items_max;              /* items per PEP node */
    uint64_t pep_size_max;               /* published bytes per user */
    bool has_rooms;                      /* rooms.enabled */
    uint32_t rooms_create;               /* enum cluster_settings_create */
    uint32_t rooms_count_max;            /* rooms.count_max, per cluster */
    uint32_t rooms_created_per_user_max; /* rooms created by one user */
    uint32_t rooms_occupants_max;        /* people per room */
    uint32_t rooms_per_user_max;         /* rooms per session */
    uint32_t rooms_history_max;          /* history messages sent on join */
    struct cluster_settings_room room_defaults;
    struct cluster_settings_guests guests;
    bool names_nodes;                           /* failover.name_nodes */
    bool has_node_links;                        /* upload.node_links */
    uint64_t upload_max;                        /* bytes per file; 0 disables uploads */
    uint64_t upload_day_max;                    /* bytes per user and day */
    uint32_t upload_keep_days;                  /* read_upload_days() */
    char upload_url[CLUSTER_SETTINGS_URL_SIZE]; /* "": https://upload.DOMAIN:PORT */
    bool has_private_files;                     /* upload.private */
    bool has_direct_transfers;                  /* upload.direct_transfers */
    char refused_extensions[CLUSTER_SETTINGS_RESERVED_SIZE]; /* "exe tar.gz" */
    struct cluster_settings_scanner scanner;
    uint32_t archive_days;           /* 0: forever */
    bool archives_receipts;          /* archive.receipts */
    bool has_archive;                /* archive.enabled */
    bool records_all;                /* compliance.record_all */
    uint32_t grace_days;             /* read_grace() has the period that applies */
    uint32_t compliance_days;        /* 0: forever */
    bool has_messages;               /* messages.enabled */
    bool has_offline;                /* messages.offline */
    uint32_t visibility;             /* enum cluster_settings_visibility */
    uint32_t search_allowed;         /* enum cluster_settings_search */
    uint32_t search_results_max;     /* per search */
    bool has_registration;           /* registration.enabled */
    bool has_removal;                /* registration.removal */
    uint32_t registrations_per_hour; /* registration.per_hour, per IP address */
    char registration_reserved[CLUSTER_SETTINGS_RESERVED_SIZE]; /* "admin root" */
    uint32_t auth_iterations;                                   /* for newly stored passwords */
    uint32_t password_length_min;                               /* characters */
    uint32_t password_admin_length_min;
    bool password_rejects_name, password_rejects_common;
    bool admin_requires_second_factor;
    uint32_t auth_home_lookups_max;
    bool auth_plain;                /* offer PLAIN (inside TLS) */
    char auth_scram_mechanisms[64]; /* "SCRAM-SHA-1 SCRAM-SHA-256", or "none" */
    uint32_t auth_token_days;       /* token lifetime (XEP-0484); 0 disables tokens */
    uint32_t auth_device_passwords, auth_device_password_days;
    char auth_trusted_networks[CLUSTER_SETTINGS_NETWORKS_SIZE]; /* "10.0.0.0/8 192.0.2.1" */
    uint32_t log_level; /* enum log_level, for all nodes */
    char contacts[CLUSTER_SETTINGS_CONTACTS][CLUSTER_SETTINGS_CONTACT_SIZE]; /* URIs */
    char
        calls_services[CLUSTER_SETTINGS_SERVICES_SIZE]; /* "stun:192.0.2.1 turn:turn.example" */
    char calls_secret[CLUSTER_SETTINGS_SECRET_SIZE];    /* shared with the TURN servers */
    uint64_t turn_credential_lifetime_ms;
    bool has_calls, calls_relay_only;
    uint64_t oauth_access_token_lifetime_ms, oauth_refresh_token_lifetime_ms;
    char oauth_required_acr[CLUSTER_SETTINGS_URL_SIZE];
    char oauth_required_amr[CLUSTER_SETTINGS_URL_SIZE];
    uint64_t oauth_login_age_max_ms; /* 0: no limit */
    uint64_t soap_session_lifetime_ms, soap_relogin_lower_limit_ms, soap_relogin_upper_limit_ms;
    char pws_callback_networks[CLUSTER_SETTINGS_NETWORKS_SIZE];
    char pws_callback_ca_file[CLUSTER_SETTINGS_URL_SIZE];
    uint32_t pws_request_rate, pws_contacts_max;
    uint32_t im_address_scheme; /* enum cluster_settings_scheme */
    uint64_t rename_forward_ms;
    bool oauth_enabled, oauth_match_ldap_entry;
    bool uds_requires_authentication;
    bool overrides_vcard;       /* directory.override_vcard */
    uint32_t sender_per_minute; /* messages.sender_per_minute; 0: no limit */
    bool has_web_chat;
    char meeting_url[CLUSTER_SETTINGS_URL_SIZE];
    char public_url[CLUSTER_SETTINGS_ORIGIN_SIZE]; /* as written; see public_url.h */
    uint64_t peering_outage_after_ms, peering_expiry_ms;
    uint32_t peering_queue_max;
    bool peering_has_full_mesh;
    struct cluster_settings_federation federation;
    char cluster_id[CLUSTER_SETTINGS_CLUSTER_ID_SIZE]; /* cluster.id */
    char dns_servers[CLUSTER_SETTINGS_URL_SIZE];
    char check_ignored_hosts[CLUSTER_SETTINGS_SERVICES_SIZE]; /* "edge.example.com 192.0.2.1" */
    uint32_t backup_warning_days;                             /* 0: no warning */
    uint64_t sip_phone_source_timeout_ms, sip_call_expires_max_ms,
        sip_connection_expires_max_ms;
    uint64_t sip_expires_min_ms, sip_expires_max_ms;
    uint64_t sip_notify_interval_ms;
    uint64_t sip_keepalive_interval_ms;
    uint32_t sip_keepalive; /* enum cluster_settings_keepalive */
    uint32_t sip_digest;    /* enum cluster_settings_digest */
    uint32_t sip_subscriptions_max, sip_subscriptions_per_user_max;
    uint32_t sip_registrations_per_user_max;
    uint32_t sip_blf_watchers; /* enum cluster_settings_blf */
    bool sip_forwards_subscription_requests, sip_has_presence_from_registration,
        sip_has_blf_pickup;
    char sip_contact_host[CLUSTER_SETTINGS_URL_SIZE];
};

extern const struct settings_table cluster_settings_table;

/* Sets all defaults. */
void cluster_settings_reset(struct cluster_settings *s);

/* Copies the stored values over the cluster's defaults (read_defaults.h).
 * Unknown or invalid rows count as unset. Returns
 * 0, or ERR_STORAGE or ERR_CORRUPT with *s unchanged. For callers that must not act on outdated
 * values, such as those that delete data. */
[[nodiscard]] int cluster_settings_load(struct cluster_settings *s,
                                        const struct statedb_view *view);

/* The same, but a read error gives the last settings that any thread has read from this store.
 * The node loads them before it starts, so there are some; without any the process aborts. */
void cluster_settings_get(struct cluster_settings *s, const struct statedb_view *view);

/* This node's log level: the cluster's log.level if it is set, otherwise `standard`. */
enum log_level cluster_settings_log_level(const struct statedb_view *view,
                                          enum log_level standard);
