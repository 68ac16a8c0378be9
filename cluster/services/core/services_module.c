/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/services_module.h"

#include <assert.h>

#include "base/util/mem.h"
#include "cluster/services/core/services_context.h"

static const struct services_module *const *modules;
static size_t module_count;

void services_module_register(const struct services_module *const *list, size_t count)
{
    assert(!modules || modules == list);
    if (modules)
        return;
    modules = list;
    module_count = count;
}

const struct services_module *services_module_at(size_t n)
{
    assert(modules);
    return n < module_count ? modules[n] : NULL;
}

void *services_module_state(const struct services_context *services,
                            const struct services_module *module)
{
    for (size_t i = 0; services->module_states && i < module_count; i++)
        if (modules[i] == module)
            return services->module_states[i];
    return NULL;
}

void services_module_open_all(struct services_context *services)
{
    services->module_states = mem_zeroed(module_count, sizeof(void *));
    for (size_t i = 0; i < module_count; i++)
        if (modules[i]->open)
            services->module_states[i] = modules[i]->open(services);
}

void services_module_close_all(struct services_context *services)
{
    for (size_t i = module_count; services->module_states && i-- > 0;)
        if (modules[i]->close)
            modules[i]->close(services->module_states[i]);
}

void services_module_free_all(struct services_context *services)
{
    for (size_t i = module_count; services->module_states && i-- > 0;)
        if (modules[i]->free)
            modules[i]->free(services->module_states[i]);
    free(services->module_states);
    services->module_states = NULL;
}
