/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/sip/body/watcherinfo.h"

#include "proto/xml/xml_builder.h"

void watcherinfo_render(struct strbuf *out, const struct watcherinfo *info)
{
    struct xml_builder b = {.out = *out};

    xml_builder_declaration(&b);
    xml_builder_open(&b, "watcherinfo");
    xml_builder_attr(&b, "xmlns", SPAN(WATCHERINFO_NS));
    xml_builder_attr_number(&b, "version", info->version);
    xml_builder_attr(&b, "state", info->is_partial ? SPAN("partial") : SPAN("full"));
    xml_builder_open(&b, "watcher-list");
    xml_builder_attr(&b, "resource", info->resource);
    xml_builder_attr(&b, "package", span_text(info->package));
    for (size_t i = 0; i < info->count; i++) {
        const struct watcherinfo_watcher *watcher = &info->watchers[i];
        xml_builder_open(&b, "watcher");
        xml_builder_attr(&b, "id", watcher->id);
        xml_builder_attr(&b, "status", span_text(watcher->status));
        xml_builder_attr(&b, "event", span_text(watcher->event));
        xml_builder_text(&b, watcher->uri);
        xml_builder_close(&b);
    }
    (void)xml_builder_finish(&b);
    *out = b.out;
}
