/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the lines of a telephony cluster in the local replica and reports changes.
 *
 * The store reports only that some object of a kind changed, so the watch rereads the whole
 * kind. After each read it pauses four times as long as the read took, which bounds its share
 * of the SIP thread. */
#pragma once

#include "cluster/services/telephony/phone/phone_line.h"
#include "node/sip/core/sip_context.h"

struct line_watch;

struct line_watch_events {
    /* The state of one line changed. The line is borrowed. */
    void (*line_changed)(void *arg, const Admin__Line *line);
    /* Lines, users or trunks changed, or the watch is new: reread everything. */
    void (*all_changed)(void *arg);
    void *arg;
};

struct line_watch *line_watch_new(struct sip_context *context,
                                  const struct line_watch_events *events);
void line_watch_free(struct line_watch *watch); /* accepts NULL; do not call from a callback */

/* The flags (phone_state.h) of a line at the last read. */
uint32_t line_watch_flags(const struct line_watch *watch, const Admin__Line *line);
