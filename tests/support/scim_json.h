/* SPDX-License-Identifier: Apache-2.0 */
/* JSON for the tables of SCIM's unit tests, in which ' stands for ". */
#pragma once

#include <jansson.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/strbuf.h"

static inline struct span scim_json_text(const char *quoted, struct arena *arena)
{
    char *text = arena_text(arena, span_text(quoted));

    for (char *at = strchr(text, '\''); at; at = strchr(at, '\''))
        *at = '"';
    return span_text(text);
}

static inline json_t *scim_json_parse(const char *quoted)
{
    CLEANUP(arena_done) struct arena arena = {0};
    return json_loads(scim_json_text(quoted, &arena).ptr, 0, NULL);
}
