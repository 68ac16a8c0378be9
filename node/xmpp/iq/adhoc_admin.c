/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/adhoc_admin.h"

#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/strbuf.h"
#include "node/xmpp/iq/adhoc_result.h"
#include "presenced/admin/v1/admin.pb-c.h"
#include "proto/auth/address.h"
#include "proto/rpc/rpc_message.h"
#include "proto/xmpp/core/dataform.h"
#include "proto/xmpp/core/xmpp_ns.h"

#define API(service, method)  "/presenced.admin.v1." service "/" method
#define ADMIN_NODE(word)      XMPP_NS_ADMIN "#" word
#define REQUEST(plan_, type_) RPC_MESSAGE_NEW((plan_)->arena, admin__##type_)

/* Form fields, as a bit mask. */
enum admin_field {
    FIELD_USER = 1,
    FIELD_USERS = 2,
    FIELD_PASSWORD = 4,
    FIELD_AGAIN = 8,
    FIELD_SUBJECT = 16,
    FIELD_TEXT = 32,
    FIELD_DAY = 64,
    FIELD_WELCOME = 128,
    FIELD_MAX = 256,
};

static const struct admin_field_row {
    const char *var, *type, *label;
    enum admin_field field;
    bool is_required;
} admin_fields[] = {
    {"accountjid", "jid-single", "User address", FIELD_USER, true},
    {"accountjids", "jid-multi", "User addresses", FIELD_USERS, true},
    {"password", "text-private", "The password", FIELD_PASSWORD, true},
    {"password-verify", "text-private", "Repeat the password", FIELD_AGAIN, true},
    {"subject", "text-single", "Subject", FIELD_SUBJECT, false},
    {"announcement", "text-multi", "Announcement text", FIELD_TEXT, true},
    {"motd", "text-multi", "Message of the day", FIELD_DAY, true},
    {"welcome", "text-multi", "Welcome message", FIELD_WELCOME, true},
    {"max_items", "list-single", "Maximum number of items", FIELD_MAX, false},
};

struct adhoc_admin {
    const char *node, *name;
    unsigned fields;
    int detail; /* variant, where several rows share an implementation */
    /* Adds the API calls. Called once, or with FIELD_USERS once per user. user is empty if the
     * form names none. */
    void (*plan)(struct adhoc_admin_plan *plan, struct span user);
    void (*show)(struct adhoc_admin_plan *plan, const void *answer);
    const char *refusal; /* for an unsupported command: the alternative */
};

/* ---- Form values ------------------------------------------------------------------------- */

static struct span form_value(const struct adhoc_admin_plan *plan, const char *var)
{
    const struct xml_node *field = plan->form ? dataform_field(plan->form, var) : NULL;
    const struct span value = dataform_value(field, plan->arena);
    return span_is_none(value) ? SPAN("") : value;
}

/* All values of a field, joined by newlines. */
static struct span form_lines(const struct adhoc_admin_plan *plan, const char *var)
{
    const struct xml_node *field = plan->form ? dataform_field(plan->form, var) : NULL;
    CLEANUP(strbuf_done) struct strbuf lines = {0};

    strbuf_add_text(&lines, "");
    for (const struct xml_node *v = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;
         v; v = xml_node_next(v, "value", XMPP_NS_DATA)) {
        if (lines.size)
            strbuf_add_byte(&lines, '\n');
        strbuf_add(&lines, xml_node_text(v, plan->arena));
    }
    return arena_copy(plan->arena, strbuf_span(&lines));
}

/* ---- API calls --------------------------------------------------------------------------- */

static void plan_call(struct adhoc_admin_plan *plan, const char *path, const void *request,
                      const ProtobufCMessageDescriptor *answer)
{
    if (plan->call_count == ADHOC_ADMIN_CALLS_MAX)
        plan->fault = "too many users for one command";
    else
        plan->calls[plan->call_count++] = (struct adhoc_admin_call){path, request, answer};
}

