/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_prefs.h"

#include "replication/apply/user/apply_policy.h"
#include "replication/raft/level.h"
#include "replication/read/read_cursor.h"
#include "replication/read/read_roster.h"

enum { PREFS_NAMES_MAX = 1000 }; /* addresses per list */

static bool prefs_are_addresses(char *const *names, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (!apply_is_address(span_text(names[i])))
            return false;
    return count <= PREFS_NAMES_MAX;
}

/* Records in the counters row whether the user has preferences. Every message reads that row
 * anyway. */
static void prefs_note(struct apply *a, struct span user, Store__CountersRow__Prefs prefs)
{
    Store__CountersRow *counters = apply_counters(a, user);

    if (counters->prefs == prefs)
        return;
    counters->prefs = prefs;
    apply_counters_put(a, user, counters);
}

void apply_prefs_set(struct apply *a, const Store__ArchivePrefsSet *c)
{
    const struct span user = span_text(c->user);

    if (!apply_is_requester(a, user))
        return;
    if (!c->prefs || c->prefs->default_mode < STORE__ARCHIVE_PREFS__DEFAULT__ALWAYS ||
        c->prefs->default_mode > STORE__ARCHIVE_PREFS__DEFAULT__ROSTER ||
        !prefs_are_addresses(c->prefs->always, c->prefs->n_always) ||
        !prefs_are_addresses(c->prefs->never, c->prefs->n_never)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__MALFORMED);
        return;
    }
    if (!apply_has_user(a, user)) {
        apply_outcome(a, STORE__RESULT__OUTCOME__NOT_FOUND);
        return;
    }
    /* The default needs no row, which keeps apply_prefs_rename_all() short. */
    const bool is_default = apply_has_level(a, LEVEL_PREFS_ADDRESSES) &&
                            c->prefs->default_mode == STORE__ARCHIVE_PREFS__DEFAULT__ALWAYS &&
                            c->prefs->n_always == 0 && c->prefs->n_never == 0;
    keyspace_text(&a->key, a->group, user);
    if (is_default)
        apply_delete(a, KEYSPACE_PREFS);
    else
        apply_put(a, KEYSPACE_PREFS, &c->prefs->base);
    prefs_note(a, user,
               is_default ? STORE__COUNTERS_ROW__PREFS__NONE
                          : STORE__COUNTERS_ROW__PREFS__STORED);
}

static bool prefs_rename_in(struct apply *a, char **names, size_t *count, struct span from,
                            struct span to)
{
    bool is_changed = false;

    for (size_t i = *count; i-- > 0;)
        if (span_equal(apply_bare(span_text(names[i])), from)) {
            names[i] = span_is_none(to) ? names[--*count] : apply_text(a, to);
            is_changed = true;
        }
    return is_changed;
}

void apply_prefs_rename(struct apply *a, struct span user, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, user);
    Store__ArchivePrefs *prefs = APPLY_GET(a, KEYSPACE_PREFS, store__archive_prefs);
    if (!prefs)
        return;
    const bool is_always = prefs_rename_in(a, prefs->always, &prefs->n_always, from, to);
    if (prefs_rename_in(a, prefs->never, &prefs->n_never, from, to) || is_always)
        apply_put(a, KEYSPACE_PREFS, &prefs->base);
}

void apply_prefs_rename_all(struct apply *a, struct span from, struct span to)
{
    CLEANUP(strbuf_done) struct strbuf users = {0}; /* each ends with a zero byte */
    int rc = 0;

    if (!apply_has_level(a, LEVEL_PREFS_ADDRESSES))
        return;
    struct read_cursor c =
        read_cursor_range(a->view, KEYSPACE_PREFS, SPAN(""), SPAN_NONE, false, &rc);
    while (read_cursor_next(&c))
        if (c.value.size > 0 && memmem(c.value.ptr, c.value.size, from.ptr, from.size)) {
            strbuf_add(&users, keyspace_text_at(c.key, 0));
            strbuf_add_byte(&users, '\0');
        }
    read_cursor_done(&c);
    (void)apply_checked(a, rc);
    for (size_t at = 0; at < users.size; at += strlen(users.data + at) + 1)
        apply_prefs_rename(a, span_text(users.data + at), from, to);
}

static bool prefs_names(char *const *names, size_t count, struct span with)
{
    for (size_t i = 0; i < count; i++)
        if (span_equal(apply_bare(span_text(names[i])), with))
            return true;
    return false;
}

bool apply_prefs_archives(struct apply *a, struct span user, struct span with, bool is_off)
{
    const Store__ArchivePolicy__Kind policy = apply_policy_of(a, user);

    if (policy == STORE__ARCHIVE_POLICY__KIND__HOLD)
        return true;
    if (policy == STORE__ARCHIVE_POLICY__KIND__OFF ||
        (is_off && policy == STORE__ARCHIVE_POLICY__KIND__STANDARD))
        return false;
    if (apply_counters(a, user)->prefs == STORE__COUNTERS_ROW__PREFS__NONE)
        return true;

    keyspace_text(&a->key, a->group, user);
    const Store__ArchivePrefs *prefs = APPLY_GET(a, KEYSPACE_PREFS, store__archive_prefs);
    if (!prefs) {
        prefs_note(a, user, STORE__COUNTERS_ROW__PREFS__NONE);
        return true;
    }
    if (prefs_names(prefs->never, prefs->n_never, with))
        return false;
    if (prefs_names(prefs->always, prefs->n_always, with))
        return true;
    if (prefs->default_mode != STORE__ARCHIVE_PREFS__DEFAULT__ROSTER)
        return prefs->default_mode == STORE__ARCHIVE_PREFS__DEFAULT__ALWAYS;

    READ_OWNED Store__RosterRow *row = NULL;
    return apply_checked(a, read_roster_item(a->view, user, with, &row)) == 1 && row->is_listed;
}
