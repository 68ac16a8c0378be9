/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/channel_binding.h"

#include "base/util/err.h"

static const char *const channel_binding_names[CHANNEL_BINDING_TYPES] = {
    [CHANNEL_BINDING_TLS_EXPORTER] = "tls-exporter",
    [CHANNEL_BINDING_TLS_SERVER_END_POINT] = "tls-server-end-point",
};

const char *channel_binding_name(enum channel_binding_type type)
{
    return channel_binding_names[type];
}

enum channel_binding_type channel_binding_find(const struct channel_binding_set *set,
                                               struct span name)
{
    for (int type = CHANNEL_BINDING_NONE + 1; type < CHANNEL_BINDING_TYPES; type++)
        if (set->of[type].size && span_is(name, channel_binding_names[type]))
            return (enum channel_binding_type)type;
    return CHANNEL_BINDING_NONE;
}

bool channel_binding_is_empty(const struct channel_binding_set *set)
{
    for (int type = CHANNEL_BINDING_NONE + 1; type < CHANNEL_BINDING_TYPES; type++)
        if (set->of[type].size)
            return false;
    return true;
}

int channel_binding_put(struct channel_binding_set *set, enum channel_binding_type type,
                        struct span value)
{
    if (value.size == 0 || value.size > CHANNEL_BINDING_SIZE_MAX)
        return ERR_INVALID;
    memcpy(set->of[type].bytes, value.ptr, value.size);
    set->of[type].size = value.size;
    return 0;
}
