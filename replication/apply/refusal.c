/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/refusal.h"

#include <string.h>

#include "base/util/macros.h"

#define REFUSAL_ROW(name, text) [name] = (text),
static const char *const refusal_texts[] = {
    [REFUSAL_NONE] = "", [REFUSAL_UNKNOWN] = "", REFUSALS(REFUSAL_ROW)};

const char *refusal_text(enum refusal refusal)
{
    return refusal_texts[refusal];
}

enum refusal refusal_parse(const char *text)
{
    for (size_t i = 0; i < COUNT_OF(refusal_texts); i++)
        if (strcmp(text, refusal_texts[i]) == 0)
            return (enum refusal)i;
    return REFUSAL_UNKNOWN;
}
