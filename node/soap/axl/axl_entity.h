/* SPDX-License-Identifier: Apache-2.0 */
/* How the kinds of configuration objects appear in AXL. One axl_entity gives a kind its add,
 * get, list, update and remove operations (get and update for a singleton).
 *
 * Types, references, secrets and read-only fields follow from the kind. Immutable. */
#pragma once

#include "node/soap/axl/axl_call.h"
#include "proto/rpc/object/object_kind.h"

enum { AXL_ENTITY_FIELDS_MAX = 64 };

/* A create or update request while it is read. */
struct axl_input {
    struct axl_call *call;
    void *object;
    char *fields[AXL_ENTITY_FIELDS_MAX]; /* the fields that the request sets */
    size_t field_count;
    const struct xml_node *parent; /* holds the tags */
};

/* An object while it is turned into a record. */
struct axl_output {
    struct arena *arena;
    const void *object;
    struct xml_node *record;
};

struct axl_tag {
    const char *name;           /* NULL ends a table */
    const char *field;          /* of the message */
    bool is_get_only;           /* not part of list replies */
    bool is_input_only;         /* not in Cisco's schema, so no reply has it */
    const char *add_default;    /* where AXL's default differs from the kind's */
    const char *const *choices; /* pairs of AXL's and our spelling, ended by NULL */
    /* For a tag that is not a plain copy of its field; without read it is read-only. read
     * returns false after failing the call. */
    void (*write)(const struct axl_output *out, const struct axl_tag *tag);
    bool (*read)(struct axl_input *in, const struct axl_tag *tag,
                 const struct xml_node *element);
};

struct axl_entity {
    const char *name;    /* in operations: "ServiceProfile" */
    const char *element; /* "serviceProfile" */
    const char *key;     /* the tag with the object's name; NULL for a singleton */
    const char *new_key; /* the tag that renames it */
    const struct object_kind *kind;
    const struct axl_tag *tags; /* in the order of the schema */
    /* Tags of features that this product does not have, separated by spaces. Provisioning tools
     * send them routinely, so they are accepted and dropped. "*": every other tag. */
    const char *ignored;
};

/* Ends with an empty row. */
extern const struct axl_entity axl_entity_table[];

/* Marks a field as set by the request and gives it a value, or a further item. Returns false
 * after failing the call. */
bool axl_entity_set(struct axl_input *in, const char *tag, const char *field, const char *text);
