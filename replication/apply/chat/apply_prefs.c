/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/apply/chat/apply_prefs.h"

#include "base/util/cleanup.h"
#include "replication/apply/user/apply_policy.h"
#include "replication/raft/level_past.h"
#include "replication/read/read_roster.h"

enum {
    PREFS_NAMES_MAX = 1000,       /* addresses per list */
    PREFS_STEP_ROWS = 64,         /* rows that one step indexes */
    PREFS_STEP_BYTES = 32 * 1024, /* a step ends after rows of this size */
};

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

static void prefs_mention(struct apply *a, struct span user, struct span address, bool is_added)
{
    keyspace_mention(&a->key, a->group, address_bare_of(address), KEYSPACE_MENTION_PREFS, user);
    if (is_added)
        apply_put_bytes(a, KEYSPACE_MENTIONS, SPAN(""));
    else
        apply_delete(a, KEYSPACE_MENTIONS);
}

void apply_prefs_index(struct apply *a, struct span user, bool is_added)
{
    if (!apply_has_level(a, LEVEL_PREFS_ADDRESSES))
        return;
    keyspace_text(&a->key, a->group, user);
    const Store__ArchivePrefs *prefs = APPLY_GET(a, KEYSPACE_PREFS, store__archive_prefs);
    for (size_t i = 0; prefs && i < prefs->n_always; i++)
        prefs_mention(a, user, span_text(prefs->always[i]), is_added);
    for (size_t i = 0; prefs && i < prefs->n_never; i++)
        prefs_mention(a, user, span_text(prefs->never[i]), is_added);
}

/* The progress row has the next key. It is empty once the scan is complete. */
void apply_prefs_index_step(struct apply *a)
{
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    size_t done = 0;

    if (!apply_has_level(a, LEVEL_PREFS_ADDRESSES))
        return;
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_PREFS_SCAN);
    const bool has_begun = apply_has(a, KEYSPACE_CLUSTER);
    if (has_begun && a->value.size == 0)
        return;
    strbuf_add_u32be(&upper, a->group);
    strbuf_clear(&a->key);
    strbuf_add(&a->key, strbuf_span(has_begun ? &a->value : &upper));
    keyspace_after_prefix(&upper);
    const struct apply_list rows =
        apply_list_range(a, KEYSPACE_PREFS, strbuf_span(&upper), PREFS_STEP_ROWS + 1);
    for (size_t size = 0; done < MIN(rows.count, PREFS_STEP_ROWS) && size < PREFS_STEP_BYTES;
         done++) {
        apply_prefs_index(a, keyspace_text_at(rows.rows[done].key, 0), true);
        size += rows.rows[done].value.size;
    }
    keyspace_cluster(&a->key, a->group, KEYSPACE_CLUSTER_PREFS_SCAN);
    apply_put_bytes(a, KEYSPACE_CLUSTER, done < rows.count ? rows.rows[done].key : SPAN(""));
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
    const bool is_default = apply_has_level(a, LEVEL_PREFS_ADDRESSES) &&
                            c->prefs->default_mode == STORE__ARCHIVE_PREFS__DEFAULT__ALWAYS &&
                            c->prefs->n_always == 0 && c->prefs->n_never == 0;
    apply_prefs_index(a, user, false);
    keyspace_text(&a->key, a->group, user);
    if (is_default)
        apply_delete(a, KEYSPACE_PREFS);
    else
        apply_put(a, KEYSPACE_PREFS, &c->prefs->base);
    apply_prefs_index(a, user, true);
    prefs_note(a, user,
               is_default ? STORE__COUNTERS_ROW__PREFS__NONE
                          : STORE__COUNTERS_ROW__PREFS__STORED);
}

static bool prefs_rename_in(struct apply *a, char **names, size_t *count, struct span from,
                            struct span to)
{
    bool is_changed = false;

    for (size_t i = *count; i-- > 0;)
        if (span_equal(address_bare_of(span_text(names[i])), from)) {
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
    if (!prefs_rename_in(a, prefs->never, &prefs->n_never, from, to) && !is_always)
        return;
    apply_put(a, KEYSPACE_PREFS, &prefs->base);
    if (!span_is_none(to) && apply_has_level(a, LEVEL_PREFS_ADDRESSES))
        prefs_mention(a, user, to, true);
}

void apply_prefs_rename_all(struct apply *a, struct span from, struct span to)
{
    keyspace_text(&a->key, a->group, from);
    strbuf_add_byte(&a->key, KEYSPACE_MENTION_PREFS);
    const struct apply_list rows = apply_list_prefix(a, KEYSPACE_MENTIONS, SIZE_MAX);

    for (size_t i = 0; i < rows.count; i++) {
        apply_delete_key(a, KEYSPACE_MENTIONS, rows.rows[i].key);
        apply_prefs_rename(a, span_from(keyspace_text_at(rows.rows[i].key, 1), 1), from, to);
    }
}

static bool prefs_names(char *const *names, size_t count, struct span with)
{
    for (size_t i = 0; i < count; i++)
        if (span_equal(address_bare_of(span_text(names[i])), with))
            return true;
    return false;
}

void apply_prefs_add(struct apply *a, struct span user, char *jid, bool is_never)
{
    Store__ArchivePrefs standard = STORE__ARCHIVE_PREFS__INIT;

    standard.default_mode = STORE__ARCHIVE_PREFS__DEFAULT__ALWAYS;
    keyspace_text(&a->key, a->group, user);
    Store__ArchivePrefs *prefs = APPLY_GET(a, KEYSPACE_PREFS, store__archive_prefs);
    prefs = prefs ? prefs : &standard;
    char ***names = is_never ? &prefs->never : &prefs->always;
    size_t *count = is_never ? &prefs->n_never : &prefs->n_always;
    if (*count >= PREFS_NAMES_MAX ||
        prefs_names(*names, *count, address_bare_of(span_text(jid))))
        return;
    char **longer = arena_zeroed(a->arena, (*count + 1) * sizeof(char *));
    for (size_t i = 0; i < *count; i++)
        longer[i] = (*names)[i];
    longer[(*count)++] = jid;
    *names = longer;
    apply_put(a, KEYSPACE_PREFS, &prefs->base);
    prefs_mention(a, user, span_text(jid), true);
    prefs_note(a, user, STORE__COUNTERS_ROW__PREFS__STORED);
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
