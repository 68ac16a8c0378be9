/* SPDX-License-Identifier: Apache-2.0 */
#include "node/im/message/announcement.h"

#include "base/util/cleanup.h"
#include "node/im/core/im_worker.h"
#include "node/im/core/session_state.h"
#include "node/im/core/user.h"
#include "node/im/stream/session_output.h"
#include "replication/read/read.h"
#include "replication/read/read_account.h"
#include "replication/read/read_guest.h"

static struct packet *announcement_packet(const struct im_worker *w,
                                          const Store__Announce *announce)
{
    CLEANUP(strbuf_done) struct strbuf body = {0};
    const size_t size = store__announce__get_packed_size(announce);
    body.size = store__announce__pack(announce, (uint8_t *)strbuf_reserve(&body, size));
    return packet_new(&(struct packet){.kind = PACKET_ANNOUNCEMENT,
                                       .class = PACKET_TRANSIENT,
                                       .is_important = true,
                                       .from = im_domain(w->im),
                                       .to = im_domain(w->im),
                                       .body = strbuf_span(&body)});
}

void announcement_deliver(struct im_worker *w, const Store__Announce *announce)
{
    struct packet *p = announcement_packet(w, announce);
    void *value = NULL;
    for (size_t position = 0; hashmap_next(&w->users, &position, NULL, &value);) {
        const struct user *u = value;
        if (read_guest_is(im_view(w->im), user_name(u)))
            continue;
        for (struct session *s = u->sessions; s; s = s->next)
            if (s->live.is_available && !s->is_ending)
                session_output_packet(s, p, PACKET_WRAP_NONE, false, false);
    }
    packet_unref(p);
}

static void announcement_send_stored(struct session *s, Store__Announce__Kind kind,
                                     uint64_t away_since_us)
{
    READ_OWNED Store__AnnouncementRow *row = NULL;
    if (read_account_announcement(im_view(s->worker->im), kind, &row) != 1)
        return;
    if (row->stamp_us > away_since_us) {
        struct packet *p = announcement_packet(s->worker, row->announce);
        session_output_packet(s, p, PACKET_WRAP_NONE, false, false);
        packet_unref(p);
    }
}

/* A user has already received an announcement if another session is available, or if it was
 * made before the user was last seen. No per-user delivery record is needed. */
void announcement_on_login(struct session *s)
{
    READ_OWNED Store__UserRow *row = NULL;
    for (const struct live_session *l = s->user->live_sessions; l; l = l->next)
        if (l != &s->live && l->is_available)
            return;
    if (read_user(im_view(s->worker->im), user_name(s->user), &row) != 1 || row->guest)
        return;
    const uint64_t last_seen_us = row->last_seen_us;
    if (last_seen_us == 0)
        announcement_send_stored(s, STORE__ANNOUNCE__KIND__WELCOME, 0);
    announcement_send_stored(s, STORE__ANNOUNCE__KIND__DAY, last_seen_us);
}
