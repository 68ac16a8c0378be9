/* SPDX-License-Identifier: Apache-2.0 */
/* A SIP message in a capture, with the values of capture_value.h. It is read line by line, so
 * that a message which the server refuses is recorded too. Pure. */
#pragma once

#include "base/util/arena.h"
#include "presenced/admin/v1/capture.pb-c.h"
#include "proto/capture/capture_value.h"

/* Sets the record's name, ID, result and text. */
void capture_sip_record(const struct capture_value_rules *rules, struct span message,
                        struct arena *arena, Admin__CaptureRecord *record);

/* "USER@HOST" of the client's own party, which is From or To; or an empty span. */
struct span capture_sip_client(struct span message, bool is_from_client);
