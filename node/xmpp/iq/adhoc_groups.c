/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/adhoc_groups.h"

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "node/xmpp/core/xmpp_iq.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/ext/adhoc.h"
#include "replication/apply/refusal.h"
#include "replication/read/read_contact_group.h"
#include "replication/read/read_cursor.h"

#define GROUPS_FORM_TYPE "urn:presenced:contact-groups"
#define GROUPS_ADD       GROUPS_FORM_TYPE "#add"
#define GROUPS_REMOVE    GROUPS_FORM_TYPE "#remove"

enum {
    GROUPS_OFFERED_MAX = 100,
    GROUPS_EXAMINED_MAX = 2000, /* per search */
};

bool adhoc_groups_has(struct span node)
{
    return span_is(node, GROUPS_ADD) || span_is(node, GROUPS_REMOVE);
}

static bool groups_note_any(uint64_t id, const Store__ContactGroupRow *row, void *has_any)
{
    (void)id, (void)row;
    *(bool *)has_any = true;
    return false;
}

void adhoc_groups_each(const struct xmpp_iq *iq,
                       void (*each)(const char *node, const char *name, void *arg), void *arg)
{
    bool has_any = false;

    (void)read_contact_group_search(xmpp_iq_view(iq), SPAN(""), groups_note_any, &has_any);
    if (!has_any || !iq->xmpp)
        return;
    each(GROUPS_ADD, "Add a directory group to the contact list", arg);
    each(GROUPS_REMOVE, "Remove a directory group from the contact list", arg);
}

/* ---- Forms ------------------------------------------------------------------------------ */

static struct xml_node *groups_completed(struct arena *arena, const struct adhoc *adhoc,
                                         const char *type, const char *note)
{
    struct xml_node *answer = adhoc_answer(arena, adhoc, adhoc->session_id, "completed");

    adhoc_add_note(arena, answer, type, span_text(note));
    return answer;
}

/* Returns the form's only field. */
static struct xml_node *groups_form(struct arena *arena, struct xml_node *answer,
                                    const char *var, const char *type, const char *label)
{
    struct xml_node *form = dataform_new(arena, "form", GROUPS_FORM_TYPE);
    struct xml_node *field = dataform_add_field(arena, form, var, type, SPAN_NONE);

    xml_node_set(arena, field, "label", span_text(label));
    xml_node_add(answer, form);
    return field;
}

struct groups_offer {
    struct arena *arena;
    Store__UserContactGroupsRow *mine;
    struct xml_node *field;
    size_t count, examined;
};

static void groups_offer(struct groups_offer *offer, uint64_t id,
                         const Store__ContactGroupRow *row)
{
    dataform_add_option(offer->arena, offer->field, decimal_text(offer->arena, id));
    xml_node_set(offer->arena, offer->field->last_child, "label",
                 span_text(arena_printf(offer->arena, "%s (%u)", row->options->name,
                                        row->member_count)));
    offer->count++;
}

static bool groups_offer_found(uint64_t id, const Store__ContactGroupRow *row, void *arg)
{
    struct groups_offer *offer = arg;

    if (row->member_count > 0 &&
        (row->options->is_open || read_contact_group_is_member(offer->mine, id)) &&
        !read_contact_group_is_viewer(offer->mine, id, row->options))
        groups_offer(offer, id, row);
    return offer->count < GROUPS_OFFERED_MAX && ++offer->examined < GROUPS_EXAMINED_MAX;
}

/* search: SPAN_NONE to offer the groups that the user has added. */
static void groups_ask_which(struct xmpp_iq *iq, const struct adhoc *adhoc, struct span search)
{
    const struct statedb_view *view = xmpp_iq_view(iq);
    struct xml_node *answer = adhoc_answer(iq->arena, adhoc, adhoc->session_id, "executing");
    struct groups_offer offer = {.arena = iq->arena};

    adhoc_add_actions(iq->arena, answer);
    offer.field = groups_form(iq->arena, answer, "group", "list-single", "Group");
    xml_node_add_new(iq->arena, offer.field, "required", XMPP_NS_DATA);
    int rc = read_contact_group_of(view, iq->requester, &offer.mine);
    if (rc >= 0 && !span_is_none(search))
        rc = read_contact_group_search(view, search, groups_offer_found, &offer);
    for (size_t i = 0; span_is_none(search) && offer.mine && i < offer.mine->n_added; i++) {
        READ_OWNED Store__ContactGroupRow *row = NULL;
        if (read_contact_group(view, offer.mine->added[i], &row) == 1)
            groups_offer(&offer, offer.mine->added[i], row);
    }
    store__user_contact_groups_row__free_unpacked(offer.mine, NULL);
    if (offer.count == GROUPS_OFFERED_MAX || offer.examined == GROUPS_EXAMINED_MAX)
        adhoc_add_note(iq->arena, answer, "warn", SPAN("More groups may match a longer name."));
    else if (offer.count == 0)
        answer = groups_completed(iq->arena, adhoc, "error",
                                  span_is_none(search) ? "You have not added any group."
                                                       : "No group to add has such a name.");
    if (rc < 0)
        xmpp_iq_fail(iq, STANZA_ERROR_INTERNAL_SERVER_ERROR);
    else
        xmpp_iq_result(iq, answer);
}

