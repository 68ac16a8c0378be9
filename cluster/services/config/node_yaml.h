/* SPDX-License-Identifier: Apache-2.0 */
/* Parses YAML into a settings table and reports all errors with their positions.
 *
 * Uses libyaml events directly, because libcyaml stops at the first error and reports unknown
 * keys at the preceding value. Nested mappings correspond to dotted keys, and some keys are
 * lists. Rejects unknown and duplicate keys, aliases, tags, an empty file, a second document,
 * and numbers with a leading zero, which other parsers read as octal.
 *
 * A variable of the environment overrides its key: PRESENCED_NODE_TLS_CERT stands for tls.cert.
 * Commas or spaces separate the items of a list. An empty variable counts as unset, and one
 * with that prefix but no key is an error.
 *
 * Pure. */
#pragma once

#include <stddef.h>

#include "base/sys/settings.h"
#include "base/util/span.h"
#include "base/util/strbuf.h"

enum {
    NODE_YAML_KEYS_MAX = 128,
    NODE_YAML_NAME_MAX = 128,
    NODE_YAML_DEPTH_MAX = 8,
    NODE_YAML_LISTS = 2
};

/* A key whose value is a list of strings. add_item returns NULL or an error text. */
struct node_yaml_list {
    const char *key;
    const char *(*add_item)(void *values, struct span text);
};

struct node_yaml {
    const struct settings_table *table; /* at most NODE_YAML_KEYS_MAX keys */
    void *values;                       /* prefilled with defaults */
    struct node_yaml_list lists[NODE_YAML_LISTS];
    char *const *environment; /* like environ, or NULL */
    /* Returns NULL or an error text ("is not an IP address"). */
    const char *(*judge)(void *values, const char *key, const char *value);
    const char *const *required; /* NULL-terminated */
    size_t faults_max;
};

/* Returns 0, or ERR_INVALID with one error per line appended to ret_faults. */
int node_yaml_read(const struct node_yaml *schema, const char *file, struct span text,
                   struct strbuf *ret_faults);
