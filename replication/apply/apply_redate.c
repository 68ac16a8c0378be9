/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/apply_redate.h"

#include "base/util/cleanup.h"
#include "replication/apply/apply.h"
#include "replication/apply/chat/apply_session.h"
#include "replication/apply/user/apply_guest_row.h"
#include "replication/raft/level.h"
#include "replication/read/read_invitation.h"
#include "replication/read/read_object.h"

enum { REDATE_PROBE_ROWS = 16 };

/* The rows of a family that is keyed by log index, after an index and within the period. */
static struct apply_list redate_list(struct apply *a, enum keyspace_cf cf,
                                     const Store__WrongPeriod *p, uint64_t after, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_number(&upper, a->group, p->last_index + 1);
    keyspace_number(&a->key, a->group, after + 1);
    return apply_list_range(a, cf, strbuf_span(&upper), max);
}

static bool redate_is_wrong(const struct apply *a, const Store__WrongPeriod *p, uint64_t us)
{
    if (p->is_behind)
        return us != 0 && us + p->shift_us / 2 < p->end_us;
    return us > p->above_us && (!p->is_doubtful || us > a->stamp_us);
}

static uint64_t redate_shifted(const Store__WrongPeriod *p, uint64_t us)
{
    return p->is_behind ? us + p->shift_us : us - MIN(us, p->shift_us);
}

/* The right timestamp of the next row. */
static uint64_t redate_next(const struct apply *a, Store__WrongPeriod *p, uint64_t us)
{
    if (redate_is_wrong(a, p, us))
        us = MIN(MAX(redate_shifted(p, us), p->floor_us), p->end_us);
    p->floor_us = MAX(p->floor_us, us);
    return us;
}

/* Whether no wrong message comes before these. Imported messages say nothing about that, and
 * spooled ones may be right among wrong ones, so it reads several. */
static bool redate_is_before(struct apply *a, const Store__WrongPeriod *p, uint64_t after)
{
    const struct apply_list found =
        redate_list(a, KEYSPACE_MESSAGES, p, after, REDATE_PROBE_ROWS);
    bool has_right = false;

    for (size_t i = 0; i < found.count; i++) {
        const Store__MessageRow *m = APPLY_UNPACK(a, found.rows[i].value, store__message_row);
        if (!m || redate_is_wrong(a, p, m->stamp_us))
            return false;
        has_right |= !m->is_past;
    }
    return has_right;
}

/* A binary search, which spares reading the whole archive. */
static void redate_search(struct apply *a, Store__WrongPeriod *p)
{
    for (uint64_t last = p->last_index; last - p->after_index > 1;) {
        const uint64_t middle = p->after_index + (last - p->after_index) / 2;
        if (redate_is_before(a, p, middle))
            p->after_index = middle;
        else
            last = middle;
    }
}

static void redate_number(struct apply *a, enum keyspace_cf cf, uint64_t us)
{
    if (apply_has(a, cf))
        apply_put_number(a, cf, us);
}

static void redate_archive(struct apply *a, struct span user, uint64_t index, uint64_t us)
{
    keyspace_user_number(&a->key, a->group, user, index);
    Store__ArchiveRow *row = APPLY_GET(a, KEYSPACE_ARCHIVE, store__archive_row);
    if (!row)
        return;
    row->stamp_us = us;
    apply_put(a, KEYSPACE_ARCHIVE, &row->base);
    keyspace_archive_both(&a->key, a->group, user, span_text(row->with), index);
    redate_number(a, KEYSPACE_ARCHIVE_BOTH, us);
    keyspace_archive_with(&a->key, a->group, user, span_text(row->with), index);
    redate_number(a, KEYSPACE_ARCHIVE_WITH, us);
}

static void redate_message(struct apply *a, Store__WrongPeriod *p, struct span value)
{
    Store__MessageRow *m = APPLY_UNPACK(a, value, store__message_row);

    if (!m || m->is_placed || (p->is_behind && m->is_past)) /* its time is the source's */
        return;
    const uint64_t us = redate_next(a, p, m->stamp_us);
    if (us == m->stamp_us)
        return;
    m->stamp_us = us;
    keyspace_number(&a->key, a->group, p->done_index);
    apply_put(a, KEYSPACE_MESSAGES, &m->base);
    redate_archive(a, address_bare_of(span_text(m->from)), p->done_index, us);
    redate_archive(a, address_bare_of(span_text(m->to)), p->done_index, us);
}

static void redate_record(struct apply *a, Store__WrongPeriod *p, struct span value)
{
    Store__ComplianceRow *row = APPLY_UNPACK(a, value, store__compliance_row);
    const uint64_t us = row ? redate_next(a, p, row->stamp_us) : 0;

    if (!row || us == row->stamp_us)
        return;
    if (!row->is_imported && redate_is_wrong(a, p, row->sent_us))
        row->sent_us = us - MIN(row->stamp_us - row->sent_us, us);
    row->stamp_us = us;
    keyspace_number(&a->key, a->group, p->done_index);
    apply_put(a, KEYSPACE_COMPLIANCE, &row->base);
}

