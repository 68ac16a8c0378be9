/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_device.h"

#include "base/event/loop.h"
#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "base/util/macros.h"
#include "node/im/core/im.h"
#include "node/im/core/session_info.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "replication/read/read.h"
#include "replication/read/read_device_password.h"

enum { DEVICE_LOOK_MS = 3600 * 1000 }; /* the wall clock may jump */

bool xmpp_device_may_resume(const struct xmpp_session *f, struct span session_id)
{
    READ_OWNED Store__SessionRow *row = NULL;
    const int rc = read_session(im_view(f->im), session_id, &row);
    /* The answer for a session that has ended tells the client what has arrived. */
    return rc == 0 ||
           (rc == 1 && (row->ended_us || row->device_password == f->login.device_password));
}

/* The time until the stream must end: 0 for now, UINT64_MAX for never. */
static uint64_t device_left_ms(const struct xmpp_session *f)
{
    CLEANUP(arena_wipe) struct arena arena = {0};
    Store__DevicePasswords *list = NULL;
    const uint64_t now_us = monoclock_wall_us();

    if (!f->login.device_password)
        return UINT64_MAX;
    if (read_device_password_load(im_view(f->im), span_text(f->user), &arena, &list) < 0)
        return DEVICE_LOOK_MS;
    const Store__DevicePassword *device =
        read_device_password_find(list, f->login.device_password);
    if (!read_device_password_is_active(device, now_us))
        return 0;
    return device->expires_us ? (device->expires_us - now_us) / 1000 + 1 : UINT64_MAX;
}

static void device_look(struct wheel_timer *timer, void *arg)
{
    struct xmpp_session *f = arg;
    if (f->is_shut || !f->session)
        return;
    const uint64_t left_ms = device_left_ms(f);
    if (left_ms == 0)
        xmpp_session_fail(f, STREAM_ERROR_NOT_AUTHORIZED, "the device password has ended");
    else if (!xmpp_device_may_resume(f, session_info_id(f->session)))
        xmpp_session_fail(f, STREAM_ERROR_RESET, "the session has other credentials");
    else if (left_ms != UINT64_MAX)
        loop_timer_after(im_worker_loop(f->worker), timer, MIN(left_ms, DEVICE_LOOK_MS));
}

void xmpp_device_watch(struct xmpp_session *f)
{
    const bool is_resumed =
        memcmp(f->resume_id, session_info_id(f->session).ptr, sizeof(f->resume_id)) == 0;
    if (!f->login.device_password && !is_resumed)
        return;
    f->device_expiry.expired = device_look;
    f->device_expiry.arg = f;
    loop_timer_after(im_worker_loop(f->worker), &f->device_expiry, 0);
}

void xmpp_device_stop(struct xmpp_session *f)
{
    wheel_cancel(loop_wheel(im_worker_loop(f->worker)), &f->device_expiry);
}
