/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sasl_bearer.h"

#include <strings.h>

#include "base/util/err.h"

/* Removes the text before the separator, and the separator, from *rest. SPAN_NONE if there is
 * no separator. */
static struct span bearer_take_until(struct span *rest, char separator)
{
    const size_t size = span_index(*rest, separator);
    if (size == rest->size)
        return SPAN_NONE;
    const struct span taken = span_first(*rest, size);
    *rest = span_from(*rest, size + 1);
    return taken;
}

/* RFC 5801, 4: "=2C" is a comma and "=3D" an equals sign. */
static int bearer_unescape_name(struct span name, struct strbuf *out)
{
    for (size_t i = 0; i < name.size; i++) {
        const struct span escape = span_first(span_from(name, i), 3);
        if (name.ptr[i] != '=') {
            strbuf_add_byte(out, name.ptr[i]);
            continue;
        }
        if (!span_is(escape, "=2C") && !span_is(escape, "=3D"))
            return ERR_INVALID;
        strbuf_add_byte(out, span_is(escape, "=2C") ? ',' : '=');
        i += 2;
    }
    return 0;
}

static int bearer_read_credentials(struct span value, struct span *ret_token)
{
    const struct span scheme = SPAN("Bearer ");
    if (value.size > 0 &&
        (value.size < scheme.size || strncasecmp(value.ptr, scheme.ptr, scheme.size) != 0))
        return ERR_INVALID;
    *ret_token = span_from(value, scheme.size);
    while (span_has_prefix(*ret_token, SPAN(" ")))
        *ret_token = span_from(*ret_token, 1);
    return 0;
}

int sasl_bearer_oauth_parse(struct span message, struct strbuf *ret_name,
                            struct span *ret_token)
{
    const struct span flag = bearer_take_until(&message, ',');
    const struct span authzid = bearer_take_until(&message, ',');
    if ((!span_is(flag, "n") && !span_is(flag, "y")) || span_is_none(authzid) ||
        (authzid.size > 0 && !span_has_prefix(authzid, SPAN("a="))) ||
        !span_has_prefix(message, SPAN("\x01")))
        return ERR_INVALID;
    message = span_from(message, 1);
    struct span credentials = SPAN_NONE;
    while (!span_is(message, "\x01")) {
        struct span value = bearer_take_until(&message, '\x01');
        const struct span key = bearer_take_until(&value, '=');
        if (key.size == 0 || (span_is(key, "auth") && !span_is_none(credentials)))
            return ERR_INVALID;
        if (span_is(key, "auth"))
            credentials = value;
    }
    if (span_is_none(credentials) || bearer_read_credentials(credentials, ret_token) < 0)
        return ERR_INVALID;
    return bearer_unescape_name(span_from(authzid, 2), ret_name);
}

int sasl_bearer_vtg_parse(struct span message, struct strbuf *ret_name, struct span *ret_token)
{
    struct span name = bearer_take_until(&message, '\0');
    if (!span_is(bearer_take_until(&name, '='), "userid") || name.size == 0 ||
        !span_is(bearer_take_until(&message, '='), "token") || message.size == 0)
        return ERR_INVALID;
    strbuf_add(ret_name, name);
    *ret_token = message;
    return 0;
}
