/* SPDX-License-Identifier: Apache-2.0 */
/* Searches an archive for a message that is being imported. */
#pragma once

#include "node/xmpp/import/import_output.h"

/* Whether the archive has the message, also as a tombstone: 1, 0 or an error of read.h.
 * Somebody may say the same twice at one time, so each stored copy stands for only one message
 * of the call. with: SPAN_NONE for a room. */
int import_archived_take(struct xep0227_import *in, const Store__MessagePut *put,
                         struct span owner, struct span with, bool is_live_only);

/* Whether the other user's archive has the message's tombstone. 1, 0 or an error. */
int import_archived_is_retracted(struct xep0227_import *in, const Store__MessagePut *put);
