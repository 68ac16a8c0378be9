/* SPDX-License-Identifier: Apache-2.0 */
#include "admin/bulk/bulk_export.h"

#include "admin/bulk/bulk_contacts.h"
#include "admin/bulk/bulk_query.h"
#include "base/util/csv.h"
#include "cluster/services/directory/directory_user.h"
#include "cluster/services/jobs/job_api.h"
#include "cluster/services/object/object_rpc.h"
#include "proto/rpc/rpc_message.h"
#include "replication/read/read.h"

enum { EXPORT_PAGE_SIZE = 256 * 1024, EXPORT_PAGE_USERS = 1000 };

/* A page token is "USER" after a whole list, or "USER/CONTACT" within one. */
struct export_page {
    struct rpc_call *call;
    const struct statedb_view *view;
    struct span user, after_contact;
    struct strbuf csv, token;
    size_t user_count;
    uint32_t row_count;
    bool is_full;
    int rc;
};

static void export_split(struct span address, struct span *ret_cells)
{
    const size_t at = span_index(address, '@');
    ret_cells[0] = at < address.size ? span_first(address, at) : SPAN("");
    ret_cells[1] = at < address.size ? span_from(address, at + 1) : address;
}

static bool export_add_contact(struct span contact, const Store__RosterRow *row, void *arg)
{
    struct export_page *page = arg;
    const bool is_subscribed = row->is_to || row->is_pending_out;
    /* Such an item only records that the contact is subscribed to this user. */
    const bool is_watcher = row->is_from && !is_subscribed && !row->name[0] && !row->n_groups;
    if (!row->is_listed || is_watcher || span_compare(contact, page->after_contact) <= 0)
        return true;
    /* An import would approve a request that a local user has not answered. */
    Admin__EndUser *local = NULL;
    const bool is_wanted =
        row->is_to ||
        (row->is_pending_out &&
         directory_user_by_address(page->view, contact, &page->call->arena, &local) == 0);
    struct span cells[7] = {[4] = span_text(row->name),
                            [6] = is_wanted ? SPAN("0") : SPAN(BULK_CONTACTS_UNSUBSCRIBED)};
    export_split(page->user, &cells[0]);
    export_split(contact, &cells[2]);
    for (size_t i = 0; i == 0 || i < row->n_groups; i++) {
        cells[5] = span_text(row->n_groups ? row->groups[i] : "");
        csv_write_record(&page->csv, cells, COUNT_OF(cells));
        page->row_count++;
    }
    page->is_full = page->csv.size >= EXPORT_PAGE_SIZE;
    if (page->is_full)
        strbuf_printf(&page->token, "%.*s/%.*s", SPAN_ARG(page->user), SPAN_ARG(contact));
    return !page->is_full;
}

static int export_fill_page(struct export_page *page, struct span token)
{
    const Admin__ExportContactsRequest *request =
        RPC_CALL_REQUEST(page->call, Admin__ExportContactsRequest);
    const size_t slash = span_index(token, '/');
    page->user = span_first(token, slash);
    if (token.size == 0)
        strbuf_add_text(&page->csv, "User ID,User Domain,Contact ID,Contact Domain,Nickname,"
                                    "Group Name,State\r\n");
    int rc = 0;
    if (slash < token.size) {
        page->after_contact = span_from(token, slash + 1);
        rc = read_roster(page->view, page->user, export_add_contact, page);
        page->after_contact = SPAN_NONE;
    }
    if (rc != 0 || page->is_full)
        return rc < 0 ? rc : page->rc;
    DIRECTORY_USER_EACH (user, page->view, page->user, &rc) {
        page->user = span_text(user->address);
        if (bulk_query_matches(request->where, request->n_where, user, &page->call->arena))
            page->rc = read_roster(page->view, page->user, export_add_contact, page);
        if (!page->is_full && ++page->user_count == EXPORT_PAGE_USERS) {
            page->is_full = true;
            strbuf_add(&page->token, page->user);
        }
        if (page->is_full || page->rc != 0)
            break;
    }
    return rc < 0 ? rc : page->rc;
}

/* ---- Users ------------------------------------------------------------------------------ */

