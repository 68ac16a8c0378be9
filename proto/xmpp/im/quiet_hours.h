/* SPDX-License-Identifier: Apache-2.0 */
/* The times at which a user wants no notifications. The web client publishes them as
 * <quiet until='SECONDS' from='MINUTE' to='MINUTE' days='06' zone='Asia/Seoul'/>. Pure. */
#pragma once

#include <stdint.h>

#include "proto/xml/xml_node.h"

#define QUIET_HOURS_NS "urn:presenced:quiet:0"

/* until: the end of a Do Not Disturb. from and to: minutes of each local day, perhaps across
 * midnight. days: whole days, where 0 is Sunday. quiet may be NULL; a bad value is ignored. */
bool quiet_hours_hold(const struct xml_node *quiet, uint64_t now_s);
