/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/services_watch.h"

#include "cluster/services/core/services_context.h"

void services_watch_await(const struct services_context *services, struct wheel_timer *timer,
                          uint64_t within_ms)
{
    config_watch_await(services_module_state(services, &services_watch_module), timer,
                       within_ms);
}

static void *services_watch_open(struct services_context *services)
{
    return config_watch_open(services->replica, services->loop, CONFIG_WATCH_CLUSTER);
}

static void services_watch_close(void *state)
{
    config_watch_close(state);
}

const struct services_module services_watch_module = {.open = services_watch_open,
                                                      .close = services_watch_close};
