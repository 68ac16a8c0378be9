/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/adhoc_result.h"

#include <string.h>

#include "base/util/decimal.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/core/xmpp_time.h"

static struct xml_node *result_form(struct adhoc_admin_plan *plan)
{
    if (!plan->result)
        plan->result = dataform_new(plan->arena, "result", XMPP_NS_ADMIN);
    return plan->result;
}

/* Appends a value to a field, creating the field if needed. */
static void result_add(struct adhoc_admin_plan *plan, const char *var, const char *text)
{
    struct xml_node *form = result_form(plan);
    struct xml_node *field = dataform_field(form, var);
    const struct span value = arena_copy(plan->arena, span_text(text));
    if (field)
        xml_node_add_leaf(plan->arena, field, "value", value);
    else
        (void)dataform_add_field(plan->arena, form, var, "text-multi", value);
}

static void result_add_number(struct adhoc_admin_plan *plan, const char *var, uint64_t number)
{
    result_add(plan, var, decimal_text(plan->arena, number).ptr);
}

void adhoc_result_roster(struct adhoc_admin_plan *plan, const void *answer)
{
    const Admin__ListRosterResponse *page = answer;
    struct arena *arena = plan->arena;
    struct xml_node *query =
        xml_node_add_new(arena, result_form(plan), "query", XMPP_NS_ROSTER);
    for (size_t i = 0; i < page->n_contacts; i++) {
        const Admin__Contact *c = page->contacts[i];
        struct xml_node *item = xml_node_add_new(arena, query, "item", XMPP_NS_ROSTER);
        xml_node_set(arena, item, "jid", span_text(c->contact));
        xml_node_set(arena, item, "name", c->name[0] ? span_text(c->name) : SPAN_NONE);
        xml_node_set(arena, item, "subscription", span_text(c->subscription));
        xml_node_set(arena, item, "ask", c->is_asked ? SPAN("subscribe") : SPAN_NONE);
        for (size_t k = 0; k < c->n_groups; k++)
            xml_node_add_leaf(arena, item, "group", span_text(c->groups[k]));
    }
}

static void result_add_time(struct adhoc_admin_plan *plan, const char *var, uint64_t us)
{
    char text[XMPP_TIME_SIZE];
    xmpp_time_format(us, text);
    result_add(plan, var, text);
}

/* The last login of an online user is the start of the newest session. For an offline user,
 * only the end of the last session is known. */
void adhoc_result_last(struct adhoc_admin_plan *plan, const void *answer)
{
    const ProtobufCMessage *message = answer;
    if (message->descriptor == &admin__user__descriptor) {
        const Admin__User *user = answer;
        result_add(plan, "accountjids", user->user);
        if (user->sessions == 0 && user->last_seen_us)
            result_add_time(plan, "lastlogin", user->last_seen_us);
        else if (user->sessions == 0)
            result_add(plan, "lastlogin", "never");
        return;
    }
    const Admin__ListSessionsResponse *list = answer;
    uint64_t newest_us = 0;
    for (size_t i = 0; i < list->n_sessions; i++)
        if (list->sessions[i]->since_us > newest_us)
            newest_us = list->sessions[i]->since_us;
    if (newest_us)
        result_add_time(plan, "lastlogin", newest_us);
}

void adhoc_result_stats(struct adhoc_admin_plan *plan, const void *answer)
{
    const ProtobufCMessage *message = answer;
    if (message->descriptor == &admin__user__descriptor) {
        const Admin__User *user = answer;
        result_add_number(plan, "rostersize", user->contacts);
        result_add_number(plan, "waitingmessages", user->waiting_messages);
        return;
    }
    const Admin__ListSessionsResponse *list = answer;
    for (size_t i = 0; i < list->n_sessions; i++) {
        result_add(plan, "onlineresources", list->sessions[i]->resource);
        if (list->sessions[i]->address[0])
            result_add(plan, "ipaddresses", list->sessions[i]->address);
    }
}

void adhoc_result_count(struct adhoc_admin_plan *plan, const void *answer)
{
    const Admin__UserCounts *c = answer;
    const struct {
        const char *var;
        uint64_t number;
    } counts[] = {
        [ADHOC_RESULT_REGISTERED] = {"registeredusersnum", c->registered},
        [ADHOC_RESULT_DISABLED] = {"disabledusersnum", c->disabled},
        [ADHOC_RESULT_ONLINE] = {"onlineusersnum", c->online},
        [ADHOC_RESULT_ACTIVE] = {"activeusersnum", c->active},
        [ADHOC_RESULT_IDLE] = {"idleusersnum", c->online - c->active},
    };
    result_add_number(plan, counts[plan->detail].var, counts[plan->detail].number);
}

void adhoc_result_list(struct adhoc_admin_plan *plan, const void *answer)
{
    const Admin__ListUsersResponse *page = answer;
    const char *var = plan->detail ? "disableduserjids" : "registereduserjids";
    (void)result_form(plan);
    for (size_t i = 0; i < page->n_users; i++)
        result_add(plan, var, page->users[i]->user);
    if (page->next_page_token[0])
        result_add(plan, "more", "1");
}

static bool list_has(const struct xml_node *form, const char *var, const char *user)
{
    const struct xml_node *field = dataform_field(form, var);
    const struct xml_node *value = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;
    while (value && !span_is(value->first_child->text, user))
        value = xml_node_next(value, "value", XMPP_NS_DATA);
    return value != NULL;
}

/* A user is active if at least one session is available, regardless of the others. */
static bool online_is_active(const Admin__ListSessionsResponse *list, const char *user)
{
    for (size_t i = 0; i < list->n_sessions; i++)
        if (strcmp(list->sessions[i]->user, user) == 0 && list->sessions[i]->is_online &&
            list->sessions[i]->show[0])
            return true;
    return false;
}

void adhoc_result_online(struct adhoc_admin_plan *plan, const void *answer)
{
    static const char *const vars[] = {[ADHOC_RESULT_ONLINE] = "onlineuserjids",
                                       [ADHOC_RESULT_ACTIVE] = "activeuserjids",
                                       [ADHOC_RESULT_IDLE] = "idleuserjids"};
    const Admin__ListSessionsResponse *list = answer;
    const int detail = plan->detail;
    uint32_t count = 0;

    for (size_t i = 0; i < list->n_sessions && count < plan->max; i++) {
        const char *user = list->sessions[i]->user;
        if (list_has(result_form(plan), vars[detail], user) ||
            (detail != ADHOC_RESULT_ONLINE &&
             online_is_active(list, user) != (detail == ADHOC_RESULT_ACTIVE)))
            continue;
        result_add(plan, vars[detail], user);
        count++;
    }
    if (list->has_more || count == plan->max)
        result_add(plan, "more", "1");
}
