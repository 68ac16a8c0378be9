/* SPDX-License-Identifier: Apache-2.0 */
/* A batch of small messages, encoded as presenced.link.v1.Batch. Written and read in place,
 * without per-message allocation or copying. Pure. */
#pragma once

#include "base/util/cursor.h"
#include "base/util/strbuf.h"

/* The channel of a message: its field number. */
enum link_batch_channel {
    LINK_BATCH_STORE = 1,  /* replication */
    LINK_BATCH_LIVE = 2,   /* presence and other transient data */
    LINK_BATCH_STREAM = 3, /* frames of streams of live messages (live_frame.h) */
};

enum {
    LINK_BATCH_MESSAGE_MAX = 4 * 1024 * 1024, /* bytes of one message */
    LINK_BATCH_FIELD_MAX = 6,                 /* bytes of tag and length before it */
    LINK_BATCH_SIZE_MAX = LINK_BATCH_MESSAGE_MAX + LINK_BATCH_FIELD_MAX,
};

/* Adds a message of at most LINK_BATCH_MESSAGE_MAX bytes. */
void link_batch_add(struct strbuf *batch, enum link_batch_channel channel, struct span message);

/* Reads the next message: 1 and the message, borrowed; 0 at the end; ERR_PROTOCOL for an
 * invalid batch. Unknown channels are skipped. */
int link_batch_next(struct cursor *in, enum link_batch_channel *ret_channel,
                    struct span *ret_message);
