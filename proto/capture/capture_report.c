/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/capture/capture_report.h"

#include <fnmatch.h>
#include <jansson.h>
#include <stdlib.h>

#include "base/util/cleanup.h"
#include "base/util/hashmap.h"
#include "base/util/strbuf.h"
#include "proto/rpc/rpc_message.h"

#define REPORT_REFUSED  ADMIN__CAPTURE_PROBLEM__KIND__REFUSED
#define REPORT_UNKNOWN  ADMIN__CAPTURE_PROBLEM__KIND__UNKNOWN
#define REPORT_OPTIONAL ADMIN__CAPTURE_PROBLEM__KIND__OPTIONAL
#define REPORT_SUCCESS  ADMIN__CAPTURE_PROBLEM__KIND__KIND_UNSPECIFIED

enum { REPORT_FORMAT = 1 };

/* The patterns of both tables match "PROTOCOL REQUEST = RESULT". */
static const char *const report_steps[][2] = {
    {"http GET */cucm-uds/* = *", "discovery: UDS was asked"},
    {"http GET */cucm-uds/clusterUser* = 200", "discovery: the home cluster was found"},
    {"http GET */ssosp/oauth/authorize = 200", "OAuth: the login form was shown"},
    {"login oauth* = ok", "OAuth: logged in"},
    {"login sso* = ok", "single sign-on: logged in"},
    {"http GET */cucm-uds/user/* = 200", "UDS: the user's entry was read"},
    {"http GET */SP*.cnf.xml = 200", "the service profile was read"},
    {"http POST */EPASSoap/* = *", "SOAP: a request has arrived"},
    {"login epassoap* = ok", "SOAP: logged in"},
    {"http POST */EPASSoap/* get-*-config = 200", "SOAP: the configuration was read"},
    {"xmpp features = *", "XMPP: connected"},
    {"xmpp auth* = *", "XMPP: the client has begun to authenticate"},
    {"xmpp success = *", "XMPP: logged in"},
    {"xmpp iq set {*:xmpp-bind}bind = result", "XMPP: the session has begun"},
    {"xmpp resumed = *", "XMPP: a session was resumed"},
    {"xmpp iq get {jabber:iq:roster}query = result", "XMPP: the contacts were read"},
    {"xmpp presence = *", "XMPP: the user is online"},
    {"sip REGISTER = 200", "SIP: registered"},
};

#define REPORT_REPORT_IT "presenced does not implement it. Report it, with the capture's file."

/* The first row that matches an answer counts. Without one, the request was refused. */
static const struct report_outcome {
    const char *pattern;
    Admin__CaptureProblem__Kind kind;
    const char *fix;
} report_outcomes[] = {
    {"* = [123]??", REPORT_SUCCESS, ""},
    {"* = ok", REPORT_SUCCESS, ""},
    {"xmpp * = result", REPORT_SUCCESS, ""},
    {"xmpp iq get * = item-not-found", REPORT_SUCCESS, ""}, /* nothing is stored there yet */
    {"xmpp * = see-other-host", REPORT_SUCCESS, ""},
    {"http GET /favicon.ico = 404", REPORT_SUCCESS, ""},
    {"tls *", REPORT_REFUSED,
     "Import the CA's certificate on the client's computer, and use a name of the node's "
     "certificate."},
    {"http GET */SP*.cnf.xml = 404", REPORT_REFUSED,
     "Add a service profile: presencectl profile add NAME --default"},
    {"http GET */jabber-config*.xml = 404", REPORT_OPTIONAL, ""},
    {"http GET */global-settings.xml = 40[34]", REPORT_OPTIONAL, ""},
    {"http GET *.cnf.xml = 40[34]", REPORT_OPTIONAL, ""},
    {"http GET *.sgn = 40[34]", REPORT_OPTIONAL, ""},
    {"* = user-not-found", REPORT_REFUSED,
     "Give the user this name, and make this cluster the user's home cluster."},
    {"http GET */cucm-uds/user/name-???????? = 404", REPORT_REFUSED, "Add the user."},
    {"http * = 40[45]", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"* = unknown-operation", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"* = feature-not-implemented", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"xmpp iq * = service-unavailable", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"xmpp * = unsupported-stanza-type", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"xmpp * = invalid-mechanism", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"sip * = 405", REPORT_UNKNOWN, "presenced handles no calls; send them to the PBX."},
    {"sip * = 489", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"sip * = 501", REPORT_UNKNOWN, REPORT_REPORT_IT},
    {"xmpp * = host-unknown", REPORT_REFUSED,
     "Correct the domain in the client, or add it: presencectl domain add"},
    {"* = 40[17]", REPORT_REFUSED, "The client has sent no credentials that are valid."},
    {"http * /PREFIX/* = 403", REPORT_REFUSED, "See presencectl edge show."},
    {"* = 429", REPORT_REFUSED, "The client sends too many requests."},
    {"* = 503", REPORT_REFUSED, "See presencectl cluster status."},
    {"*", REPORT_REFUSED, ""},
};

struct report {
    struct arena *arena;
    struct hashmap requests; /* node, connection and ID -> the name of the client's request */
    struct hashmap problems; /* the text that the patterns match -> its problem */
    bool has_step[COUNT_OF(report_steps)];
    Admin__Capture *capture;
};

static int report_by_time(const void *a, const void *b)
{
    const Admin__CaptureRecord *one = *(void *const *)a, *other = *(void *const *)b;
    return (one->time_us > other->time_us) - (one->time_us < other->time_us);
}

/* The name of the request that a record answers, or its own. An answer without an ID belongs to
 * the last request of its stream that had none. */
