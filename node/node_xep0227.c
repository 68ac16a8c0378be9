/* SPDX-License-Identifier: Apache-2.0 */
#include "node/node_xep0227.h"

#include "node/xmpp/xep0227_export.h"
#include "node/xmpp/xep0227_import.h"

int node_xep0227_write(struct admin_hooks_piece *piece, const struct statedb_view *view)
{
    return xep0227_export_write(view, piece->user, piece->cursor, piece->is_archive_only,
                                &piece->xml, &piece->next);
}

int node_xep0227_read(struct admin_hooks_restore *piece)
{
    struct xep0227_import in = {.arena = piece->arena,
                                .user = piece->user,
                                .view = piece->view,
                                .is_new = piece->is_new,
                                .is_merge = piece->is_merge,
                                .with_deleted = piece->with_deleted,
                                .is_dry_run = piece->is_dry_run};
    const int rc = xep0227_import_read(&in, piece->xml);
    piece->commands = in.commands;
    piece->command_count = in.count;
    piece->refused = in.refused;
    piece->refused_count = in.refused_count;
    piece->warnings = in.warnings;
    piece->warning_count = in.warning_count;
    piece->skipped = in.skipped;
    piece->deleted = in.deleted;
    return rc;
}
