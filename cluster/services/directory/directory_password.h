/* SPDX-License-Identifier: Apache-2.0 */
/* The policy for new local passwords: the settings password.length_min,
 * password.admin_length_min, password.reject_name and password.reject_common. It judges a
 * password as SASLprep leaves it, and accepts one that SASLprep refuses, because hashing
 * reports that. Threads: any. */
#pragma once

#include "proto/rpc/object/object_value.h"

struct cluster_settings;
struct statedb_view;

/* Loads the settings with the minimum length that applies to one account: the user with this
 * address or, for NULL, an application user. */
void directory_password_settings(const struct statedb_view *view, const char *address,
                                 struct cluster_settings *ret_settings);

/* Whether the password is allowed for the account with this user ID and IM address. Either may
 * be empty. Otherwise ret_error names the rule. */
bool directory_password_check(const struct cluster_settings *settings, struct span password,
                              const char *user_id, const char *address,
                              struct object_error *ret_error);