/* Returns whether the family is done. */
static bool redate_rows(struct apply *a, Store__WrongPeriod *p, enum keyspace_cf cf, size_t max)
{
    const struct apply_list found = redate_list(a, cf, p, p->done_index, max);

    for (size_t i = 0; i < found.count; i++) {
        p->done_index = keyspace_head_u64(found.rows[i].key);
        (cf == KEYSPACE_MESSAGES ? redate_message : redate_record)(a, p, found.rows[i].value);
    }
    return found.count < max;
}

/* The time of the last message before a log index, which is already dated back; or 0. */
static uint64_t redate_floor_at(struct apply *a, uint64_t index)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_number(&upper, a->group, index);
    keyspace_number(&a->key, a->group, 0);
    const struct apply_list found =
        apply_list_last(a, KEYSPACE_MESSAGES, strbuf_span(&upper), 1);
    const Store__MessageRow *m =
        found.count ? APPLY_UNPACK(a, found.rows[0].value, store__message_row) : NULL;
    return m ? m->stamp_us : 0;
}

/* ---- Guests ----------------------------------------------------------------------------- */

/* The right timestamp of something that happened after the messages before a log index. */
static uint64_t redate_after(struct apply *a, const Store__WrongPeriod *p, uint64_t us,
                             uint64_t index)
{
    const uint64_t floor_us = redate_floor_at(a, MIN(index, p->last_index + 1));

    return MAX(MIN(redate_shifted(p, us), p->end_us), floor_us);
}

/* A room has only the index of its last admission, so that is the bound for all its guests. In
 * doubt a guest reads less. Returns whether the admission had a wrong date. */
static bool redate_admission(struct apply *a, const Store__WrongPeriod *p, struct span name,
                             struct span guest)
{
    Store__RoomMemberRow *member = apply_room_row_member(a, name, guest);
    struct apply_room_row room;

    if (!member || !member->guest_since_us || !apply_room_row_find(a, name, &room))
        return false;
    const uint64_t us = member->guest_since_us - 1, index = room.row->guest_index;
    if (!redate_is_wrong(a, p, us) ||
        (p->is_behind ? index <= p->after_index ||
                            redate_shifted(p, us) < redate_floor_at(a, p->after_index + 1)
                      : index > p->last_index && us <= a->stamp_us))
        return false;
    const bool is_of_period = member->stamp_us == us;
    const uint64_t least_us = is_of_period ? 0 : MIN(member->stamp_us, a->stamp_us);
    member->guest_since_us = MAX(redate_after(a, p, us, index), least_us) + 1;
    member->stamp_us = MIN(member->stamp_us, member->guest_since_us - 1);
    keyspace_room_text(&a->key, a->group, KEYSPACE_ROOM_MEMBER, name, guest);
    apply_put(a, KEYSPACE_ROOMS, &member->base);
    return is_of_period;
}

/* A guest who was admitted in the period got its end date from the wrong clock too. */
static void redate_guest(struct apply *a, const Store__WrongPeriod *p, struct span address)
{
    Store__UserRow *row = apply_guest_row(a, address);
    bool is_wrong = false;

    if (!row)
        return;
    Store__Guest *guest = row->guest;
    for (size_t i = 0; i < guest->n_rooms; i++)
        is_wrong |= redate_admission(a, p, span_text(guest->rooms[i]), address);
    if (p->is_behind || !(is_wrong || guest->ended_us > a->stamp_us))
        return;
    if (guest->ended_us)
        guest->ended_us = MAX(redate_shifted(p, guest->ended_us), 1U);
    else if (guest->until_us > p->end_us + p->shift_us) /* else it has been corrected */
        guest->until_us = redate_shifted(p, guest->until_us);
    apply_guest_row_set_due(a, address, guest,
                            guest->ended_us ? MAX(redate_shifted(p, guest->due_us), 1U)
                                            : guest->until_us);
    apply_user_put(a, address, row);
}

static void redate_invitation(struct apply *a, const Store__WrongPeriod *p, struct span key)
{
    Store__GuestInvitation *row = NULL;

    if (apply_checked(a, read_invitation(a->view, key, a->arena, &row)) != 1 ||
        row->created_us <= a->stamp_us)
        return;
    row->created_us = redate_shifted(p, row->created_us);
    row->expires_us = redate_shifted(p, row->expires_us);
    row->until_us = redate_shifted(p, row->until_us);
    apply_guest_row_put_invitation(a, key, row);
}

/* In one step, because their numbers have limits. */
static void redate_guests(struct apply *a, const Store__WrongPeriod *p)
{
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_GUEST_DUE);
    size_t offset = a->key.size + sizeof(uint64_t);
    const struct apply_list guests = apply_list_prefix(a, KEYSPACE_CLUSTER, SIZE_MAX);
    for (size_t i = 0; i < guests.count; i++)
        redate_guest(a, p, span_from(guests.rows[i].key, offset));

    read_object_key_begin(&a->key, a->group, KEYSPACE_OBJECT_ROW);
    strbuf_add_u32be(&a->key, READ_OBJECT_INVITATION);
    offset = a->key.size;
    const struct apply_list links = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);
    for (size_t i = 0; i < links.count && !p->is_behind; i++)
        redate_invitation(
            a, p, span_first(span_from(links.rows[i].key, offset), READ_INVITATION_KEY_SIZE));
}

