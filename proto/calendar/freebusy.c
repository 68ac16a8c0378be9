/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/calendar/freebusy.h"

#include <stdarg.h>
#include <stdio.h>
#include <strings.h>

#include "base/util/utf8.h"
#include "proto/calendar/freebusy_caldav.h"
#include "proto/calendar/freebusy_ews.h"
#include "proto/calendar/freebusy_graph.h"

const struct freebusy_protocol *freebusy_protocol_of(const char *type)
{
    static const struct freebusy_protocol *const protocols[] = {
        &freebusy_graph_protocol, &freebusy_ews_protocol, &freebusy_caldav_protocol};

    for (size_t i = 0; i < COUNT_OF(protocols); i++)
        if (strcmp(protocols[i]->type, type) == 0)
            return protocols[i];
    return NULL;
}

__attribute__((format(printf, 2, 0))) static const char *
freebusy_format(struct freebusy *poll, const char *format, va_list arguments)
{
    char text[FREEBUSY_ERROR_MAX + 1];

    (void)vsnprintf(text, sizeof(text), format, arguments);
    utf8_repair(text);
    for (char *c = text; *c; c++)
        if ((unsigned char)*c < ' ')
            *c = ' ';
    return arena_text(&poll->arena, span_text(text));
}

const char *freebusy_error(struct freebusy *poll, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const char *text = freebusy_format(poll, format, arguments);
    va_end(arguments);
    return text;
}

void freebusy_fail(struct freebusy *poll, enum freebusy_state state, const char *format, ...)
{
    va_list arguments;

    va_start(arguments, format);
    const char *text = freebusy_format(poll, format, arguments);
    va_end(arguments);
    poll->state = state;
    if (state == FREEBUSY_DONE)
        poll->mailboxes[0].error = text;
    else
        poll->error = text;
}

struct span freebusy_origin(const char *url)
{
    const size_t start = strlen("https://");

    if (strncmp(url, "https://", start) != 0)
        return SPAN("");
    const size_t size = strcspn(url + start, "/?#@{ \\");
    const char next = url[start + size];
    return size > 0 && (!next || next == '/') ? span_of(url, start + size) : SPAN("");
}

static struct span freebusy_without_default_port(struct span origin)
{
    const size_t size = origin.size - strlen(":443");
    return origin.size > strlen(":443") && span_is(span_from(origin, size), ":443")
               ? span_first(origin, size)
               : origin;
}

const char *freebusy_resolve(struct freebusy *poll, struct span link)
{
    const struct span own = freebusy_without_default_port(freebusy_origin(poll->request.url));
    const size_t prefix_size = span_has_prefix(link, SPAN("/")) ? own.size : 0;

    if (link.size == 0)
        return NULL;
    char *url = arena_zeroed(&poll->arena, prefix_size + link.size + 1);
    memcpy(url, own.ptr, prefix_size);
    memcpy(url + prefix_size, link.ptr, link.size);
    const struct span other = freebusy_without_default_port(freebusy_origin(url));
    return other.size == own.size && strncasecmp(other.ptr, own.ptr, own.size) == 0 ? url
                                                                                    : NULL;
}

void freebusy_begin(struct freebusy *poll)
{
    poll->protocol = freebusy_protocol_of(poll->server->type);
    poll->state = FREEBUSY_SEND;
    for (size_t i = 0; i < poll->mailbox_count; i++)
        poll->mailboxes[i].busy.window = poll->mailboxes[i].away.window = poll->window;
    poll->protocol->begin(poll);
}

void freebusy_read(struct freebusy *poll, const struct freebusy_response *response)
{
    poll->retry_after_s = response->retry_after_s;
    poll->request_count++;
    if (response->status == 429 || response->status == 503)
        freebusy_fail(poll, FREEBUSY_THROTTLED, "the server is throttling (HTTP %d)",
                      response->status);
    else if (response->status == 401 && !poll->protocol->uses_token)
        freebusy_fail(poll, FREEBUSY_UNAUTHORIZED, "the server refuses %s (HTTP 401)",
                      strcmp(poll->server->authentication, "negotiate") == 0
                          ? "Kerberos, or this node got no ticket with its client keytab"
                          : "the user, password or authentication scheme");
    else
        poll->protocol->read(poll, response);
    poll->may_be_mailbox =
        !poll->is_asking_token && poll->protocol->may_be_mailbox(poll->state, response->status);
    if (poll->state == FREEBUSY_SEND && poll->request_count == FREEBUSY_REQUESTS_MAX)
        freebusy_fail(poll, poll->mailbox_count > 1 ? FREEBUSY_FAILED : FREEBUSY_DONE,
                      "the poll needs more than %d requests", FREEBUSY_REQUESTS_MAX);
}
