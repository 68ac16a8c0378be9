/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/user/apply_account.h"

#include "base/util/cleanup.h"
#include "proto/auth/totp.h"
#include "proto/rpc/rpc_message.h"
#include "replication/apply/apply.h"
#include "replication/apply/apply_event.h"
#include "replication/apply/peer/apply_homes.h"
#include "replication/apply/user/apply_team.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_account.h"

enum {
    NOTE_ROLE_MAX = 32, /* bytes */
    NOTE_FIELD_MAX = 256,
    NOTE_WORD_MAX = 64,
    NOTE_WORDS_MAX = 16, /* search words per user */
    NOTE_TEXT_MAX = 16 * 1024,
};

/* ---- Search profiles --------------------------------------------------------------------- */

bool apply_account_is_person(const Store__Person *person)
{
    const char *const fields[] = {person->name, person->given, person->family, person->nick,
                                  person->email};

    for (size_t i = 0; i < COUNT_OF(fields); i++)
        if (strlen(fields[i]) > NOTE_FIELD_MAX)
            return false;
    for (size_t i = 0; i < person->n_words; i++)
        if (!person->words[i][0] || strlen(person->words[i]) > NOTE_WORD_MAX)
            return false;
    return person->n_words <= NOTE_WORDS_MAX;
}

/* Sets a->key to the key of the index row from a search word to the user. */
static void note_word_key(struct apply *a, struct span user, const char *word)
{
    keyspace_word(&a->key, a->group, span_text(word));
    strbuf_add_byte(&a->key, '\0');
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_WORD);
    strbuf_add(&a->key, user);
    strbuf_add_byte(&a->key, '\0');
}

void apply_account_person(struct apply *a, struct span user, const Store__Person *person)
{
    Store__UserRow *row = apply_user(a, user);

    if (!row)
        return;
    for (size_t i = 0; row->person && i < row->person->n_words; i++) {
        note_word_key(a, user, row->person->words[i]);
        apply_delete(a, KEYSPACE_MENTIONS);
    }
    for (size_t i = 0; person && i < person->n_words; i++) {
        note_word_key(a, user, person->words[i]);
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    }
    row->person = UNCONST(person);
    apply_user_put(a, user, row);
}

/* ---- Accounts --------------------------------------------------------------------------- */

static bool account_factor_is_valid(const Store__SecondFactorChange *c)
{
    switch (c->kind) {
    case STORE__SECOND_FACTOR_CHANGE__KIND__SET:
    case STORE__SECOND_FACTOR_CHANGE__KIND__REPLACE:
        return c->secret.len == TOTP_SECRET_SIZE;
    case STORE__SECOND_FACTOR_CHANGE__KIND__USE_RECOVERY_CODE:
        return c->number < TOTP_RECOVERY_COUNT;
    default:
        return c->kind == STORE__SECOND_FACTOR_CHANGE__KIND__REMOVE ||
               c->kind == STORE__SECOND_FACTOR_CHANGE__KIND__USE_CODE;
    }
}

/* Marks a code as used. Returns false if it was used before. */
static bool account_factor_use(Store__SecondFactor *factor, const Store__SecondFactorChange *c)
{
    if (c->kind == STORE__SECOND_FACTOR_CHANGE__KIND__USE_CODE) {
        if (c->number <= factor->last_step)
            return false;
        factor->last_step = c->number;
        return true;
    }
    if (factor->used_recovery_codes >> c->number & 1U)
        return false;
    factor->used_recovery_codes |= 1U << c->number;
    return true;
}

static void account_change_factor(struct apply *a, struct span user, Store__UserRow *row,
                                  const Store__SecondFactorChange *c)
{
    Store__SecondFactor *factor = row->second_factor;
    const bool is_use = c->kind >= STORE__SECOND_FACTOR_CHANGE__KIND__USE_CODE;

    if ((c->kind >= STORE__SECOND_FACTOR_CHANGE__KIND__REPLACE &&
         c->factor_index != (factor ? factor->index : 0)) ||
        (is_use && (!factor || !factor->secret.len || !account_factor_use(factor, c)))) {
        apply_refuse(a, REFUSAL_CONFLICT);
        return;
    }
    if (c->kind == STORE__SECOND_FACTOR_CHANGE__KIND__REMOVE) {
        if (factor && factor->secret.len) { /* the new index ends its sessions */
            factor->secret.len = 0;
            factor->index = a->index;
        }
    } else if (!is_use) {
        factor = row->second_factor = RPC_MESSAGE_NEW(a->arena, store__second_factor);
        factor->secret = c->secret;
        factor->index = a->index;
        factor->enabled_us = a->stamp_us;
        factor->last_step = c->number;
    }
    apply_user_put(a, user, row);
}

