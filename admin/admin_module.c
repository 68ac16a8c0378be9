/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/admin_module.h"

#include <assert.h>

#include "admin/core/admin_api.h"
#include "base/util/mem.h"

static const struct admin_module *const *modules;
static size_t module_count;

void admin_module_register(const struct admin_module *const *list, size_t count)
{
    assert(!modules || modules == list);
    if (modules)
        return;
    modules = list;
    module_count = count;
}

const struct admin_module *admin_module_at(size_t n)
{
    assert(modules);
    return n < module_count ? modules[n] : NULL;
}

void *admin_module_state(const struct admin_api *api, const struct admin_module *module)
{
    for (size_t i = 0; api->module_states && i < module_count; i++)
        if (modules[i] == module)
            return api->module_states[i];
    return NULL;
}

void admin_module_open_all(struct admin_api *api)
{
    api->module_states = mem_zeroed(module_count, sizeof(void *));
    for (size_t i = 0; i < module_count; i++)
        if (modules[i]->open)
            api->module_states[i] = modules[i]->open(api);
}

void admin_module_close_all(struct admin_api *api)
{
    for (size_t i = module_count; api->module_states && i-- > 0;)
        if (modules[i]->close)
            modules[i]->close(api->module_states[i]);
}

void admin_module_free_all(struct admin_api *api)
{
    for (size_t i = module_count; api->module_states && i-- > 0;)
        if (modules[i]->free)
            modules[i]->free(api->module_states[i]);
    free(api->module_states);
    api->module_states = NULL;
}
