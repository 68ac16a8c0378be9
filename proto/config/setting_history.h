/* SPDX-License-Identifier: Apache-2.0 */
/* The cluster settings whose default differs from that of 0.6.0, and those that are retired
 * or renamed.
 *
 * One log entry switches a cluster from the former defaults to the present ones
 * (apply_defaults.h). That entry, `setting set`, `config apply` and `check` all follow this
 * table. Old logs are replayed by it, so a released row never changes. */
#pragma once

#include "base/util/span.h"

enum setting_history_change {
    SETTING_HISTORY_CHANGED, /* an upgraded cluster gets the present default */
    SETTING_HISTORY_KEPT,    /* it keeps the former one, because the present one shows more */
    SETTING_HISTORY_RETIRED, /* the setting is gone, and its present value always applies */
};

/* Which values are weaker than the present default. */
enum setting_history_order {
    SETTING_HISTORY_ANY_OTHER,
    SETTING_HISTORY_ZERO, /* which turns a limit off */
    SETTING_HISTORY_SMALLER,
};

struct setting_history {
    const char *name, *former, *present;
    enum setting_history_change change;
    enum setting_history_order order;
    const char
        *finding;     /* the ID of the note by which `check` reports a weaker value, or NULL */
    const char *risk; /* of a weaker value */
    bool is_for_im;   /* a telephony cluster gets no note */
};

/* NULL after the last. */
const struct setting_history *setting_history_at(size_t n);

/* NULL if the setting has no row. */
const struct setting_history *setting_history_find(const char *name);

/* NULL unless the setting is retired. */
const struct setting_history *setting_history_retired(const char *name);

/* value: as `setting get` prints it. */
bool setting_history_is_weaker(const struct setting_history *row, const char *value);

/* Whether the row's finding is of this family of checks. */
bool setting_history_is_of(const struct setting_history *row, const char *family);

/* A renamed setting keeps its first name as its key in the store, which 0.6.0 nodes read, and
 * in the configuration files that earlier releases exported. Each converts one of the two names
 * to the other, and returns any other name unchanged. */
const char *setting_history_stored_name(const char *name);
struct span setting_history_present_name(struct span stored);