static void plan_password(struct adhoc_admin_plan *plan, struct span user)
{
    const bool is_new = plan->command->fields & FIELD_AGAIN;
    Admin__CreateUserRequest *create = REQUEST(plan, create_user_request);
    Admin__SetPasswordRequest *set = REQUEST(plan, set_password_request);

    if (is_new &&
        !span_equal(form_value(plan, "password"), form_value(plan, "password-verify"))) {
        plan->fault = "the passwords do not match";
        return;
    }
    create->user = set->user = arena_text(plan->arena, user);
    create->password = set->password = arena_text(plan->arena, form_value(plan, "password"));
    if (is_new)
        plan_call(plan, API("UserService", "Create"), create, &admin__user__descriptor);
    else
        plan_call(plan, API("UserService", "SetPassword"), set, &admin__user__descriptor);
}

static void plan_remove(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__RemoveUserRequest *request = REQUEST(plan, remove_user_request);
    request->user = arena_text(plan->arena, user);
    plan_call(plan, API("UserService", "Remove"), request,
              &admin__remove_user_response__descriptor);
}

static void plan_switch(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__SetUserDisabledRequest *request = REQUEST(plan, set_user_disabled_request);
    request->user = arena_text(plan->arena, user);
    request->is_disabled = plan->detail;
    plan_call(plan, API("UserService", "SetDisabled"), request, &admin__user__descriptor);
}

/* A full JID ends only that session. */
static void plan_end_session(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__EndSessionsRequest *request = REQUEST(plan, end_sessions_request);
    const size_t slash = span_index(user, '/');
    if (slash < user.size)
        request->resource = arena_text(plan->arena, span_from(user, slash + 1));
    request->user = arena_text(plan->arena, span_first(user, slash));
    plan_call(plan, API("SessionService", "End"), request,
              &admin__end_sessions_response__descriptor);
}

static void plan_roster(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__ListRosterRequest *request = REQUEST(plan, list_roster_request);
    request->user = arena_text(plan->arena, user);
    plan_call(plan, API("RosterService", "List"), request,
              &admin__list_roster_response__descriptor);
}

static void plan_user(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__GetUserRequest *request = REQUEST(plan, get_user_request);
    request->user = arena_text(plan->arena, user);
    plan_call(plan, API("UserService", "Get"), request, &admin__user__descriptor);
}

/* A token must not yield a password that opens the console or these commands. So after a token
 * login, the account is read first, and one with a role is refused. */
static void plan_new_password(struct adhoc_admin_plan *plan, struct span user)
{
    if (plan->is_token_login)
        plan_user(plan, user);
    plan_password(plan, user);
}

static void plan_check_role(struct adhoc_admin_plan *plan, const void *answer)
{
    const Admin__User *user = answer;
    if (plan->is_token_login && user->role[0])
        plan->fault = "log in with your password to set the password of a user with a role";
}

static void plan_sessions(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__ListSessionsRequest *request = REQUEST(plan, list_sessions_request);
    request->user = arena_text(plan->arena, user);
    plan_call(plan, API("SessionService", "List"), request,
              &admin__list_sessions_response__descriptor);
}

static void plan_user_and_sessions(struct adhoc_admin_plan *plan, struct span user)
{
    plan_user(plan, user);
    plan_sessions(plan, user);
}

static void plan_count(struct adhoc_admin_plan *plan, struct span user)
{
    (void)user;
    plan_call(plan, API("UserService", "Count"), REQUEST(plan, count_users_request),
              &admin__user_counts__descriptor);
}

enum { LIST_STANDARD = 100, LIST_MAX = 1000 };

static uint32_t form_max(const struct adhoc_admin_plan *plan)
{
    const char *text = arena_text(plan->arena, form_value(plan, "max_items"));
    const unsigned long requested = strtoul(text, NULL, 10);
    if (strcmp(text, "none") == 0 || requested > LIST_MAX)
        return LIST_MAX;
    return requested ? (uint32_t)requested : LIST_STANDARD;
}

static void plan_list(struct adhoc_admin_plan *plan, struct span user)
{
    Admin__ListUsersRequest *request = REQUEST(plan, list_users_request);
    (void)user;
    request->page_size = plan->max;
    request->is_disabled = plan->detail;
    plan_call(plan, API("UserService", "List"), request,
              &admin__list_users_response__descriptor);
}

/* Sends an announcement, or sets or deletes the message of the day or the welcome message.
 * `detail` selects which. */
