/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/repository/target.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/util/decimal.h"
#include "base/util/utf8.h"

#define HOST_CHARACTERS TARGET_ALPHANUMERIC "-._"
#define S3_FORM         "s3:https://HOST[:PORT]/BUCKET[/PREFIX]"

/* HOST[:PORT] or [IPv6][:PORT], which a '/' follows. */
static bool target_is_server(struct span server)
{
    uint32_t port = 0;
    size_t size = strspn(server.ptr, HOST_CHARACTERS);
    if (server.ptr[0] == '[') {
        size = 1 + strspn(server.ptr + 1, "0123456789abcdefABCDEF:.");
        if (size == 1 || server.ptr[size++] != ']')
            return false;
    }
    if (size == 0 || size == server.size)
        return size > 0;
    return server.ptr[size] == ':' && decimal_u32(span_from(server, size + 1), &port) == 0 &&
           port > 0 && port <= UINT16_MAX;
}

static const char *target_parse_server(const char *text, struct target_location *l)
{
    const char *path = strchr(text, '/');
    const char *at = path ? memrchr(text, '@', (size_t)(path - text)) : NULL;
    if (!at || at == text)
        return "an SFTP target has the form sftp://USER@HOST[:PORT]/PATH";
    l->user = span_of(text, (size_t)(at - text));
    l->server = span_of(at + 1, (size_t)(path - at - 1));
    l->path = span_text(path);
    if (span_index(l->user, ':') < l->user.size)
        return "the target must not contain a password";
    return target_is_server(l->server) ? NULL : "the target's host or port is invalid";
}

bool target_is_plain_path(struct span path)
{
    for (size_t i = 0, start = 0; i <= path.size; i++) {
        if (i < path.size && path.ptr[i] != '/') {
            if (!path.ptr[i] || !strchr(HOST_CHARACTERS, path.ptr[i]))
                return false;
        } else if (span_has_prefix(SPAN(".."), span_of(path.ptr + start, i - start))) {
            return false;
        } else {
            start = i + 1;
        }
    }
    return true;
}

static const char *target_parse_s3(const char *text, struct target_location *l)
{
    l->is_plain_http = span_has_prefix(span_text(text), SPAN("http://"));
    if (!l->is_plain_http && !span_has_prefix(span_text(text), SPAN("https://")))
        return "an S3 target names its endpoint: " S3_FORM;
    text = strchr(text, '/') + 2;
    const struct span rest = span_of(text, (size_t)target_name_size(text));
    l->server = span_first(rest, span_index(rest, '/'));
    const struct span path = span_from(rest, l->server.size + 1);
    l->bucket = span_first(path, span_index(path, '/'));
    l->path = span_from(path, l->bucket.size);
    if (span_index(rest, '@') < rest.size)
        return "the target must not contain a key";
    if (!target_is_server(l->server))
        return "the target's host or port is invalid";
    if (path.size == 0)
        return "an S3 target names its bucket: " S3_FORM;
    return target_is_plain_path(path)
               ? NULL
               : "a bucket and a prefix consist of letters, digits, - _ and . between slashes";
}

const char *target_parse(const char *text, struct target_location *ret_location)
{
    struct target_location l = {.path = span_text(text)};
    if (l.path.size > TARGET_LOCATION_MAX)
        return "the target is too long";
    for (const char *c = text; *c; c++)
        if ((unsigned char)*c < ' ' || *c == '"' || *c == '\\')
            return "the target must not contain quotes, backslashes or control characters";
    const char *problem = NULL;
    if (span_has_prefix(l.path, SPAN(TARGET_SFTP_SCHEME))) {
        l.kind = TARGET_SFTP;
        problem = target_parse_server(text + strlen(TARGET_SFTP_SCHEME), &l);
    } else if (span_has_prefix(l.path, SPAN(TARGET_S3_SCHEME))) {
        l.kind = TARGET_S3;
        problem = target_parse_s3(text + strlen(TARGET_S3_SCHEME), &l);
    } else if (text[0] != '/') {
        problem =
            "the target must be an absolute path, sftp://USER@HOST[:PORT]/PATH or " S3_FORM;
    }
    if (problem)
        return problem;
    l.path.size = (size_t)target_name_size(l.path.ptr);
    *ret_location = l;
    return NULL;
}

int target_name_size(const char *location)
{
    size_t size = strlen(location);
    while (size > 0 && location[size - 1] == '/')
        size--;
    return (int)size;
}

/* Copies without cutting a character in two. */
static void target_copy_text(char *to, size_t capacity, const char *text)
{
    const size_t size = utf8_cut(span_text(text), capacity - 1).size;
    memmove(to, text, size);
    to[size] = '\0';
}

int target_fail(struct target *t, int rc, const char *hint, const char *format, ...)
{
    char text[2 * TARGET_ERROR_SIZE]; /* the former error may be an argument */
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(text, sizeof(text), format, arguments);
    va_end(arguments);
    target_copy_text(t->error, sizeof(t->error), text);
    target_copy_text(t->hint, sizeof(t->hint), hint ? hint : "");
    return rc;
}

void target_close(struct target *t)
{
    if (t->ops && t->ops->close)
        t->ops->close(t);
    t->ops = NULL;
}
