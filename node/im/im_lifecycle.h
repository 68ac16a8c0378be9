/* SPDX-License-Identifier: Apache-2.0 */
/* Starts, stops and frees the IM core and its workers. */
#pragma once

#include "node/im/im.h"

/* Starts the part of worker `index` on its own loop, which is the calling thread's. */
int im_lifecycle_open_worker(struct im *im, unsigned index);

/* Ends every session, those that may go on at another node as SESSION_END_ELSEWHERE, else as
 * SESSION_END_SHUTDOWN, and flushes what is known of them; closed() is called later on the
 * worker's loop, once everything it proposed is answered. */
void im_lifecycle_close_worker(struct im *im, unsigned index, void (*closed)(void *arg),
                               void *arg);

void im_lifecycle_free(struct im *im); /* after all workers closed; NULL is fine */