static char *report_request_of(struct report *r, const Admin__CaptureRecord *record)
{
    CLEANUP(strbuf_done) struct strbuf key = {0};

    strbuf_printf(&key, "%s %s %u %s", record->protocol, record->node, record->connection,
                  strcmp(record->name, "stream") == 0 ? "" : record->id);
    if (record->is_from_client && !record->result[0])
        (void)hashmap_set(&r->requests, strbuf_span(&key), record->name);
    char *name = hashmap_find(&r->requests, strbuf_span(&key));
    return name && record->result[0] ? name : record->name;
}

/* A challenge is no problem once the same request has succeeded. */
static void report_forgive_challenges(struct report *r, struct strbuf *line, size_t result_at)
{
    for (const char *const *status = (const char *const[]){"401", "407", NULL}; *status;
         status++) {
        line->size = result_at;
        strbuf_add_text(line, *status);
        Admin__CaptureProblem *problem = hashmap_find(&r->problems, strbuf_span(line));
        if (problem)
            problem->count = 0;
    }
}

static void report_add(struct report *r, const Admin__CaptureRecord *record)
{
    CLEANUP(strbuf_done) struct strbuf line = {0};
    const struct report_outcome *outcome = report_outcomes;
    char *request = report_request_of(r, record);

    strbuf_printf(&line, "%s %s = %s", record->protocol, request, record->result);
    for (size_t i = 0; i < COUNT_OF(report_steps); i++)
        r->has_step[i] |= fnmatch(report_steps[i][0], line.data, 0) == 0;
    if (!record->result[0] || record->is_from_client)
        return;
    while (fnmatch(outcome->pattern, line.data, 0) != 0)
        outcome++;
    if (outcome->kind == REPORT_SUCCESS) {
        report_forgive_challenges(r, &line, line.size - strlen(record->result));
        return;
    }
    strbuf_add_text(&line, record->fix);
    Admin__CaptureProblem *problem = hashmap_find(&r->problems, strbuf_span(&line));
    if (!problem && r->capture->n_problems < CAPTURE_REPORT_PROBLEMS_MAX) {
        problem = RPC_MESSAGE_NEW(r->arena, admin__capture_problem);
        problem->kind = outcome->kind;
        problem->protocol = record->protocol;
        problem->request = request;
        problem->result = record->result;
        problem->fix = record->fix[0] ? record->fix : UNCONST(outcome->fix);
        r->capture->problems[r->capture->n_problems++] = problem;
        (void)hashmap_set(&r->problems, strbuf_span(&line), problem);
    }
    if (problem)
        problem->count++;
}

void capture_report_summarize(Admin__Capture *capture, struct arena *arena)
{
    struct report r = {.arena = arena, .capture = capture};
    size_t kept = 0;

    capture->problems = arena_zeroed(arena, CAPTURE_REPORT_PROBLEMS_MAX * sizeof(void *));
    capture->steps = arena_zeroed(arena, COUNT_OF(report_steps) * sizeof(char *));
    if (capture->n_records > 0)
        qsort(capture->records, capture->n_records, sizeof(void *), report_by_time);
    for (size_t i = 0; i < capture->n_records; i++)
        report_add(&r, capture->records[i]);
    for (size_t i = 0; i < COUNT_OF(report_steps); i++)
        if (r.has_step[i])
            capture->steps[capture->n_steps++] = UNCONST(report_steps[i][1]);
    for (size_t i = 0; i < capture->n_problems; i++)
        if (capture->problems[i]->count > 0)
            capture->problems[kept++] = capture->problems[i];
    capture->n_problems = kept;
    hashmap_done(&r.requests);
    hashmap_done(&r.problems);
}

/* ---- The file --------------------------------------------------------------------------- */

/* Takes over the reference. Empty texts are left out. */
static void report_add_line(struct strbuf *out, json_t *line)
{
    const char *key = NULL;
    json_t *value = NULL;
    void *next = NULL;

    json_object_foreach_safe(line, next, key, value) if (json_is_string(value) &&
                                                         json_string_length(value) == 0)(void)
        json_object_del(line, key);
    char *text = json_dumps(line, JSON_COMPACT);
    strbuf_printf(out, "%s\n", text ? text : "{}");
    free(text);
    json_decref(line);
}

char *capture_report_file(const Admin__Capture *capture, const char *version,
                          struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf out = {0};
    json_t *nodes = json_object(), *steps = json_array();

    for (size_t i = 0; i < capture->n_steps; i++)
        (void)json_array_append_new(steps, json_string(capture->steps[i]));
    report_add_line(&out, json_pack("{s:i,s:s,s:o}", "presencedCapture", REPORT_FORMAT,
                                    "version", version, "steps", steps));
    for (size_t i = 0; i < capture->n_records; i++) {
        const Admin__CaptureRecord *r = capture->records[i];
        const uint64_t after_us = r->time_us - MIN(r->time_us, capture->started_us);
        if (!json_object_get(nodes, r->node))
            (void)json_object_set_new(nodes, r->node,
                                      json_integer((json_int_t)json_object_size(nodes) + 1));
        report_add_line(
            &out,
            json_pack("{s:I,s:O,s:s,s:I,s:I,s:b,s:s,s:s,s:s,s:s,s:s}", "ms",
                      (json_int_t)(after_us / 1000), "node", json_object_get(nodes, r->node),
                      "protocol", r->protocol, "connection", (json_int_t)r->connection, "port",
                      (json_int_t)r->port, "fromClient", r->is_from_client, "name", r->name,
                      "id", r->id, "result", r->result, "text", r->text, "reply", r->reply));
    }
    json_decref(nodes);
    return arena_text(arena, strbuf_span(&out));
}
