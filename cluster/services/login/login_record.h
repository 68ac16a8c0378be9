/* SPDX-License-Identifier: Apache-2.0 */
/* A bounded record of recent logins, in memory.
 *
 * Successes, failures of known accounts and failures under unknown names have separate limits,
 * so a flood of one kind pushes out no other. Within a kind, each account has a small limit of
 * its own; for unknown names, each client address has. The oldest entry goes first. A repeat
 * with the same name, protocol, address and reason is counted in the existing entry.
 *
 * Single-threaded. The caller passes the time. A zeroed record is empty. */
#pragma once

#include "base/net/cidr.h"
#include "base/util/arena.h"
#include "base/util/hashmap.h"
#include "base/util/list.h"
#include "cluster/services/login/login_reason.h"

enum {
    LOGIN_RECORD_NAME_MAX = 128,    /* bytes; longer names are cut */
    LOGIN_RECORD_CLIENT_MAX = 512,  /* the same for an OAuth client with its redirect URI */
    LOGIN_RECORD_ACCOUNT_MAX = 10,  /* successes of one account, and as many failures */
    LOGIN_RECORD_ADDRESS_MAX = 50,  /* unknown names from one address or IPv6 network */
    LOGIN_RECORD_KNOWN_MAX = 50000, /* successes, and as many failures; 300 bytes each */
    LOGIN_RECORD_UNKNOWN_MAX = 5000,
    LOGIN_RECORD_KINDS = 3,
};

struct login_record_entry {
    uint64_t time_us, first_us;
    uint32_t count;
    enum login_reason reason;
    uint8_t address[CIDR_ADDRESS_SIZE];
    const char *protocol, *mechanism; /* static */
    const char *name;                 /* as typed; valid UTF-8 */
    const char *account;              /* "": unknown */
    const char
        *account_id; /* of a user (read_identity.h), whose entries it groups; else NULL */
};

struct login_record {
    struct login_record_kind {
        struct hashmap groups;                 /* by account or address */
        TAILQ_HEAD(, login_record_item) items; /* the newest first */
        size_t count;
    } kinds[LOGIN_RECORD_KINDS];
};

void login_record_done(struct login_record *record);

/* Copies the entry, whose first_us and count are ignored. Returns false for a repeat within
 * quiet_us of the last time that it returned true for this entry. */
bool login_record_add(struct login_record *record, const struct login_record_entry *entry,
                      uint64_t quiet_us);

struct login_record_query {
    const char *account; /* its ID if it has one; NULL: all */
    /* With an account: failures under these names count too, if they were nobody's then. */
    const char *const *names;
    size_t name_count;
    const char *text;           /* NULL, or a part of the name or the account */
    const struct cidr *network; /* NULL: any */
    uint64_t until_us;          /* the latest time; 0: any */
    bool is_failed_only;
    size_t max;
};

/* Copies the newest matches into the arena, newest first, and returns their count. Names
 * compare without regard to ASCII case. */
size_t login_record_find(const struct login_record *record,
                         const struct login_record_query *query, struct arena *arena,
                         struct login_record_entry **ret_entries);
