/* SPDX-License-Identifier: Apache-2.0 */
/* Parses YAML into a settings table and reports all errors with their positions.
 *
 * Uses libyaml events directly, because libcyaml stops at the first error and reports unknown
 * keys at the preceding value. Nested mappings correspond to dotted keys, and one key may be a
 * list. Rejects unknown and duplicate keys, aliases, tags, an empty file, a second document,
 * and numbers with a leading zero, which other parsers read as octal.
 *
 * Pure. */
#pragma once

#include <stddef.h>

#include "base/sys/settings.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum { NODE_YAML_KEYS_MAX = 128, NODE_YAML_NAME_MAX = 128, NODE_YAML_DEPTH_MAX = 8 };

struct node_yaml {
    const struct settings_table *table; /* at most NODE_YAML_KEYS_MAX keys */
    void *values;                       /* prefilled with defaults */
    const char *list_key;               /* the one key whose value is a list of strings */
    /* Both return NULL or an error text ("is not an IP address"). */
    const char *(*add_item)(void *values, struct span text);
    const char *(*judge)(void *values, const char *key, const char *value);
    const char *const *required; /* NULL-terminated */
    size_t faults_max;
};

/* Returns 0, or ERR_INVALID with one error per line appended to ret_faults. */
int node_yaml_read(const struct node_yaml *schema, const char *file, struct span text,
                   struct strbuf *ret_faults);
