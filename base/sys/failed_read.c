/* SPDX-License-Identifier: Apache-2.0 */
#include "base/sys/failed_read.h"

static _Thread_local bool failed_read_flag;

void failed_read_note(void)
{
    failed_read_flag = true;
}

bool failed_read_is_noted(void)
{
    return failed_read_flag;
}

void failed_read_clear(void)
{
    failed_read_flag = false;
}
