/* SPDX-License-Identifier: Apache-2.0 */
/* Decides what a merge adds, other than archived messages. Each import leaves a digest of every
 * item that it stores or finds (read_source.h). If a later merge misses such an item, the user
 * has deleted it. */
#pragma once

#include "node/xmpp/import/import_output.h"

/* Whether to import an item; if not, counts it. If so, sets in->digest, which the next command
 * stores. */
bool import_merge_wants(struct xep0227_import *in, const char *kind, struct span name,
                        bool is_present);

/* Counts an item that is left out because it was deleted. */
void import_merge_leave_out(struct xep0227_import *in);
