/* SPDX-License-Identifier: Apache-2.0 */
/* When a directory is synced next. Times are microseconds since 1970. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/arena.h"
#include "presenced/admin/v1/ldap.pb-c.h"

/* "2027-01-31 02:00", with optional seconds, 'T', and zone ("Z", "+01:00"); UTC without one. */
bool ldap_schedule_read_time(const char *text, uint64_t *ret_us);
char *ldap_schedule_write_time(uint64_t us, struct arena *arena);

/* Returns 0 if the directory has no interval. */
uint64_t ldap_schedule_interval_us(const Admin__LdapDirectory *directory);

/* The first scheduled time after the last sync began; it may have passed. 0: there is none. */
uint64_t ldap_schedule_next_us(const Admin__LdapDirectory *directory, uint64_t last_start_us);