static void plan_announce(struct adhoc_admin_plan *plan, struct span user)
{
    static const char *const vars[] = {"announcement", "motd", "welcome"};
    Admin__AnnounceRequest *request = REQUEST(plan, announce_request);
    const struct span text = form_lines(plan, vars[plan->detail]);
    (void)user;

    if (plan->command->fields && text.size == 0) {
        plan->fault = "the text is empty";
        return;
    }
    request->kind = (Admin__AnnounceRequest__Kind)plan->detail;
    request->subject = arena_text(plan->arena, form_value(plan, "subject"));
    request->text = arena_text(plan->arena, text);
    request->is_quiet = span_is(span_text(plan->command->node), ADMIN_NODE("edit-motd"));
    plan_call(plan, API("AnnouncementService", "Send"), request,
              &admin__announce_response__descriptor);
}

/* ---- Command table ----------------------------------------------------------------------- */

#define AT_THE_NODE "run systemctl restart or systemctl stop on the node's host"

static const struct adhoc_admin admin_commands[] = {
    {ADMIN_NODE("add-user"), "Add a user", FIELD_USER | FIELD_PASSWORD | FIELD_AGAIN, 0,
     plan_password, NULL, NULL},
    {ADMIN_NODE("delete-user"), "Delete users", FIELD_USERS, 0, plan_remove, NULL, NULL},
    {ADMIN_NODE("disable-user"), "Disable users", FIELD_USERS, true, plan_switch, NULL, NULL},
    {ADMIN_NODE("reenable-user"), "Re-enable users", FIELD_USERS, false, plan_switch, NULL,
     NULL},
    {ADMIN_NODE("end-user-session"), "End sessions of users", FIELD_USERS, 0, plan_end_session,
     NULL, NULL},
    {ADMIN_NODE("get-user-password"), "Get a user's password", 0, 0, NULL, NULL,
     "passwords are not stored; set a new one"},
    {ADMIN_NODE("change-user-password"), "Change a user's password",
     FIELD_USER | FIELD_PASSWORD, 0, plan_new_password, plan_check_role, NULL},
    {ADMIN_NODE("get-user-roster"), "Show users' contacts", FIELD_USERS, 0, plan_roster,
     adhoc_result_roster, NULL},
    {ADMIN_NODE("get-user-lastlogin"), "Show users' last login", FIELD_USERS, 0,
     plan_user_and_sessions, adhoc_result_last, NULL},
    {ADMIN_NODE("user-stats"), "Show user statistics", FIELD_USER, 0, plan_user_and_sessions,
     adhoc_result_stats, NULL},
    {ADMIN_NODE("get-registered-users-num"), "Number of users", 0, ADHOC_RESULT_REGISTERED,
     plan_count, adhoc_result_count, NULL},
    {ADMIN_NODE("get-disabled-users-num"), "Number of disabled users", 0, ADHOC_RESULT_DISABLED,
     plan_count, adhoc_result_count, NULL},
    {ADMIN_NODE("get-online-users-num"), "Number of users online", 0, ADHOC_RESULT_ONLINE,
     plan_count, adhoc_result_count, NULL},
    {ADMIN_NODE("get-active-users-num"), "Number of active users", 0, ADHOC_RESULT_ACTIVE,
     plan_count, adhoc_result_count, NULL},
    {ADMIN_NODE("get-idle-users-num"), "Number of idle users", 0, ADHOC_RESULT_IDLE, plan_count,
     adhoc_result_count, NULL},
    {ADMIN_NODE("get-registered-users-list"), "List of users", FIELD_MAX, false, plan_list,
     adhoc_result_list, NULL},
    {ADMIN_NODE("get-disabled-users-list"), "List of disabled users", FIELD_MAX, true,
     plan_list, adhoc_result_list, NULL},
    {ADMIN_NODE("get-online-users-list"), "List of users online", FIELD_MAX,
     ADHOC_RESULT_ONLINE, plan_sessions, adhoc_result_online, NULL},
    {ADMIN_NODE("get-active-users"), "List of active users", FIELD_MAX, ADHOC_RESULT_ACTIVE,
     plan_sessions, adhoc_result_online, NULL},
    {ADMIN_NODE("get-idle-users"), "List of idle users", FIELD_MAX, ADHOC_RESULT_IDLE,
     plan_sessions, adhoc_result_online, NULL},
    {ADMIN_NODE("announce"), "Send an announcement to online users", FIELD_SUBJECT | FIELD_TEXT,
     0, plan_announce, NULL, NULL},
    {ADMIN_NODE("set-motd"), "Set the message of the day", FIELD_SUBJECT | FIELD_DAY, 1,
     plan_announce, NULL, NULL},
    {ADMIN_NODE("edit-motd"), "Edit the message of the day", FIELD_SUBJECT | FIELD_DAY, 1,
     plan_announce, NULL, NULL},
    {ADMIN_NODE("delete-motd"), "Delete the message of the day", 0, 1, plan_announce, NULL,
     NULL},
    {ADMIN_NODE("set-welcome"), "Set the welcome message", FIELD_SUBJECT | FIELD_WELCOME, 2,
     plan_announce, NULL, NULL},
    {ADMIN_NODE("delete-welcome"), "Delete the welcome message", 0, 2, plan_announce, NULL,
     NULL},
    {ADMIN_NODE("restart"), "Restart the server", 0, 0, NULL, NULL, AT_THE_NODE},
    {ADMIN_NODE("shutdown"), "Stop the server", 0, 0, NULL, NULL, AT_THE_NODE},
};

