/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the YAML file of `presencectl config`: one document for each cluster, with
 * its settings, redundancy groups and configuration objects
 * (docs/operate/configuration-file.md).
 *
 * It checks names and types, and leaves values to the server. Pure: references to files and
 * environment variables are returned, not followed. Everything lives in the arena. */
#pragma once

#include <stddef.h>

#include "base/util/arena.h"
#include "base/util/strbuf.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum { CONFIG_FILE_SIZE_MAX = 16 << 20, CONFIG_FILE_ITEMS_MAX = 100000 };

/* A value that is not in the file. One of `file` and `variable` is set. */
struct config_file_reference {
    struct config_file_reference *next;
    const struct object_field *field; /* NULL: a setting's value */
    const char *file, *variable;
    bool is_optional; /* if it is missing, the value is not set */
};

/* A setting, a group or an object. */
struct config_file_item {
    struct config_file_item *next;
    size_t line;
    char *name;
    char *value;                    /* of a setting; NULL with a reference */
    Admin__GroupRequest *group;     /* of a group */
    const struct object_kind *kind; /* of an object, like the next three */
    void *object;
    char **fields; /* those that the file sets, without references */
    size_t field_count;
    struct config_file_reference *references;
};

/* A top-level key with a list of items, which may be empty. */
struct config_file_section {
    struct config_file_section *next;
    const char *name; /* "settings", "groups" or a kind's noun */
    const struct object_kind *kind;
    struct config_file_item *items;
};

struct config_file_cluster {
    struct config_file_cluster *next;
    const char *domain, *node, *cert, *key, *ca; /* each may be NULL */
    struct config_file_section *sections;
};

/* Returns 0 and at least one cluster; or ERR_INVALID and "line N: sentence", which quotes no
 * secret. */
int config_file_parse(struct span text, struct arena *arena,
                      struct config_file_cluster **ret_clusters, struct strbuf *why);

/* The name of a GroupMode. */
const char *config_file_group_mode(Admin__GroupMode mode);
