/* SPDX-License-Identifier: Apache-2.0 */
/* Frame of a live message stream, encoded as presenced.link.v1.LiveFrame. Written and read in
 * place. Pure. */
#pragma once

#include <stdint.h>

#include "base/util/span.h"
#include "base/util/strbuf.h"

enum { LIVE_FRAME_HEAD_MAX = 128 }; /* bytes in addition to the messages */

struct live_frame {
    uint64_t origin, target; /* node ids of sender and receiver */
    uint64_t epoch;          /* of origin's incarnation */
    uint64_t run;            /* of its stream; 0: acknowledgement only */
    uint64_t position;       /* bytes of messages before these, in this run */
    uint64_t heard_epoch, heard_run, heard_position; /* acknowledges target's stream */
    bool is_lost;                                    /* that run cannot continue */
    struct span messages;                            /* a batch (link_batch.h) */
};

/* Adds the frame's bytes. */
void live_frame_format(const struct live_frame *frame, struct strbuf *out);

/* Borrows from bytes. ERR_PROTOCOL for an invalid frame. The messages are validated only when
 * they are read. */
int live_frame_parse(struct span bytes, struct live_frame *ret_frame);
