/* SPDX-License-Identifier: Apache-2.0 */
/* Decides which devices a row of the change feed should wake, and when.
 *
 * Each device is considered alone. One without a connection is due at once, and so is every
 * device for a call. A connected one has inbox.unreached_after to acknowledge the message on
 * its own session, whatever the user's other clients do.
 *
 * Also records the rooms that devices join and leave (push_room.h).
 *
 * Threads: the given worker, which handles only its own users. */
#pragma once

#include "node/im/message/push_trigger.h"
#include "node/im/session/session.h"
#include "presenced/admin/v1/push.pb-c.h"
#include "proto/xmpp/im/push_content.h"

/* A notification for one device. */
struct push_select_notice {
    enum push_content_kind kind;
    uint64_t index;       /* the log entry */
    uint64_t archive_tag; /* of the user's archive; 0 for a room's */
    uint64_t due_ms;      /* loop time */
    /* The device's session, whose acknowledgement withdraws the notification. */
    char session_id[SESSION_ID_SIZE];
    bool has_session;
    bool follows_inbox; /* any client's acknowledgement withdraws it */
};

/* device: the registration's name. text: SPAN_NONE if there is none. All are borrowed. */
typedef void (*push_select_fn)(void *arg, const char *device,
                               const struct push_select_notice *notice, struct span sender,
                               struct span text);

/* Calls each() for every device to notify. */
void push_select_devices(struct im_worker *w, const Admin__PushSettings *settings,
                         const struct push_trigger_event *event, push_select_fn each,
                         void *arg);

/* Whether the message has been acknowledged, or the contact request answered. */
bool push_select_is_withdrawn(const struct im_worker *w, struct span user, struct span sender,
                              const struct push_select_notice *notice);

/* Tells the caller of the proposal at that log index that the device rings (XEP-0353), if the
 * caller may see the user's presence. Some clients give up before a sleeping device can say so.
 */
void push_select_report_ringing(struct im_worker *w, const Admin__PushDevice *device,
                                uint64_t index);
