/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/config/public_url.h"

#include "base/util/cleanup.h"
#include "base/util/hex.h"
#include "cluster/services/config/cluster_settings.h"
#include "proto/http/url_place.h"
#include "replication/read/read.h"

char *public_url_clean(const char *text, struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf origin = {0};
    (void)url_place_origin(span_text(text), &origin);
    return arena_text(arena, strbuf_span(&origin));
}

char *public_url_read(const struct statedb_view *view, struct arena *arena)
{
    struct cluster_settings settings;
    cluster_settings_get(&settings, view);
    return public_url_clean(settings.public_url, arena);
}

const char *public_url_match(const struct statedb_view *view, struct span authority,
                             struct arena *arena)
{
    CLEANUP(strbuf_done) struct strbuf asked = {0};
    const char *url = public_url_read(view, arena);
    if (!url[0] || authority.size == 0)
        return NULL;
    strbuf_printf(&asked, "https://%.*s", SPAN_ARG(authority));
    return strcmp(public_url_clean(asked.data, arena), url) == 0 ? url : NULL;
}

const char *public_url_identity(const struct statedb_view *view, struct arena *arena)
{
    READ_OWNED Store__ClusterRow *row = NULL;
    char digits[16];
    if (read_cluster(view, &row) != 1)
        return "";
    const struct span id =
        span_of(row->cluster_id.data, MIN(row->cluster_id.len, sizeof(digits) / 2));
    return arena_text(arena, hex_write(id, digits));
}
