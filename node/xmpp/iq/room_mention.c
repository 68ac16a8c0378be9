/* SPDX-License-Identifier: Apache-2.0 */
#include "node/xmpp/iq/room_mention.h"

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/fnv.h"
#include "cluster/services/directory/directory_profile.h"
#include "node/im/core/im.h"
#include "proto/archive/index_terms.h"
#include "proto/archive/message_terms.h"
#include "proto/auth/text_fold.h"
#include "replication/read/read_address.h"
#include "replication/read/read_conversation.h"
#include "replication/read/read_guest.h"
#include "replication/read/read_room.h"
#include "replication/read/read_team.h"

/* FNV-1a. A collision costs or adds one mention. */
static uint64_t mentioned_digest(struct span one, struct span other)
{
    return fnv_64_add(fnv_64_add(FNV_64_START + one.size, one), other);
}

struct span room_mention_default_nick(struct span user, struct arena *arena)
{
    return span_text(
        arena_printf(arena, "@%.*s", SPAN_ARG(span_first(user, span_index(user, '@')))));
}

struct span room_mention_name(const struct statedb_view *view, struct span user,
                              struct arena *arena)
{
    READ_OWNED Store__UserRow *row = NULL;

    return read_guest(view, user, &row) == 1
               ? arena_copy(arena, span_text(row->guest->name))
               : directory_profile_roster_name(view, directory_profile_visibility(view), user,
                                               true, arena);
}

static void mentioned_take_occupant(struct room_mention *who, const Store__RoomOccupantRow *row)
{
    if (who->entered && who->entered < row->entered)
        return;
    who->entered = row->entered;
    who->occupant_nick_size = MIN(strlen(row->nick), sizeof(who->occupant_nick));
    memcpy(who->occupant_nick, row->nick, who->occupant_nick_size);
}

/* Returns whether the user is in the room. A peer's user has no session here. */
static bool mentioned_look_up(struct room_mention *who)
{
    READ_OWNED Store__UserRow *account = NULL;

    if (who->is_looked_up)
        return who->entered > 0;
    who->is_looked_up = true;
    READ_EACH (read_sessions_of, it, who->view, who->user, NULL) {
        READ_OWNED Store__RoomOccupantRow *row = NULL;
        if (read_room_occupant(who->view, who->room,
                               span_of(it.row->session_id.data, it.row->session_id.len),
                               &row) == 1)
            mentioned_take_occupant(who, row);
    }
    if (!who->entered && read_user(who->view, who->user, &account) != 1)
        READ_EACH (read_room_occupants, it, who->view, who->room, NULL)
            if (span_equal(address_bare_of(span_text(it.row->address)), who->user))
                mentioned_take_occupant(who, it.row);
    return who->entered > 0;
}

static struct span mentioned_id(const struct room_mention *who)
{
    return span_first(who->user, span_index(who->user, '@'));
}

static bool mentioned_has_nick(const struct room_mention *who)
{
    return !span_has_prefix(who->nick, SPAN("@")) ||
           !span_equal(span_from(who->nick, 1), mentioned_id(who));
}

/* The nickname by which an occupant JID means the user. For a user who is not in the room, it
 * is the one that a client would join with, unless a namesake has that. */
static struct span mentioned_occupant_nick(struct room_mention *who)
{
    READ_OWNED Store__RoomOccupantRow *holder = NULL;

    if (mentioned_look_up(who))
        return span_of(who->occupant_nick, who->occupant_nick_size);
    const struct span nick = mentioned_has_nick(who) ? who->nick
                             : who->name.size        ? who->name
                                                     : mentioned_id(who);
    return read_room_nick(who->view, who->room, nick, &holder) == 1 ? SPAN_NONE : nick;
}

/* A mirror and another server's room have other IDs, so there the reply's `to` counts. */
static bool mentioned_by_reply(struct room_mention *who, const Store__MessageRow *m,
                               const struct mention_text *text)
{
    READ_OWNED Store__MessageRow *original = NULL;
    const struct span nick = im_resource(text->reply_to);
    uint64_t index = 0;

    if (m->room && !m->room->host_index && decimal_u64(text->reply_id, &index) == 0 &&
        read_message(who->view, index, &original) == 1 && original->room &&
        span_equal(address_bare_of(span_text(original->to)), who->room))
        return span_equal(address_bare_of(span_text(original->from)), who->user);
    return span_equal(address_bare_of(text->reply_to), who->user) ||
           (nick.size && span_equal(nick, mentioned_occupant_nick(who)));
}

