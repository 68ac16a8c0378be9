/* SPDX-License-Identifier: Apache-2.0 */
/* Service administration commands (XEP-0133). Each is a table row with its data form, the admin
 * API calls that implement it, and the formatting of their responses.
 *
 * Pure: the caller (iq_command.h) makes the calls in sequence and stops at the first failure.
 * All memory comes from the arena. */
#pragma once

#include <protobuf-c/protobuf-c.h>

#include "proto/xml/xml_node.h"

enum { ADHOC_ADMIN_CALLS_MAX = 100 }; /* per command, which limits users per request */

struct adhoc_admin; /* a table row */

struct adhoc_admin_call {
    const char *path;
    const ProtobufCMessage *request;
    const ProtobufCMessageDescriptor *answer;
};

/* The API calls for a submitted form, and their result. */
struct adhoc_admin_plan {
    const struct adhoc_admin *command;
    struct arena *arena;
    const struct xml_node *form; /* NULL if the command has no form */
    int detail;                  /* variant, where several rows share an implementation */
    bool is_token_login;         /* the administrator has not logged in with a password */
    uint32_t max;                /* maximum list length */
    struct adhoc_admin_call calls[ADHOC_ADMIN_CALLS_MAX];
    size_t call_count;
    const char *fault;       /* error text if the form cannot be executed */
    struct xml_node *result; /* built from the responses so far; NULL if empty */
};

/* Finds the command for an ad-hoc node name; NULL if unknown. */
const struct adhoc_admin *adhoc_admin_find(struct span node);

/* Calls each() with the node and name of every command, in order. */
void adhoc_admin_each(void (*each)(const char *node, const char *name, void *arg), void *arg);

/* The command's form, or NULL if it has none. */
struct xml_node *adhoc_admin_form(const struct adhoc_admin *command, struct arena *arena);

/* For an unsupported command, a sentence that names the alternative; otherwise NULL. */
const char *adhoc_admin_refusal(const struct adhoc_admin *command);

/* Fills in the plan. Set command, arena and form first. */
void adhoc_admin_plan(struct adhoc_admin_plan *plan);

/* Plans the deletion of a user, without a form. */
void adhoc_admin_remove(struct adhoc_admin_plan *plan, struct span user);

/* Adds an API response to the result. */
void adhoc_admin_show(struct adhoc_admin_plan *plan, const void *answer);
