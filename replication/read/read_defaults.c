/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_defaults.h"

#include "base/util/cleanup.h"
#include "proto/config/setting_history.h"
#include "replication/read/read.h"
#include "replication/read/read_cursor.h"

int read_defaults_are_present(const struct statedb_view *view)
{
    READ_OWNED Store__SettingRow *row = NULL;

    return read_setting(view, READ_DEFAULTS_MARK, &row);
}

int read_defaults_value(const struct statedb_view *view, const char *name, struct strbuf *out)
{
    READ_OWNED Store__SettingRow *row = NULL;
    const struct setting_history *history = setting_history_find(name);

    /* The mark comes first: the switch may store a former default meanwhile. */
    const int are_present = history ? read_defaults_are_present(view) : 0;
    const int rc = are_present < 0 ? are_present : read_setting(view, name, &row);
    if (rc < 0)
        return rc;
    if (row)
        strbuf_add_text(out, row->value);
    else if (history)
        strbuf_add_text(out, are_present ? history->present : history->former);
    return 0;
}
