/* SPDX-License-Identifier: Apache-2.0 */
/* Exchange Web Services: GetUserAvailability for 100 mailboxes at a time, in the FreeBusy view,
 * which has no subjects. The server expands recurrences and answers in UTC. */
#pragma once

#include "proto/calendar/freebusy.h"

extern const struct freebusy_protocol freebusy_ews_protocol;