void apply_account_user(struct apply *a, const Store__UserUpdate *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_bare(user) || (c->person && !apply_account_is_person(c->person)) ||
        (c->role && strlen(c->role->role) > NOTE_ROLE_MAX) ||
        (c->second_factor && !account_factor_is_valid(c->second_factor))) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    Store__UserRow *row = apply_user(a, user);
    if (!row) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    if (row->guest && (c->person || c->second_factor || (c->role && c->role->role[0]))) {
        apply_refuse(a, REFUSAL_GUEST);
        return;
    }
    if (c->second_factor) {
        account_change_factor(a, user, row, c->second_factor);
        return;
    }
    if (c->role && !c->role->role[0] && row->is_team_role) {
        apply_refuse(a, REFUSAL_TEAM_ROLE);
        return;
    }
    if (c->role) {
        row->role = c->role->role;
        row->is_team_role = false;
        apply_user_put(a, user, row);
        apply_team_set_user_role(a, user);
        apply_event(a, "user.changed", user, SPAN_NONE);
    }
    if (!c->person)
        return;
    apply_account_person(a, user, c->person);
    apply_homes_user_changed(a, user);
}

/* ---- Announcements ---------------------------------------------------------------------- */

static void account_keep_recent(struct apply *a, const Store__Announce *c)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    Store__AnnouncementRow row = STORE__ANNOUNCEMENT_ROW__INIT;

    keyspace_announcement(&upper, a->group, UINT64_MAX);
    keyspace_announcement(&a->key, a->group, READ_ACCOUNT_RECENT_BASE);
    const struct apply_list kept =
        apply_list_range(a, KEYSPACE_CLUSTER, strbuf_span(&upper), READ_ACCOUNT_RECENT_MAX);
    if (kept.count == READ_ACCOUNT_RECENT_MAX)
        apply_delete_key(a, KEYSPACE_CLUSTER, kept.rows[0].key);
    row.announce = UNCONST(c);
    row.stamp_us = a->stamp_us;
    keyspace_announcement(&a->key, a->group, READ_ACCOUNT_RECENT_BASE + a->index);
    apply_put(a, KEYSPACE_CLUSTER, &row.base);
}

void apply_account_announce(struct apply *a, const Store__Announce *c)
{
    const bool is_kept = c->kind != STORE__ANNOUNCE__KIND__NOW;

    if (c->kind > STORE__ANNOUNCE__KIND__WELCOME || (!is_kept && !c->text[0]) ||
        strlen(c->subject) + strlen(c->text) > NOTE_TEXT_MAX) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (is_kept) {
        Store__AnnouncementRow row = STORE__ANNOUNCEMENT_ROW__INIT;
        keyspace_announcement(&a->key, a->group, c->kind);
        const Store__AnnouncementRow *former =
            APPLY_GET(a, KEYSPACE_CLUSTER, store__announcement_row);
        row.announce = UNCONST(c);
        /* A quiet edit keeps the timestamp, so users who have seen the text do not get it
         * again. */
        row.stamp_us = former && c->is_quiet ? former->stamp_us : a->stamp_us;
        if (c->text[0])
            apply_put(a, KEYSPACE_CLUSTER, &row.base);
        else
            apply_delete(a, KEYSPACE_CLUSTER);
    } else if (!c->is_quiet && apply_has_level(a, LEVEL_RECENT_ANNOUNCEMENTS)) {
        account_keep_recent(a, c);
    }
    if (!c->text[0] || c->is_quiet || c->kind == STORE__ANNOUNCE__KIND__WELCOME)
        return;
    Store__FeedRow feed = STORE__FEED_ROW__INIT;
    feed.kind = STORE__FEED_ROW__KIND__ANNOUNCEMENT;
    feed.announce = UNCONST(c);
    apply_feed(a, &feed);
}
