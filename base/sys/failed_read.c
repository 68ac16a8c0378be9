/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/failed_read.h"

static _Thread_local bool failed_read_flag;
static _Thread_local uint64_t failed_read_count;

void failed_read_note(void)
{
    failed_read_flag = true;
    failed_read_count++;
}

bool failed_read_is_noted(void)
{
    return failed_read_flag;
}

void failed_read_clear(void)
{
    failed_read_flag = false;
}

uint64_t failed_read_mark(void)
{
    return failed_read_count;
}

bool failed_read_since(uint64_t mark)
{
    return failed_read_count != mark;
}
