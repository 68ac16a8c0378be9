/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_prefs.h"

#include "replication/apply/user/apply_policy.h"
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
    keyspace_text(&a->key, a->group, user);
    apply_put(a, KEYSPACE_PREFS, &c->prefs->base);
    prefs_note(a, user, STORE__COUNTERS_ROW__PREFS__STORED);
}

static bool prefs_rename_in(struct apply *a, char **names, size_t count, struct span from,
                            struct span to)
{
    bool is_changed = false;

    for (size_t i = 0; i < count; i++)
        if (span_equal(apply_bare(span_text(names[i])), from)) {
            names[i] = apply_text(a, to);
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
    const bool is_always = prefs_rename_in(a, prefs->always, prefs->n_always, from, to);
    if (prefs_rename_in(a, prefs->never, prefs->n_never, from, to) || is_always)
        apply_put(a, KEYSPACE_PREFS, &prefs->base);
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