static const struct {
    const char *header, *field;
} export_columns[] = {
    {"USER ID", "name"},
    {"IM ADDRESS", "address"},
    {"STATUS", "disabled"},
    {"FIRST NAME", "first_name"},
    {"MIDDLE NAME", "middle_name"},
    {"LAST NAME", "last_name"},
    {"DISPLAY NAME", "display_name"},
    {"TITLE", "title"},
    {"DEPARTMENT", "department"},
    {"MANAGER USER ID", "manager"},
    {"TELEPHONE NUMBER", "telephone_number"},
    {"MOBILE NUMBER", "mobile_number"},
    {"HOME NUMBER", "home_number"},
    {"PAGER NUMBER", "pager_number"},
    {"MAIL ID", "mail"},
    {"DIRECTORY URI", "directory_uri"},
    {"USER PRINCIPAL NAME", "user_principal_name"},
    {"HOME CLUSTER", "home_cluster"},
    {"ENABLE USER FOR UNIFIED CM IM AND PRESENCE", "im_enabled"},
    {"INCLUDE MEETING INFORMATION IN PRESENCE", "calendar_presence"},
    {"UC SERVICE PROFILE", "service_profile"},
    {"ASSIGNED PRESENCE SERVER", "presence_server"},
    {"PUBLISH PHONE PRESENCE", "publish_phone_presence"},
    {"PRESENCE GATEWAY", "presence_gateway"},
};
enum { EXPORT_COLUMNS = COUNT_OF(export_columns) };

static struct span export_cell(const Admin__EndUser *user, const char *field,
                               struct arena *arena)
{
    const struct span text = span_text(object_value_text(user, field, 0, arena));
    if (strcmp(field, "disabled") == 0)
        return user->disabled ? SPAN("2") : SPAN("1");
    const bool is_flag = object_value_field(user, field)->type == PROTOBUF_C_TYPE_BOOL;
    return is_flag ? span_first(text, 1) : text;
}

static bool export_add_entry(struct export_page *page, const Admin__EndUser *user)
{
    const Admin__ExportUsersRequest *request =
        RPC_CALL_REQUEST(page->call, Admin__ExportUsersRequest);
    if (bulk_query_matches(request->where, request->n_where, user, &page->call->arena)) {
        struct span cells[EXPORT_COLUMNS];
        for (size_t i = 0; i < EXPORT_COLUMNS; i++)
            cells[i] = export_cell(user, export_columns[i].field, &page->call->arena);
        csv_write_record(&page->csv, cells, EXPORT_COLUMNS);
        page->row_count++;
    }
    page->is_full =
        ++page->user_count == EXPORT_PAGE_USERS || page->csv.size >= EXPORT_PAGE_SIZE;
    if (page->is_full)
        strbuf_add_text(&page->token, user->address);
    return !page->is_full;
}

static int export_fill_users(struct export_page *page, struct span token)
{
    for (size_t i = 0; token.size == 0 && i < EXPORT_COLUMNS; i++)
        strbuf_printf(&page->csv, "%s%s", export_columns[i].header,
                      i + 1 < EXPORT_COLUMNS ? "," : "\r\n");
    int rc = 0;
    DIRECTORY_USER_EACH (user, page->view, token, &rc)
        if (!export_add_entry(page, user))
            break;
    return rc;
}

/* ---- The calls -------------------------------------------------------------------------- */

/* The requests of both methods have the same fields, and so have the responses. */
static void export_answer(struct rpc_call *call, const ProtobufCMessageDescriptor *type,
                          int (*fill)(struct export_page *page, struct span token))
{
    struct export_page page = {.call = call, .view = job_api_view(call)};
    struct object_error error;
    if (!page.view)
        return;
    if (!bulk_query_check(*(Admin__UserCondition ***)object_value_at(call->request, "where"),
                          object_value_count(call->request, "where"), &error)) {
        object_rpc_fail(call, &error);
        return;
    }
    const int rc =
        fill(&page, span_text(object_value_text(call->request, "page_token", 0, NULL)));
    void *answer = rpc_message_new(&call->arena, type);
    *(char **)object_value_at(answer, "csv") = arena_text(&call->arena, strbuf_span(&page.csv));
    *(uint32_t *)object_value_at(answer, "rows") = page.row_count;
    *(char **)object_value_at(answer, "next_page_token") =
        arena_text(&call->arena, strbuf_span(&page.token));
    strbuf_done(&page.csv);
    strbuf_done(&page.token);
    if (rc < 0)
        rpc_call_fail(call, rpc_status_of_err(rc), NULL, "the store cannot be read");
    else
        rpc_call_finish(call, answer);
}

void bulk_export_contacts(struct rpc_call *call, const Admin__ExportContactsRequest *request)
{
    (void)request;
    export_answer(call, &admin__export_contacts_response__descriptor, export_fill_page);
}

void bulk_export_users(struct rpc_call *call, const Admin__ExportUsersRequest *request)
{
    (void)request;
    export_answer(call, &admin__export_users_response__descriptor, export_fill_users);
}
