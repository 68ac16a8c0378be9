/* SPDX-License-Identifier: Apache-2.0 */
/* What a reply needs to know of Cisco's schema to supply a tag that has no value here. Clients
 * dereference every tag that they ask for. Immutable. */
#pragma once

#include "base/util/span.h"

/* The only presence group. Subscriptions authorize access to presence. */
#define AXL_SCHEMA_PRESENCE_GROUP "Standard Presence group"

/* words: separated by spaces. */
bool axl_schema_is_in(const char *words, struct span tag);

/* Whether the tag's children are the items of a list, so that it may have none. */
bool axl_schema_is_list(struct span tag);

/* The value of a tag that is not stored: Cisco's default, "false" for a feature, or "". */
const char *axl_schema_default(struct span parent, struct span tag);
