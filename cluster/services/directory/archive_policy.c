/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/directory/archive_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char *const policies[] = {
    [STORE__ARCHIVE_POLICY__KIND__STANDARD] = "standard",
    [STORE__ARCHIVE_POLICY__KIND__OFF] = "off",
    [STORE__ARCHIVE_POLICY__KIND__FOREVER] = "forever",
    [STORE__ARCHIVE_POLICY__KIND__HOLD] = "hold",
};

char *archive_policy_format(struct arena *arena, const Store__ArchivePolicy *policy)
{
    char days[16];
    if (policy->kind != STORE__ARCHIVE_POLICY__KIND__DAYS)
        return arena_text(arena, span_text(policies[policy->kind]));
    (void)snprintf(days, sizeof(days), "%u", policy->days);
    return arena_text(arena, span_text(days));
}

bool archive_policy_parse(const char *text, Store__ArchivePolicy *ret_policy)
{
    char *end = NULL;
    for (size_t i = 0; i < COUNT_OF(policies); i++)
        if (policies[i] && strcmp(text, policies[i]) == 0) {
            ret_policy->kind = (Store__ArchivePolicy__Kind)i;
            return true;
        }
    const unsigned long days = text[0] >= '1' && text[0] <= '9' ? strtoul(text, &end, 10) : 0;
    ret_policy->kind = STORE__ARCHIVE_POLICY__KIND__DAYS;
    ret_policy->days = (uint32_t)days;
    return days > 0 && days <= ARCHIVE_POLICY_DAYS_MAX && *end == '\0';
}
