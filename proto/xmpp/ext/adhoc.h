/* SPDX-License-Identifier: Apache-2.0 */
/* Ad-hoc commands (XEP-0050) with at most one form.
 *
 * The first response contains everything the second request needs, so there is no session state
 * and any node can handle the second request. */
#pragma once

#include "proto/xml/xml_node.h"
#include "proto/xmpp/core/stanza_error.h"

enum { ADHOC_SESSION_MAX = 64 }; /* bytes of a sessionid */

enum adhoc_step {
    ADHOC_ASK,    /* return the form, or execute a command that has none */
    ADHOC_RUN,    /* execute it with the submitted form */
    ADHOC_CANCEL, /* confirm the cancellation */
    ADHOC_REFUSE, /* the request is invalid */
};

struct adhoc {
    enum adhoc_step step;
    const char *fault; /* for REFUSE: the condition of XEP-0050, 4.4, or NULL */
    struct span node;
    struct span session_id;      /* SPAN_NONE: the first request */
    const struct xml_node *form; /* the submitted form, or NULL */
};

/* Reads the `<command/>` of an IQ set. */
void adhoc_parse(const struct xml_node *command, struct adhoc *ret_adhoc);

/* `<command/>` with its status: "executing", "completed" or "canceled". */
struct xml_node *adhoc_answer(struct arena *arena, const struct adhoc *adhoc,
                              struct span session_id, const char *status);
/* Adds the actions allowed after a form. */
void adhoc_add_actions(struct arena *arena, struct xml_node *command);
/* type: "info", "warn" or "error". */
void adhoc_add_note(struct arena *arena, struct xml_node *command, const char *type,
                    struct span text);

/* The `<error/>` of a refusal. */
struct xml_node *adhoc_error(struct arena *arena, const struct adhoc *adhoc);