/* ---- Uploads ---------------------------------------------------------------------------- */

/* Guests get the files that were posted after their admission. Returns whether it has changed a
 * post's date. */
static bool redate_posts(struct apply *a, const Store__WrongPeriod *p, Store__UploadRow *row)
{
    bool has_changed = false;

    if (row->index > p->last_index || (p->is_behind && row->index <= p->after_index))
        return false;
    for (size_t i = 0; i < row->n_guest_posts; i++) {
        Store__UploadPost *post = row->guest_posts[i];
        if (!redate_is_wrong(a, p, post->stamp_us) || post->stamp_us > p->end_us + p->shift_us)
            continue;
        post->stamp_us = redate_after(a, p, post->stamp_us, row->index);
        has_changed = true;
    }
    return has_changed;
}

/* Returns whether it has changed the row's date. */
static bool redate_upload(struct apply *a, Store__WrongPeriod *p, Store__UploadRow *row)
{
    if (row->index > p->last_index) { /* it may have got read_time_step_back_us() on top */
        const bool is_ahead = !p->is_behind && row->stamp_us > a->stamp_us;
        if (is_ahead)
            row->stamp_us = MIN(MAX(row->stamp_us - MIN(row->stamp_us, p->shift_us), p->end_us),
                                a->stamp_us);
        return is_ahead;
    }
    /* after_index is known only for messages, and a future date is wrong anyway. */
    if ((p->is_behind && row->index <= p->after_index) || !redate_is_wrong(a, p, row->stamp_us))
        return false;
    p->floor_us = redate_floor_at(a, row->index);
    row->stamp_us = redate_next(a, p, row->stamp_us);
    return true;
}

/* The rows are in the order of their random IDs. Returns whether none is left. */
static bool redate_uploads(struct apply *a, Store__WrongPeriod *p, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    if (!apply_has_level(a, LEVEL_REDATED_UPLOADS))
        return true;
    keyspace_mention(&upper, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, SPAN("~"));
    keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD,
                     span_text(p->done_upload));
    strbuf_add_byte(&a->key, 0);
    const struct apply_list found =
        apply_list_range(a, KEYSPACE_MENTIONS, strbuf_span(&upper), max);
    for (size_t i = 0; i < found.count; i++) {
        const struct span id = span_from(keyspace_text_at(found.rows[i].key, 1), 1);
        Store__UploadRow *row = APPLY_UNPACK(a, found.rows[i].value, store__upload_row);
        p->done_upload = apply_text(a, id);
        const bool has_wrong_posts = row && redate_posts(a, p, row);
        if (!row || !(redate_upload(a, p, row) || has_wrong_posts))
            continue;
        keyspace_mention(&a->key, a->group, SPAN(""), KEYSPACE_MENTION_UPLOAD, id);
        apply_put(a, KEYSPACE_MENTIONS, &row->base);
    }
    return found.count < max;
}

/* Sessions that ended in the future would be kept until then. Returns whether none is left. */
static bool redate_sessions(struct apply *a, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};

    keyspace_number(&upper, a->group, UINT64_MAX);
    keyspace_number(&a->key, a->group, a->stamp_us + 1);
    const struct apply_list found =
        apply_list_range(a, KEYSPACE_ENDED, strbuf_span(&upper), max);
    for (size_t i = 0; i < found.count; i++) {
        const Store__SessionRow *row =
            apply_session_find(a, keyspace_tail(found.rows[i].key, KEYSPACE_SESSION_SIZE));
        if (row && row->ended_us)
            apply_session_erase(a, row);
        apply_delete_key(a, KEYSPACE_ENDED, found.rows[i].key);
    }
    return found.count < max;
}

bool apply_redate_step(struct apply *a, Store__WrongPeriod *p, size_t max)
{
    switch (p->stage) {
    case STORE__WRONG_PERIOD__STAGE__SEARCH:
        redate_search(a, p);
        p->stage = STORE__WRONG_PERIOD__STAGE__MESSAGES;
        break;
    case STORE__WRONG_PERIOD__STAGE__MESSAGES:
        if (!redate_rows(a, p, KEYSPACE_MESSAGES, max))
            return false;
        redate_guests(a, p);
        p->stage = STORE__WRONG_PERIOD__STAGE__RECORD;
        break;
    case STORE__WRONG_PERIOD__STAGE__RECORD:
        if (redate_rows(a, p, KEYSPACE_COMPLIANCE, max))
            p->stage = STORE__WRONG_PERIOD__STAGE__SESSIONS;
        return false;
    default:
        return redate_uploads(a, p, max) && redate_sessions(a, max);
    }
    p->done_index = p->after_index;
    p->floor_us = 0;
    return false;
}
