/* SPDX-License-Identifier: Apache-2.0 */
/* The admin loop's config_watch, which all modules share. Threads: the admin loop only. */
#pragma once

#include "cluster/services/core/services_module.h"
#include "replication/config_watch.h"

struct wheel_timer;

/* It must be the first in the list of modules, so that it closes last. */
extern const struct services_module services_watch_module;

/* config_watch_await() for CONFIG_WATCH_CLUSTER. The timer lives in a module's state. */
void services_watch_await(const struct services_context *services, struct wheel_timer *timer,
                          uint64_t within_ms);
