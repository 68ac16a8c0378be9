/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, stops and frees the IM core and its workers. */
#pragma once

#include "node/im/core/im.h"

/* Starts worker `index`. Call on that worker's loop. */
int im_lifecycle_open_worker(struct im *im, unsigned index);

/* Sends no further early copies. Returns whether the connected clients have acknowledged the
 * others. A copy that is unacknowledged at the close is delivered again after the restart. */
bool im_lifecycle_prepare_close(struct im *im, unsigned index);

/* Ends all sessions and flushes their state: with SESSION_END_ELSEWHERE if another node can
 * resume them, otherwise with SESSION_END_SHUTDOWN. closed() runs later on the worker's loop,
 * once all its proposals are answered. */
void im_lifecycle_close_worker(struct im *im, unsigned index, void (*closed)(void *arg),
                               void *arg);

void im_lifecycle_free(struct im *im); /* after all workers have closed; accepts NULL */
