/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/http/http_params.h"

#include <strings.h>

#include "base/util/base64.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"

static int params_hex_digit(char c)
{
    if (c >= '0' && c <= '9')
        return c - '0';
    const int lower = c | 0x20;
    return lower >= 'a' && lower <= 'f' ? lower - 'a' + 10 : -1;
}

static bool params_is_text(struct span text)
{
    return span_index(text, '\0') == text.size && utf8_is_valid(text);
}

static struct span params_unescape(struct span text, bool is_form, struct arena *arena)
{
    char *out = arena_zeroed(arena, text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        if (text.ptr[i] != '%') {
            out[size++] = (char)(is_form && text.ptr[i] == '+' ? ' ' : text.ptr[i]);
            continue;
        }
        if (text.size - i < 3)
            return SPAN_NONE;
        const int high = params_hex_digit(text.ptr[++i]);
        const int low = params_hex_digit(text.ptr[++i]);
        if (high < 0 || low < 0)
            return SPAN_NONE;
        out[size++] = (char)(high * 16 + low);
    }
    return params_is_text(span_of(out, size)) ? span_of(out, size) : SPAN_NONE;
}

struct span http_params_decode(struct span text, struct arena *arena)
{
    return params_unescape(text, false, arena);
}

void http_params_encode(struct strbuf *out, struct span text)
{
    for (size_t i = 0; i < text.size; i++) {
        const char c = text.ptr[i];
        if ((c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
            (c && strchr("-._~", c)))
            strbuf_add_byte(out, c);
        else
            strbuf_printf(out, "%%%02X", (unsigned)(uint8_t)c);
    }
}

int http_params_find(struct span form, const char *name, struct arena *arena,
                     struct span *ret_value)
{
    struct span found = SPAN_NONE;
    *ret_value = SPAN_NONE;
    while (form.size > 0) {
        const struct span pair = span_first(form, span_index(form, '&'));
        const size_t equals = span_index(pair, '=');
        form = span_from(form, pair.size + 1);
        if (!span_is(span_first(pair, equals), name))
            continue;
        if (!span_is_none(found))
            return ERR_INVALID;
        found = params_unescape(span_from(pair, equals + 1), true, arena);
        if (span_is_none(found))
            return ERR_INVALID;
    }
    *ret_value = found;
    return !span_is_none(found);
}

/* What follows the scheme and its spaces; SPAN_NONE for another scheme. */
static struct span params_after_scheme(struct span header, struct span scheme)
{
    if (header.size <= scheme.size || strncasecmp(header.ptr, scheme.ptr, scheme.size) != 0 ||
        header.ptr[scheme.size] != ' ')
        return SPAN_NONE;
    struct span rest = span_from(header, scheme.size);
    while (rest.size > 0 && rest.ptr[0] == ' ')
        rest = span_from(rest, 1);
    while (rest.size > 0 && rest.ptr[rest.size - 1] == ' ')
        rest.size--;
    return rest;
}

static struct span params_from_latin1(struct span text, struct arena *arena)
{
    char *out = arena_zeroed(arena, 2 * text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        const unsigned byte = (uint8_t)text.ptr[i];
        if (byte >= 0x80)
            out[size++] = (char)(0xc0 | byte >> 6);
        out[size++] = (char)(byte >= 0x80 ? 0x80 | (byte & 0x3f) : byte);
    }
    return span_of(out, size);
}

struct http_params_authorization http_params_authorization_parse(struct span header,
                                                                 struct arena *arena)
{
    const struct http_params_authorization none = {0};
    const struct span token = params_after_scheme(header, SPAN("Bearer"));
    if (token.size > 0 && params_is_text(token))
        return (struct http_params_authorization){.scheme = HTTP_PARAMS_BEARER,
                                                  .secret = arena_copy(arena, token)};

    const struct span encoded = params_after_scheme(header, SPAN("Basic"));
    CLEANUP(strbuf_wipe) struct strbuf decoded = {0};
    if (encoded.size == 0 || base64_decode(&decoded, encoded) < 0)
        return none;
    struct span pair = strbuf_span(&decoded);
    if (!utf8_is_valid(pair))
        pair = params_from_latin1(pair, arena);
    const size_t colon = span_index(pair, ':');
    if (colon == pair.size || !params_is_text(pair))
        return none;
    return (struct http_params_authorization){
        .scheme = HTTP_PARAMS_BASIC,
        .user = arena_copy(arena, span_first(pair, colon)),
        .secret = arena_copy(arena, span_from(pair, colon + 1))};
}

void http_params_origin(struct strbuf *out, const char *scheme, const char *host, unsigned port)
{
    const bool is_ipv6 = strchr(host, ':') != NULL;
    strbuf_printf(out, "%s://%s%s%s:%u", scheme, is_ipv6 ? "[" : "", host, is_ipv6 ? "]" : "",
                  port);
}

struct span http_params_cookie(struct span header, const char *name)
{
    while (header.size) {
        const struct span part = span_first(header, span_index(header, ';'));
        const struct span pair = span_from(part, span_has_prefix(part, SPAN(" ")));
        const size_t equals = span_index(pair, '=');
        if (equals < pair.size && span_is(span_first(pair, equals), name))
            return span_from(pair, equals + 1);
        header = span_from(header, part.size + 1);
    }
    return SPAN_NONE;
}
