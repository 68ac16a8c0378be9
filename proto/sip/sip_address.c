/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/sip_address.h"

#include <ctype.h>

#include "base/util/arena.h"
#include "base/util/cleanup.h"
#include "base/util/err.h"
#include "base/util/utf8.h"
#include "proto/auth/address.h"
#include "proto/sip/sip_text.h"

/* The byte encoded by two hex digits at the start of text, or -1. */
static int uri_hex_byte(struct span text)
{
    int byte = 0;
    for (size_t i = 0; i < 2; i++) {
        if (i >= text.size || !isxdigit((uint8_t)text.ptr[i]))
            return -1;
        const int digit = tolower((uint8_t)text.ptr[i]);
        byte = byte * 16 + (digit <= '9' ? digit - '0' : digit - 'a' + 10);
    }
    return byte;
}

/* The character of the XEP-0106 escape at the start of text, or -1. */
static int uri_jid_escape(struct span text)
{
    const int byte =
        text.size > 0 && text.ptr[0] == '\\' ? uri_hex_byte(span_from(text, 1)) : -1;
    return byte > 0 && strchr(" \"&'/:<>@\\", byte) ? byte : -1;
}

int sip_address_unescape(struct span text, struct arena *arena, struct span *ret_text)
{
    char *plain = arena_zeroed(arena, text.size + 1);
    size_t size = 0;
    for (size_t i = 0; i < text.size; i++) {
        int byte = (uint8_t)text.ptr[i];
        if (byte == '%') {
            byte = uri_hex_byte(span_from(text, i + 1));
            i += 2;
        }
        if (byte < ' ' || byte == 0x7f)
            return ERR_INVALID;
        plain[size++] = (char)byte;
    }
    *ret_text = span_of(plain, size);
    return utf8_is_valid(*ret_text) ? 0 : ERR_INVALID;
}

int sip_address_from_uri(const struct sip_msg_uri *uri, struct arena *arena,
                         struct span *ret_address)
{
    CLEANUP(strbuf_done) struct strbuf text = {0};
    struct span user;
    struct address address;
    if (uri->scheme == SIP_MSG_OTHER || sip_address_unescape(uri->user, arena, &user) < 0)
        return ERR_INVALID;
    for (size_t i = 0; i < user.size; i++) {
        if (strchr(" \"&'/:<>@", user.ptr[i]) || uri_jid_escape(span_from(user, i)) >= 0)
            strbuf_printf(&text, "\\%02x", (unsigned)user.ptr[i]);
        else
            strbuf_add_byte(&text, user.ptr[i]);
    }
    if (user.size > 0)
        strbuf_add_byte(&text, '@');
    strbuf_add(&text, uri->host);
    if (address_parse_in(strbuf_span(&text), arena, &address) < 0 ||
        !address_is_bare(&address) || (user.size == 0) != (address.local.size == 0))
        return ERR_INVALID;
    *ret_address = address_bare(&address);
    return 0;
}

int sip_address_from_text(struct span uri, struct arena *arena, struct span *ret_address)
{
    struct sip_msg_uri parsed;
    const int rc = sip_msg_uri_parse(uri, arena, &parsed);
    return rc < 0 ? rc : sip_address_from_uri(&parsed, arena, ret_address);
}

static void uri_add_byte(struct strbuf *out, int byte, const char *allowed)
{
    if (byte > 0 && byte < 0x7f && (isalnum(byte) || strchr(allowed, byte)))
        strbuf_add_byte(out, (char)byte);
    else
        strbuf_printf(out, "%%%02X", (unsigned)byte);
}

void sip_address_to_uri(struct strbuf *out, struct span address)
{
    const struct span bare = address_bare_of(address), domain = address_domain_of(address);
    const struct span resource = span_from(address, bare.size + 1);
    strbuf_add(out, SPAN("sip:"));
    for (size_t i = 0; i + domain.size + 1 < bare.size; i++) {
        const int escaped = uri_jid_escape(span_from(bare, i));
        uri_add_byte(out, escaped >= 0 ? escaped : (uint8_t)bare.ptr[i], "-_.!~*'()&=+$");
        i += escaped >= 0 ? 2 : 0;
    }
    if (domain.size < bare.size)
        strbuf_add_byte(out, '@');
    address_add_ascii_domain(out, domain);
    if (resource.size > 0)
        strbuf_add(out, SPAN(";gr="));
    for (size_t i = 0; i < resource.size; i++)
        uri_add_byte(out, (uint8_t)resource.ptr[i], "-_.!~*'()[]/:&+$");
}

/* Removes the next byte from a text that is not empty, and decodes it. */
static int uri_take_byte(struct span *text, bool ignores_case)
{
    const int escaped = text->ptr[0] == '%' ? uri_hex_byte(span_from(*text, 1)) : -1;
    const int byte = escaped >= 0 ? escaped : (uint8_t)text->ptr[0];
    *text = span_from(*text, escaped >= 0 ? 3 : 1);
    return ignores_case ? tolower(byte) : byte;
}

static bool uri_part_equal(struct span a, struct span b, bool ignores_case)
{
    while (a.size > 0 && b.size > 0)
        if (uri_take_byte(&a, ignores_case) != uri_take_byte(&b, ignores_case))
            return false;
    return a.size == b.size;
}

static struct span uri_param_name(struct span param)
{
    return span_first(param, span_index(param, '='));
}

/* Whether each of these parameters has the same value among the others, or may be absent. */
static bool uri_params_agree(struct span params, struct span others)
{
    static const char *const needed[] = {"transport", "user", "ttl", "method", "maddr"};
    for (struct span param; (param = sip_text_next(&params, ';')).ptr;) {
        const struct span name = uri_param_name(param);
        struct span rest = others, other = sip_text_next(&rest, ';');
        while (other.ptr && !uri_part_equal(name, uri_param_name(other), true))
            other = sip_text_next(&rest, ';');
        if (other.ptr && !uri_part_equal(param, other, true))
            return false;
        for (size_t i = 0; !other.ptr && i < COUNT_OF(needed); i++)
            if (sip_text_is(name, needed[i]))
                return false;
    }
    return true;
}

/* Comparing is quadratic, so more parameters than any client has must be equal as text. */
static bool uri_params_equal(struct span a, struct span b)
{
    enum { PARAMS_MAX = 16 };
    size_t count = 0;
    for (struct span rest = a; count <= PARAMS_MAX && sip_text_next(&rest, ';').ptr;)
        count++;
    return count > PARAMS_MAX ? span_equal(a, b) : uri_params_agree(a, b);
}

bool sip_address_is_equivalent(const struct sip_msg_uri *a, const struct sip_msg_uri *b)
{
    return a->scheme == b->scheme && a->port == b->port &&
           uri_part_equal(a->user, b->user, false) && uri_part_equal(a->host, b->host, true) &&
           uri_params_equal(a->params, b->params) && uri_params_equal(b->params, a->params);
}
