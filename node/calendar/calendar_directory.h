/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps the calendar servers and their users in sync with the local replica.
 *
 * A user's mailbox is the mail address, else the directory URI, else the IM address. Its server
 * is the one that lists its domain, else the one that lists none. */
#pragma once

#include "node/calendar/calendar_context.h"

/* Applies changes of servers, users and nodes. It reads the whole directory, so unless
 * is_urgent it takes at most a tenth of the thread's time. */
void calendar_directory_sync(struct calendar_context *context, bool is_urgent);
