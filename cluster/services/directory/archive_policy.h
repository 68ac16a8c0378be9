/* SPDX-License-Identifier: Apache-2.0 */
/* The text form of a user's or team's archive policy. Threads: any. */
#pragma once

#include "base/util/arena.h"
#include "presenced/store/v1/store.pb-c.h"

enum { ARCHIVE_POLICY_DAYS_MAX = 36500 };

/* Formats a policy in the arena: "standard", "off", "forever", "hold", "30". */
char *archive_policy_format(struct arena *arena, const Store__ArchivePolicy *policy);

/* The inverse. Returns false for any other text. */
bool archive_policy_parse(const char *text, Store__ArchivePolicy *ret_policy);