enum { ADMIN_COMMANDS = COUNT_OF(admin_commands) };

const struct adhoc_admin *adhoc_admin_find(struct span node)
{
    for (size_t i = 0; i < ADMIN_COMMANDS; i++)
        if (span_is(node, admin_commands[i].node))
            return &admin_commands[i];
    return NULL;
}

void adhoc_admin_each(void (*each)(const char *node, const char *name, void *arg), void *arg)
{
    for (size_t i = 0; i < ADMIN_COMMANDS; i++)
        if (!admin_commands[i].refusal)
            each(admin_commands[i].node, admin_commands[i].name, arg);
}

struct xml_node *adhoc_admin_form(const struct adhoc_admin *command, struct arena *arena)
{
    static const char *const sizes[] = {"25", "50", "100", "200", "none"};
    if (!command->fields)
        return NULL;
    struct xml_node *form = dataform_new(arena, "form", XMPP_NS_ADMIN);
    xml_node_add_leaf(arena, form, "title", span_text(command->name));
    for (size_t i = 0; i < COUNT_OF(admin_fields); i++) {
        const struct admin_field_row *f = &admin_fields[i];
        if (!(command->fields & (unsigned)f->field))
            continue;
        struct xml_node *field =
            f->field == FIELD_MAX ? dataform_add_choice(arena, form, f->var, sizes, 5, 2)
                                  : dataform_add_field(arena, form, f->var, f->type, SPAN_NONE);
        xml_node_set(arena, field, "label", span_text(f->label));
        if (f->is_required)
            xml_node_add_new(arena, field, "required", XMPP_NS_DATA);
    }
    return form;
}

const char *adhoc_admin_refusal(const struct adhoc_admin *command)
{
    return command->refusal;
}

/* Only ending a session is about a resource; the other commands act on the account. */
static void plan_for(struct adhoc_admin_plan *plan, struct span user)
{
    const bool is_account = plan->command->plan != plan_end_session;
    plan->command->plan(plan, is_account ? address_bare_of(user) : user);
}

static void plan_each(struct adhoc_admin_plan *plan)
{
    const struct xml_node *field =
        plan->form ? dataform_field(plan->form, "accountjids") : NULL;
    const struct xml_node *value = field ? xml_node_child(field, "value", XMPP_NS_DATA) : NULL;

    if (!value)
        plan->fault = "name a user";
    for (; value && !plan->fault; value = xml_node_next(value, "value", XMPP_NS_DATA))
        plan_for(plan, xml_node_text(value, plan->arena));
}

void adhoc_admin_plan(struct adhoc_admin_plan *plan)
{
    const unsigned fields = plan->command->fields;

    plan->detail = plan->command->detail;
    plan->max = form_max(plan);
    if (fields & FIELD_USERS)
        plan_each(plan);
    else
        plan_for(plan, fields & FIELD_USER ? form_value(plan, "accountjid") : SPAN(""));
}

void adhoc_admin_remove(struct adhoc_admin_plan *plan, struct span user)
{
    plan_remove(plan, user);
}

void adhoc_admin_show(struct adhoc_admin_plan *plan, const void *answer)
{
    if (plan->command->show)
        plan->command->show(plan, answer);
}
