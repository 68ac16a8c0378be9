/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_call.h"

#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "cluster/services/directory/directory_home.h"
#include "proto/auth/address.h"
#include "replication/apply/refusal.h"
#include "replication/commit_send.h"
#include "replication/read/read.h"
#include "replication/read/read_wall.h"
#include "replication/replica.h"

struct epas_call *epas_call_new(struct httpd_request *http)
{
    struct epas_call *call = arena_zeroed(&http->message.arena, sizeof(*call));
    call->http = http;
    call->web = http->context;
    call->view = replica_view(call->web->replica);
    call->arena = &http->message.arena;
    call->envelope.version = SOAP_ENVELOPE_12;
    return call;
}

/* The reply frees the call, so the builder is moved out of it first. */
static void epas_call_send(struct epas_call *call, int status)
{
    CLEANUP(xml_builder_done) struct xml_builder out = call->out;
    httpd_reply(call->http, status, soap_envelope_content_type(call->envelope.version),
                xml_builder_finish(&out));
}

void epas_call_reply(struct epas_call *call)
{
    epas_call_send(call, 200);
}

void epas_call_fault(struct epas_call *call, enum soap_envelope_fault fault, const char *reason)
{
    xml_builder_done(&call->out);
    call->out = (struct xml_builder){0};
    epas_call_send(call, soap_envelope_write_fault(&call->out, call->envelope.version, fault,
                                                   reason, SPAN_NONE));
}

static struct epas_status epas_status_of(int rc, const Store__Result *result)
{
    static const struct {
        enum refusal reason;
        const char *text;
    } refusals[] = {
        {REFUSAL_OVER_QUOTA, "The user's limit is reached"},
        {REFUSAL_SELF, "A user cannot list their own address"},
        {REFUSAL_REMOTE_SERVER_NOT_FOUND, "The contact's domain is not reachable"},
        {REFUSAL_WALLED, READ_WALL_TEXT},
        {REFUSAL_BLOCKED_BY_SENDER, "The contact is on the user's block list"},
    };
    if (rc == ERR_UNKNOWN)
        return (struct epas_status){EPAS_UNAVAILABLE, "The change may or may not be stored"};
    if (rc < 0)
        return (struct epas_status){EPAS_UNAVAILABLE, "The cluster cannot store changes now"};
    const Store__Result__Outcome outcome = result->n_rows ? result->rows[0] : result->outcome;
    if (outcome == STORE__RESULT__OUTCOME__DONE)
        return (struct epas_status){EPAS_OK, "success"};
    if (outcome == STORE__RESULT__OUTCOME__NOT_FOUND)
        return (struct epas_status){EPAS_NOT_FOUND, "There is no such entry"};
    if (outcome == STORE__RESULT__OUTCOME__MALFORMED)
        return (struct epas_status){EPAS_INVALID, "A name is too long, or there are too many"};
    for (size_t i = 0; i < COUNT_OF(refusals); i++)
        if (refusals[i].reason == refusal_of(result))
            return (struct epas_status){EPAS_REFUSED, refusals[i].text};
    return (struct epas_status){EPAS_REFUSED, "The change was refused"};
}

static void epas_call_answered(int rc, const Store__Result *result, void *arg)
{
    struct epas_call *call = arg;
    const struct epas_status status = epas_status_of(rc, result);
    call->committed(call, status);
}

void epas_call_propose(struct epas_call *call, const Store__Command *command,
                       void (*committed)(struct epas_call *call, struct epas_status status))
{
    call->committed = committed;
    commit_send_within(call->web->replica, call->web->loop, command, COMMIT_SEND_HTTP_MS,
                       epas_call_answered, call);
}

const char *epas_call_text(struct epas_call *call, const struct xml_node *element)
{
    struct span text = element ? xml_node_text(element, call->arena) : SPAN("");
    while (text.size > 0 && (unsigned char)text.ptr[0] <= ' ')
        text = span_from(text, 1);
    while (text.size > 0 && (unsigned char)text.ptr[text.size - 1] <= ' ')
        text.size--;
    return arena_copy(call->arena, text).ptr;
}

const char *epas_call_attribute(struct epas_call *call, const struct xml_node *element,
                                const char *name)
{
    const struct span value = element ? xml_node_attr(element, name) : SPAN_NONE;
    return value.size ? arena_text(call->arena, value) : "";
}

const char *epas_call_address(struct epas_call *call, const char *name, const char *domain)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct directory_home home;
    struct address address;
    if (strncmp(name, "sip:", strlen("sip:")) == 0)
        name += strlen("sip:");
    const bool is_address = strchr(name, '@') != NULL;
    if (!is_address && !domain[0] &&
        directory_home_find(call->view, span_text(name), call->arena, &home) > 0)
        return home.address;
    strbuf_add_text(&text, name);
    if (!is_address)
        strbuf_printf(&text, "@%s", domain[0] ? domain : strchr(call->user, '@') + 1);
    const char *spelled = address_parse_in(strbuf_span(&text), call->arena, &address) == 0 &&
                                  address_is_bare(&address)
                              ? arena_text(call->arena, address_bare(&address))
                              : NULL;
    /* A federated contact stays reachable if its address is also a user's mail address. */
    Store__RosterRow *row = NULL;
    if (spelled &&
        read_roster_item(call->view, span_text(call->user), span_text(spelled), &row) == 1)
        store__roster_row__free_unpacked(row, NULL);
    else if (directory_home_find(call->view, strbuf_span(&text), call->arena, &home) > 0)
        return home.address;
    return spelled;
}

void epas_call_close_status(struct epas_call *call, struct epas_status status)
{
    xml_builder_attr_number(&call->out, "ret-code", status.code);
    xml_builder_text(&call->out, span_text(status.text));
    xml_builder_close(&call->out);
}
