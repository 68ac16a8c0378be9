/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/auth/sso/sso_claims.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/util/utf8.h"

enum { CLAIMS_URL_MAX = 2048, CLAIMS_NOTE_MAX = 160 };

bool sso_claims_refuse(struct sso_claims *claims, const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(claims->refusal, sizeof(claims->refusal), format, arguments);
    va_end(arguments);
    utf8_repair(claims->refusal);
    return false;
}

void sso_claims_note(struct sso_claims *claims, struct span name, struct span value)
{
    const size_t used = strlen(claims->attributes);
    char *line = claims->attributes + used;
    name = span_first(name, CLAIMS_NOTE_MAX);
    value = span_first(value, CLAIMS_NOTE_MAX);
    if (name.size == 0 || used + name.size + value.size + 3 > sizeof(claims->attributes))
        return;
    (void)snprintf(line, sizeof(claims->attributes) - used, "%.*s=%.*s\n", SPAN_ARG(name),
                   (int)value.size, value.size ? value.ptr : "");
    for (char *c = line; c[0] && c[1]; c++)
        if ((unsigned char)*c < ' ')
            *c = ' ';
    utf8_repair(line);
}

bool sso_claims_set_user(struct sso_claims *claims, const char *attribute, struct span value)
{
    if (value.size == 0 || value.size > SSO_CLAIMS_USER_MAX)
        return sso_claims_refuse(claims, "%s is empty, too long or not text", attribute);
    if (claims->user[0] && !span_is(value, claims->user))
        return sso_claims_refuse(claims, "%s has more than one value", attribute);
    (void)snprintf(claims->user, sizeof(claims->user), "%.*s", SPAN_ARG(value));
    return true;
}

bool sso_claims_is_https_url(struct span url)
{
    for (size_t i = 0; i < url.size; i++)
        if ((unsigned char)url.ptr[i] <= ' ' || (unsigned char)url.ptr[i] > '~' ||
            url.ptr[i] == '#')
            return false;
    return url.size > sizeof("https://") - 1 && url.size <= CLAIMS_URL_MAX &&
           span_has_prefix(url, SPAN("https://"));
}
