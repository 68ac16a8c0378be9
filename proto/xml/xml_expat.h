/* SPDX-License-Identifier: Apache-2.0 */
/* The expat functions that newer versions replace: the hash salt in 2.8, positions in 2.9. */
#pragma once

#define XML_DTD 1 /* otherwise expat.h hides the entity expansion limits */
#define XML_GE  1
#include <expat.h>
#include <stdint.h>
#include <string.h>

#define XML_EXPAT_VERSION (XML_MAJOR_VERSION * 100 + XML_MINOR_VERSION)

#if XML_EXPAT_VERSION >= 209
#define XML_EXPAT_CURRENT(what, parser) ((int64_t)XML_GetCurrent##what##64(parser))
#else
#define XML_EXPAT_CURRENT(what, parser) ((int64_t)XML_GetCurrent##what(parser))
#endif

static inline void xml_expat_set_salt(XML_Parser parser, unsigned long salt)
{
#if XML_EXPAT_VERSION >= 208
    uint8_t bytes[16] = {0};
    memcpy(bytes, &salt, sizeof(salt));
    (void)XML_SetHashSalt16Bytes(parser, bytes);
#else
    (void)XML_SetHashSalt(parser, salt);
#endif
}