/* A row of an earlier release does not say who was there, so it mentions everybody. A mirror
 * and another server's room are asked only as the message arrives. */
static bool mentioned_as_present(struct room_mention *who, const Store__MessageRow *m,
                                 uint64_t index)
{
    if (!m->room || m->room->host_index)
        return mentioned_look_up(who) && who->entered < index;
    return m->occupants.len == 0 ||
           read_conversation_was_occupant(
               who->view, span_of(m->occupants.data, m->occupants.len), who->user, index) != 0;
}

static bool mentioned_in_group(struct room_mention *who, const Store__MessageRow *m,
                               uint64_t index, const struct mention_text *text)
{
    if (!text->has_at || (m->kind & READ_CONVERSATION_NO_GROUPS))
        return false;
    if (text->has_all || (text->has_here && mentioned_as_present(who, m, index)))
        return true;
    if (m->room && !m->room->host_index) /* a peer's teams are other teams */
        READ_EACH (read_team_of, it, who->view, who->user, NULL)
            if (mention_has_at(text, it.team))
                return true;
    return false;
}

bool room_mention_is_in(struct room_mention *who, const Store__MessageRow *m, uint64_t index,
                        const struct mention_text *text)
{
    return (mentioned_has_nick(who) && mention_has_word(text, who->nick)) ||
           mention_has_word(text, who->name) ||
           mention_has_at(text, mention_first_name(who->name)) ||
           mention_has_at(text, mentioned_id(who)) ||
           mention_refers_to(text, who->user,
                             text->has_occupant_reference ? mentioned_occupant_nick(who)
                                                          : who->nick) ||
           mentioned_in_group(who, m, index, text) ||
           (text->reply_id.size && mentioned_by_reply(who, m, text));
}

static void mentioned_offer_word(struct index_terms_choice *c, struct span word)
{
    CLEANUP(strbuf_done) struct strbuf folded = {0};

    text_fold(word, &folded);
    if (word.size > 0)
        index_terms_offer_text(c, strbuf_span(&folded));
}

int room_mention_narrow(struct room_mention *who, struct index_terms_query *q)
{
    CLEANUP(arena_done) struct arena arena = {0};
    struct index_terms_choice c = {0};
    struct read_address_periods addresses = {0};
    const struct span names[] = {mentioned_id(who),
                                 mentioned_has_nick(who) ? who->nick : SPAN(""),
                                 mentioned_occupant_nick(who),
                                 mention_first_name(who->name),
                                 SPAN("all"),
                                 SPAN("channel"),
                                 SPAN("everyone"),
                                 SPAN("here")};
    int rc = read_address_known_as(who->view, who->user, &arena, &addresses);

    for (size_t i = 0; i < COUNT_OF(names); i++)
        if (names[i].size > 0)
            index_terms_offer(&c, INDEX_TERMS_MENTION,
                              message_terms_mention_key(names[i], &arena));
    if (rc >= 0)
        READ_EACH (read_team_of, it, who->view, who->user, &rc)
            index_terms_offer(&c, INDEX_TERMS_MENTION,
                              message_terms_mention_key(it.team, &arena));
    for (size_t i = 0; rc >= 0 && i < addresses.count; i++)
        index_terms_offer(&c, INDEX_TERMS_REPLIES_TO, addresses.list[i].address);
    index_terms_offer(&c, INDEX_TERMS_REPLIES_TO, SPAN(""));
    mentioned_offer_word(&c, mentioned_has_nick(who) ? who->nick : SPAN(""));
    mentioned_offer_word(&c, who->name);
    index_terms_require_any(q, &c);
    return MIN(rc, 0);
}

struct room_mention_edit *room_mention_edit_of(struct room_mention_edits *edits,
                                               const Store__MessageRow *m, struct span id)
{
    const uint64_t digest =
        edits->count ? mentioned_digest(address_bare_of(span_text(m->from)), id) : 0;

    for (size_t i = 0; i < edits->count; i++)
        if (edits->list[i].digest == digest)
            return &edits->list[i];
    return NULL;
}

struct room_mention_edit *room_mention_edit_add(struct room_mention_edits *edits,
                                                const Store__MessageRow *m, struct span id)
{
    if (edits->count == ROOM_MENTION_EDITS_MAX || room_mention_edit_of(edits, m, id))
        return NULL;
    edits->list[edits->count] = (struct room_mention_edit){
        .digest = mentioned_digest(address_bare_of(span_text(m->from)), id)};
    return &edits->list[edits->count++];
}
