/* SPDX-License-Identifier: Apache-2.0 */
/* The attributes of SCIM's User and Group resources (RFC 7643), and the paths that name them.
 *
 * The enterprise extension is a complex attribute of a user, and its name is its URN. Names
 * compare without regard to case. Immutable; threads: any. */
#pragma once

#include "base/util/span.h"

#define SCIM_SCHEMA_ENTERPRISE "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User"

enum scim_schema_flag {
    SCIM_SCHEMA_BOOLEAN = 1, /* otherwise a text, unless it has parts */
    SCIM_SCHEMA_MULTI = 2,
    SCIM_SCHEMA_UNLIMITED = 4, /* by SCIM_SCHEMA_VALUES_MAX */
    SCIM_SCHEMA_REQUIRED = 8,
    SCIM_SCHEMA_EXACT = 16, /* caseExact */
    SCIM_SCHEMA_UNIQUE = 32,
    SCIM_SCHEMA_READ_ONLY = 64,
    SCIM_SCHEMA_WRITE_ONLY = 128,
    SCIM_SCHEMA_COMMON = 256, /* of every resource, so in no schema's document */
    SCIM_SCHEMA_NAME = 512,   /* it finds a resource, so it is one short line */
    SCIM_SCHEMA_USER_URL = 1024,
    SCIM_SCHEMA_USER_TYPE = 2048, /* its only value is "User" */
};

enum {
    SCIM_SCHEMA_VALUES_MAX = 10, /* of a multi-valued attribute */
    SCIM_SCHEMA_NAME_MAX = 256,  /* bytes */
    SCIM_SCHEMA_DEPTH_MAX = 3,   /* the extension, manager, value */
};

struct scim_schema_attribute {
    const char *name; /* NULL ends a list */
    unsigned flags;
    const struct scim_schema_attribute *parts; /* of a complex attribute */
};

struct scim_schema {
    const char *name, *endpoint, *urn; /* "User", "Users" */
    const struct scim_schema_attribute *attributes;
};

extern const struct scim_schema scim_schema_user, scim_schema_group;

/* An attribute, after those that contain it. */
struct scim_schema_path {
    const struct scim_schema_attribute *at[SCIM_SCHEMA_DEPTH_MAX];
    size_t count;
};

bool scim_schema_is_name(struct span text, const char *name);

/* NULL if the list, which may be NULL, has none of this name. */
const struct scim_schema_attribute *scim_schema_find(const struct scim_schema_attribute *list,
                                                     struct span name);

/* Resolves "[URN:]NAME[.PART]". The extension's attributes need no URN. False if it is unknown.
 */
bool scim_schema_resolve(const struct scim_schema *schema, struct span text,
                         struct scim_schema_path *ret_path);

static inline const struct scim_schema_attribute *
scim_schema_last(const struct scim_schema_path *path)
{
    return path->at[path->count - 1];
}
