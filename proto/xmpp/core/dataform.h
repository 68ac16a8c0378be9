/* SPDX-License-Identifier: Apache-2.0 */
/* Data forms (XEP-0004) with their FORM_TYPE (XEP-0068). */
#pragma once

#include "proto/xml/xml_node.h"

/* The form inside parent, or NULL. */
struct xml_node *dataform_find(const struct xml_node *parent);

/* Value of FORM_TYPE; SPAN_NONE without one. */
struct span dataform_form_type(const struct xml_node *form, struct arena *arena);

/* Field by its var, or NULL. */
struct xml_node *dataform_field(const struct xml_node *form, const char *var);
/* First value of a field; SPAN_NONE without one. field may be NULL. */
struct span dataform_value(const struct xml_node *field, struct arena *arena);
/* The number of values in a field. Iterate over them with xml_node_child() and xml_node_next()
 * for "value". */
size_t dataform_value_count(const struct xml_node *field);
/* Parses a boolean value (3.3). Returns false for invalid text and leaves ret_ untouched. */
bool dataform_bool(struct span value, bool *ret_is_true);
/* The index of the value in words, or count if it is not found. */
unsigned dataform_choice(struct span value, const char *const *words, unsigned count);

/* A form of type "form", "submit" or "result", with FORM_TYPE. */
struct xml_node *dataform_new(struct arena *arena, const char *type, const char *form_type);
/* Appends a field; type may be NULL, value SPAN_NONE. */
struct xml_node *dataform_add_field(struct arena *arena, struct xml_node *form, const char *var,
                                    const char *type, struct span value);
struct xml_node *dataform_add_bool(struct arena *arena, struct xml_node *form, const char *var,
                                   bool is_true);
/* Appends a list field that offers these words, with words[chosen] as its value. */
struct xml_node *dataform_add_choice(struct arena *arena, struct xml_node *form,
                                     const char *var, const char *const *words, unsigned count,
                                     unsigned chosen);
/* Appends an option to a list field, after its values. */
void dataform_add_option(struct arena *arena, struct xml_node *field, struct span value);

/* A registered field whose value cannot be changed here. */
struct dataform_fixed {
    const char *var;
    /* The acceptable values, each followed by a space; a list's values in any order. */
    const char *values;
};
/* Whether each of these fields that has values in the form has only acceptable ones. */
bool dataform_keeps_fixed(const struct xml_node *form, const struct dataform_fixed *fields,
                          size_t count, struct arena *arena);
