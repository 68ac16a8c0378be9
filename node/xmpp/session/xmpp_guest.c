/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/session/xmpp_guest.h"

#include "base/sys/monoclock.h"
#include "base/util/cleanup.h"
#include "node/im/core/im.h"
#include "node/im/room/rooms.h"
#include "node/xmpp/core/muc_render.h"
#include "node/xmpp/core/xmpp_session_state.h"
#include "node/xmpp/iq/iq_upload.h"
#include "node/xmpp/muc/muc_iq.h"
#include "proto/xmpp/core/xmpp_ns.h"
#include "proto/xmpp/muc/muc_message.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"

#define GUEST_NS_HATS "urn:xmpp:hats:0"              /* XEP-0317 */
#define GUEST_ENDED   "the guest's access has ended" /* the web client looks for it */

/* RFC 6121, 8.5.1: presence for an account that does not exist is dropped. */
static bool guest_refuse_stanza(const struct xmpp_iq *in, enum stanza_error_condition condition)
{
    if (in->stanza->kind != STANZA_PRESENCE && stanza_may_answer(in->stanza))
        xmpp_iq_fail(in, condition);
    else
        session_handled(in->xmpp->session, in->n);
    return false;
}

/* ---- Rooms ------------------------------------------------------------------------------ */

static bool guest_refuse_room(const struct xmpp_iq *in)
{
    const struct stanza *stanza = in->stanza;

    if (stanza->kind == STANZA_IQ && !address_is_bare(&in->to)) /* XEP-0410, 3.2 */
        return guest_refuse_stanza(in, STANZA_ERROR_NOT_ACCEPTABLE);
    if (stanza->type != STANZA_AVAILABLE)
        return guest_refuse_stanza(in, STANZA_ERROR_ITEM_NOT_FOUND);
    struct xml_node *n = stanza_new(in->arena, STANZA_PRESENCE, STANZA_ERROR, stanza->to,
                                    session_info_address(in->xmpp->session), stanza->id);
    xml_node_add_new(in->arena, n, "x", XMPP_NS_MUC);
    xml_node_add(n, muc_iq_join_error(in->worker, in->arena, address_bare(&in->to),
                                      STANZA_ERROR_ITEM_NOT_FOUND));
    xmpp_iq_write(in, n);
    session_handled(in->xmpp->session, in->n);
    return false;
}

/* A name or a picture in the presence could be an employee's. */
static void guest_rewrite_presence(const struct xmpp_iq *in)
{
    struct xml_node *presence = in->stanza->node;

    for (struct xml_node *n = presence->first_child, *next = NULL; n; n = next) {
        next = n->next;
        if (!xml_node_is(n, "x", XMPP_NS_MUC) && !xml_node_is(n, "show", XMPP_NS_CLIENT))
            xml_node_remove(presence, n);
    }
    struct xml_node *hats = xml_node_add_new(in->arena, presence, "hats", GUEST_NS_HATS);
    struct xml_node *hat = xml_node_add_new(in->arena, hats, "hat", GUEST_NS_HATS);
    xml_node_set(in->arena, hat, "uri", SPAN(XMPP_NS_GUEST));
    xml_node_set(in->arena, hat, "title", SPAN("Guest"));
}

static bool guest_admit_message(const struct xmpp_iq *in)
{
    enum stanza_error_condition condition = STANZA_ERROR_BAD_REQUEST;
    struct muc_message m;

    if (!address_is_bare(&in->to))
        return guest_refuse_stanza(in, STANZA_ERROR_FORBIDDEN);
    if (muc_message_parse(in->stanza, in->arena, &m, &condition) < 0)
        return guest_refuse_stanza(in, condition);
    if (m.kind != MUC_MESSAGE_TALK && m.kind != MUC_MESSAGE_ASK_VOICE)
        return guest_refuse_stanza(in, STANZA_ERROR_FORBIDDEN);
    (void)xml_node_remove_all(in->stanza->node, "nick", XMPP_NS_NICK);
    return true;
}

static bool guest_admit_to_room(struct xmpp_iq *in)
{
    const struct span room = address_bare(&in->to);
    READ_OWNED Store__RoomMemberRow *member = NULL;

    if (read_room_member(xmpp_iq_view(in), room, in->requester, &member) != 1 ||
        !member->guest_since_us)
        return guest_refuse_room(in);
    const struct span nick = span_text(member->nick);
    switch (in->stanza->kind) {
    case STANZA_PRESENCE:
        guest_rewrite_presence(in);
        return address_parse_in(muc_render_address(in->arena, room, nick), in->arena,
                                &in->to) == 0 ||
               guest_refuse_room(in);
    case STANZA_MESSAGE:
        return guest_admit_message(in);
    case STANZA_IQ:
        break;
    }
    return address_is_bare(&in->to) ||
           (span_equal(in->to.resource, nick) && in->stanza->type == STANZA_GET &&
            xml_node_is(stanza_payload(in->stanza), "ping", XMPP_NS_PING)) ||
           guest_refuse_stanza(in, STANZA_ERROR_SERVICE_UNAVAILABLE);
}

/* ---- All stanzas ------------------------------------------------------------------------ */

/* The leader ends the access, but only with a quorum. */
static bool guest_has_access(const struct xmpp_iq *in)
{
    READ_OWNED Store__UserRow *row = NULL;
    const int rc = read_guest(xmpp_iq_view(in), in->requester, &row);

    if (rc == 1 && !read_guest_has_ended(row->guest, wallclock_us()))
        return true;
    session_handled(in->xmpp->session, in->n);
    if (rc < 0)
        xmpp_session_fail(in->xmpp, STREAM_ERROR_INTERNAL_SERVER_ERROR, NULL);
    else
        xmpp_session_fail(in->xmpp, STREAM_ERROR_NOT_AUTHORIZED, GUEST_ENDED);
    return false;
}

const char *xmpp_guest_cause(const struct xmpp_session *f)
{
    READ_OWNED Store__UserRow *row = NULL;

    return f->is_guest && read_guest(im_view(f->im), span_text(f->user), &row) == 1 &&
                   read_guest_has_ended(row->guest, wallclock_us())
               ? GUEST_ENDED
               : NULL;
}

bool xmpp_guest_admit(struct xmpp_iq *in)
{
    CLEANUP(strbuf_done) struct strbuf rooms = {0};
    const struct span to = address_full(&in->to);

    if (!guest_has_access(in))
        return false;
    rooms_service(in->xmpp->im, &rooms);
    const bool is_of_rooms = span_equal(in->to.domain, strbuf_span(&rooms));
    if (is_of_rooms && !span_is_none(in->to.local))
        return guest_admit_to_room(in);
    if (in->stanza->kind == STANZA_PRESENCE && span_is_none(in->stanza->to))
        return true; /* only the guest's other sessions get it */
    const bool is_service = span_equal(to, in->to.domain) &&
                            (is_of_rooms || span_equal(to, im_domain(in->xmpp->im)) ||
                             iq_upload_is_for(in->xmpp->uploads, to));
    return (in->stanza->kind == STANZA_IQ &&
            (is_service || span_equal(address_bare(&in->to), in->requester))) ||
           guest_refuse_stanza(in, STANZA_ERROR_SERVICE_UNAVAILABLE);
}
