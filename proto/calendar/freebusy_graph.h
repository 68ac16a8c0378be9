/* SPDX-License-Identifier: Apache-2.0 */
/* Microsoft Graph: calendar/getSchedule for 20 mailboxes at a time, with an access token from
 * the OAuth client credentials grant. The server expands recurrences and answers in UTC. */
#pragma once

#include "proto/calendar/freebusy.h"

extern const struct freebusy_protocol freebusy_graph_protocol;
