/* SPDX-License-Identifier: Apache-2.0 */
/* SCIM's filters (RFC 7644, 3.4.2.2) and the paths of PATCH (3.5.2).
 *
 * These forms of Entra ID are accepted too: a value without quotes, a complex attribute for its
 * part "value", and `emails[type eq "work"].value eq "TEXT"`. Case is ignored only in ASCII
 * letters, and times compare as texts.
 *
 * Filters live in the arena. Resources are in the form of scim_value.h. Pure. */
#pragma once

#include "base/util/arena.h"
#include "proto/scim/scim_error.h"
#include "proto/scim/scim_schema.h"

enum {
    SCIM_FILTER_SIZE_MAX = 2048, /* bytes of a filter or path */
    SCIM_FILTER_TERMS_MAX = 32,  /* comparisons, parentheses and brackets */
};

struct scim_filter;

/* NULL after an error. */
const struct scim_filter *scim_filter_parse(const struct scim_schema *schema, struct span text,
                                            struct arena *arena, struct scim_error *error);

/* What a path of PATCH names. `filter` and `part` occur only with a multi-valued attribute. */
struct scim_filter_target {
    struct scim_schema_path path;
    const struct scim_filter *filter;         /* selects values; NULL: all */
    const struct scim_schema_attribute *part; /* of those values; NULL: the whole values */
};

bool scim_filter_parse_target(const struct scim_schema *schema, struct span text,
                              struct arena *arena, struct scim_filter_target *ret_target,
                              struct scim_error *error);

/* `object` is a resource; for a target's filter, one of the attribute's values. */
bool scim_filter_matches(const struct scim_filter *filter, const json_t *object);

/* The text that every match has in this attribute or in its part "value"; or NULL. */
const char *scim_filter_required(const struct scim_filter *filter, const char *name);

/* A text that every match has, or with *ret_is_prefix begins with, in an attribute that a
 * client sets and that is not multi-valued or part of one; or NULL. Case may differ. */
const char *scim_filter_required_text(const struct scim_filter *filter, bool *ret_is_prefix);

/* Whether the filter reads this attribute. */
bool scim_filter_reads(const struct scim_filter *filter, const char *name);

/* The number of its comparisons. */
size_t scim_filter_cost(const struct scim_filter *filter);
