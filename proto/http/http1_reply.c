/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/http1_reply.h"

#include <llhttp.h>
#include <strings.h>

#include "base/util/err.h"
#include "base/util/mem.h"

static int reply_on_field(llhttp_t *parser, const char *at, size_t size)
{
    strbuf_add(&((struct http1_reply *)parser->data)->field, span_of(at, size));
    return 0;
}

static int reply_on_value(llhttp_t *parser, const char *at, size_t size)
{
    struct http1_reply *r = parser->data;
    if (strcasecmp(strbuf_span(&r->field).ptr, "location") == 0)
        strbuf_add(&r->location, span_of(at, size));
    return 0;
}

static int reply_on_value_end(llhttp_t *parser)
{
    strbuf_clear(&((struct http1_reply *)parser->data)->field);
    return 0;
}

static int reply_on_body(llhttp_t *parser, const char *at, size_t size)
{
    strbuf_add(&((struct http1_reply *)parser->data)->body, span_of(at, size));
    return 0;
}

static int reply_on_end(llhttp_t *parser)
{
    ((struct http1_reply *)parser->data)->is_complete = true;
    return HPE_PAUSED;
}

int http1_reply_feed(struct http1_reply *r, struct span bytes)
{
    static const llhttp_settings_t settings = {.on_header_field = reply_on_field,
                                               .on_header_value = reply_on_value,
                                               .on_header_value_complete = reply_on_value_end,
                                               .on_body = reply_on_body,
                                               .on_message_complete = reply_on_end};
    llhttp_t *parser = r->parser;

    if (!parser) {
        parser = r->parser = mem_zeroed(1, sizeof(*parser));
        llhttp_init(parser, HTTP_RESPONSE, &settings);
        parser->data = r;
    }
    r->size += bytes.size;
    if (r->size > HTTP1_REPLY_SIZE_MAX)
        return ERR_TOO_BIG;
    const llhttp_errno_t result = llhttp_execute(parser, bytes.ptr, bytes.size);
    r->status = parser->status_code;
    return r->is_complete ? 1 : result == HPE_OK ? 0 : ERR_PROTOCOL;
}

void http1_reply_done(struct http1_reply *r)
{
    free(r->parser);
    strbuf_done(&r->field);
    strbuf_wipe(&r->location);
    strbuf_wipe(&r->body);
}
