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
    const char *dropped;           /* a tag for call control that had a value */
    bool has_effect;               /* beyond `fields` */
};

/* An object while it is turned into a record. */
struct axl_output {
    const struct statedb_view *view;
    struct arena *arena;
    const void *object;
    struct xml_node *record;
};

struct axl_tag {
    const char *name;           /* NULL ends a table */
    const char *field;          /* of the message; NULL without read and write: see `ignored` */
    bool is_get_only;           /* a list has it only if returnedTags names it */
    bool is_input_only;         /* any reply has it only if returnedTags names it */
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
    /* Tags for call control, separated by spaces; "*": every other tag. Provisioning tools send
     * them routinely, so they are dropped. An update that consists only of them is refused. */
    const char *ignored;
    bool is_device; /* it also has apply, reset and restart */
    /* Each may be NULL. target replaces axl_call_target(). complete runs after the tags are
     * read, and returns false after failing the call. saved ends an add or update. */
    const char *(*target)(struct axl_call *call);
    bool (*complete)(struct axl_input *in);
    axl_call_then_fn saved;
};

/* Ends with an empty row. */
extern const struct axl_entity axl_entity_table[];

/* Marks a field as set by the request and gives it a value, or a further item. Returns false
 * after failing the call. */
bool axl_entity_set(struct axl_input *in, const char *tag, const char *field, const char *text);

/* Whether a tag holds a text or a uuid, at any depth. Tools send empty tags routinely. */
bool axl_entity_has_value(const struct xml_node *element);