static void groups_ask_name(struct xmpp_iq *iq, const struct adhoc *adhoc)
{
    struct xml_node *answer = adhoc_answer(iq->arena, adhoc, adhoc->session_id, "executing");
    struct xml_node *actions = xml_node_add_new(iq->arena, answer, "actions", XMPP_NS_COMMANDS);

    xml_node_set(iq->arena, actions, "execute", SPAN("next"));
    xml_node_add_new(iq->arena, actions, "next", XMPP_NS_COMMANDS);
    (void)groups_form(iq->arena, answer, "search", "text-single", "Beginning of the name");
    xmpp_iq_result(iq, answer);
}

/* ---- Changes ---------------------------------------------------------------------------- */

/* ticket: the node and the session ID, each with a NUL, and the IQ's ticket. */
static void groups_done(struct session *s, struct span ticket, int rc,
                        const Store__Result *result)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct adhoc adhoc = {.node = span_text(ticket.ptr)};
    const bool is_done = xmpp_iq_is_done(rc, result);
    const char *note = "The contact list was changed.";

    adhoc.session_id = span_text(ticket.ptr + adhoc.node.size + 1);
    ticket = span_from(ticket, adhoc.node.size + adhoc.session_id.size + 2);
    if (rc < 0) {
        xmpp_iq_done(s, ticket, rc, result);
        return;
    }
    if (!is_done && refusal_of(result) == REFUSAL_OVER_QUOTA)
        note = "The contact list is full, or has too many groups.";
    else if (!is_done && result->outcome == STORE__RESULT__OUTCOME__REFUSED)
        note = "This group is in the contact list of all its members.";
    else if (!is_done)
        note = "There is no such group.";
    xmpp_iq_accept(s, ticket,
                   groups_completed(&arena, &adhoc, is_done ? "info" : "error", note));
}

static void groups_change(struct xmpp_iq *iq, const struct adhoc *adhoc, struct span group)
{
    CLEANUP(strbuf_done) struct strbuf ticket = {0}, request = {0};
    uint64_t id = 0;

    if (decimal_u64(group, &id) != 0 || id == 0) {
        xmpp_iq_fail_with(iq, adhoc_error(iq->arena, &(struct adhoc){.fault = "bad-payload"}));
        return;
    }
    xmpp_iq_ticket(iq, &request);
    strbuf_add(&ticket, adhoc->node);
    strbuf_add_byte(&ticket, '\0');
    strbuf_add(&ticket, adhoc->session_id);
    strbuf_add_byte(&ticket, '\0');
    strbuf_add(&ticket, strbuf_span(&request));
    session_roster_group(iq->xmpp->session, iq->n, id, span_is(adhoc->node, GROUPS_REMOVE),
                         strbuf_span(&ticket), groups_done);
}

void adhoc_groups_handle(struct xmpp_iq *iq, const struct adhoc *adhoc)
{
    const struct xml_node *form = adhoc->step == ADHOC_RUN ? adhoc->form : NULL;
    const struct span group =
        dataform_value(form ? dataform_field(form, "group") : NULL, iq->arena);
    const struct span search =
        dataform_value(form ? dataform_field(form, "search") : NULL, iq->arena);

    if (adhoc->step == ADHOC_CANCEL)
        xmpp_iq_result(iq, adhoc_answer(iq->arena, adhoc, adhoc->session_id, "canceled"));
    else if (!span_is_none(group))
        groups_change(iq, adhoc, group);
    else if (span_is(adhoc->node, GROUPS_REMOVE))
        groups_ask_which(iq, adhoc, SPAN_NONE);
    else if (form)
        groups_ask_which(iq, adhoc, span_is_none(search) ? SPAN("") : search);
    else
        groups_ask_name(iq, adhoc);
}
