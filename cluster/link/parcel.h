/* SPDX-License-Identifier: Apache-2.0 */
/* A batch of small messages, encoded as presenced.link.v1.Parcel. Written and read in place,
 * without per-message allocation or copying. Pure. */
#pragma once

#include "base/util/cursor.h"
#include "base/util/strbuf.h"

/* The channel of a message: its field number. */
enum parcel_channel {
    PARCEL_STORE = 1,  /* replication */
    PARCEL_LIVE = 2,   /* presence and other transient data */
    PARCEL_STREAM = 3, /* frames of streams of live messages (liveframe.h) */
};

enum {
    PARCEL_MESSAGE_MAX = 4 * 1024 * 1024, /* bytes of one message */
    PARCEL_FIELD_MAX = 6,                 /* bytes in front of it */
    PARCEL_SIZE_MAX = PARCEL_MESSAGE_MAX + PARCEL_FIELD_MAX,
};

/* Adds a message of at most PARCEL_MESSAGE_MAX bytes. */
void parcel_add(struct strbuf *parcel, enum parcel_channel channel, struct span message);

/* Reads the next message: 1 and the message, borrowed; 0 at the end; ERR_PROTOCOL for an
 * invalid parcel. Unknown channels are skipped. */
int parcel_next(struct cursor *in, enum parcel_channel *ret_channel, struct span *ret_message);
