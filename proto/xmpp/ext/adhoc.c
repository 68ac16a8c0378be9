/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/xmpp/ext/adhoc.h"

#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

/* The step for each action, in the first request and after the form. */
static const struct adhoc_action {
    const char *name;
    enum adhoc_step first, later;
} adhoc_actions[] = {
    {"execute", ADHOC_ASK, ADHOC_RUN},      {"complete", ADHOC_REFUSE, ADHOC_RUN},
    {"next", ADHOC_REFUSE, ADHOC_RUN},      {"prev", ADHOC_REFUSE, ADHOC_ASK},
    {"cancel", ADHOC_REFUSE, ADHOC_CANCEL},
};

static const struct adhoc_action *adhoc_action_find(struct span name)
{
    for (size_t i = 0; i < COUNT_OF(adhoc_actions); i++)
        if (span_is(name, adhoc_actions[i].name))
            return &adhoc_actions[i];
    return span_is_none(name) ? &adhoc_actions[0] : NULL;
}

void adhoc_parse(const struct xml_node *command, struct adhoc *ret_adhoc)
{
    struct adhoc a = {.step = ADHOC_REFUSE,
                      .node = xml_node_attr(command, "node"),
                      .session_id = xml_node_attr(command, "sessionid")};
    const struct adhoc_action *action = adhoc_action_find(xml_node_attr(command, "action"));
    const struct xml_node *form = dataform_find(command);
    const struct span type = form ? xml_node_attr(form, "type") : SPAN_NONE;

    if (span_is(type, "submit"))
        a.form = form;
    if (!action) {
        a.fault = "malformed-action";
    } else if (a.session_id.size > ADHOC_SESSION_MAX ||
               (!span_is_none(a.session_id) && a.session_id.size == 0)) {
        a.fault = "bad-sessionid";
    } else if (form && !a.form && !span_is(type, "cancel")) {
        a.fault = "bad-payload";
    } else {
        a.step = span_is_none(a.session_id) ? action->first : action->later;
        if (span_is(type, "cancel"))
            a.step = ADHOC_CANCEL;
        else if (a.step == ADHOC_ASK && a.form)
            a.step = ADHOC_RUN; /* a client may submit the form without requesting it */
        else if (a.step == ADHOC_REFUSE)
            a.fault = "bad-action";
    }
    *ret_adhoc = a;
}

struct xml_node *adhoc_answer(struct arena *arena, const struct adhoc *adhoc,
                              struct span session_id, const char *status)
{
    struct xml_node *command = xml_node_new(arena, "command", XMPP_NS_COMMANDS);

    xml_node_set(arena, command, "node", adhoc->node);
    xml_node_set(arena, command, "sessionid", session_id);
    xml_node_set(arena, command, "status", span_text(status));
    return command;
}

void adhoc_add_actions(struct arena *arena, struct xml_node *command)
{
    struct xml_node *actions = xml_node_add_new(arena, command, "actions", XMPP_NS_COMMANDS);

    xml_node_set(arena, actions, "execute", SPAN("complete"));
    xml_node_add_new(arena, actions, "complete", XMPP_NS_COMMANDS);
}

void adhoc_add_note(struct arena *arena, struct xml_node *command, const char *type,
                    struct span text)
{
    struct xml_node *note = xml_node_add_leaf(arena, command, "note", text);

    xml_node_set(arena, note, "type", span_text(type));
}

struct xml_node *adhoc_error(struct arena *arena, const struct adhoc *adhoc)
{
    struct xml_node *error = stanza_error_node(arena, STANZA_ERROR_BAD_REQUEST, NULL);

    if (adhoc->fault)
        xml_node_add_new(arena, error, adhoc->fault, XMPP_NS_COMMANDS);
    return error;
}
