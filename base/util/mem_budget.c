/* SPDX-License-Identifier: Apache-2.0 */
#include "base/util/mem_budget.h"

#include <stdint.h>
#include <stdlib.h>

static _Thread_local size_t budget_left = SIZE_MAX;

size_t mem_budget_set(size_t size)
{
    const size_t former = budget_left;
    budget_left = size;
    return former;
}

static bool budget_charge(size_t size)
{
    if (size > budget_left)
        return false;
    if (budget_left != SIZE_MAX)
        budget_left -= size;
    return true;
}

void *mem_budget_malloc(size_t size)
{
    return budget_charge(size) ? malloc(size) : NULL;
}

void *mem_budget_realloc(void *block, size_t size)
{
    return budget_charge(size) ? realloc(block, size) : NULL;
}
