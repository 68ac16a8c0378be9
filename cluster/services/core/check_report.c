/* SPDX-License-Identifier: Apache-2.0 */
#include "cluster/services/core/check_report.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/sys/failed_read.h"
#include "base/util/strbuf.h"
#include "base/util/utf8.h"
#include "cluster/services/config/node_config.h"
#include "cluster/services/core/services_context.h"
#include "proto/rpc/rpc_message.h"

void check_report_add(struct check_report *report, const char *id, Admin__Finding__State state,
                      const char *fix, const char *format, ...)
{
    if (report->count == CHECK_REPORT_FINDINGS_MAX)
        return;
    struct arena *arena = &report->arena;
    char text[400];
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    utf8_repair(text);
    if (report->count == CHECK_REPORT_FINDINGS_MAX - 1) {
        (void)snprintf(text, sizeof(text), "further findings are left out");
        state = MAX(state, CHECK_REPORT_WARN);
        fix = "check one family at a time";
    }
    Admin__Finding *finding = RPC_MESSAGE_NEW(arena, admin__finding);
    finding->id = UNCONST(id);
    finding->family = arena_text(arena, span_of(id, strcspn(id, ".")));
    finding->state = state;
    finding->node = UNCONST(report->services->node->name);
    finding->seen = arena_text(arena, span_text(text));
    if (state != CHECK_REPORT_PASS && fix)
        finding->fix = arena_text(arena, span_text(fix));
    report->findings[report->count++] = finding;
}

void check_report_add_unreadable(struct check_report *report, const char *family)
{
    check_report_add(report, arena_printf(&report->arena, "%s.unreadable", family),
                     CHECK_REPORT_FAIL, "presencectl cluster status",
                     "the check is incomplete: " FAILED_READ_TEXT);
}

void check_report_run(struct check_report *report, const struct check_report_family *family)
{
    const uint64_t mark = failed_read_mark();
    size_t kept = report->count;

    family->run(report);
    if (!failed_read_since(mark))
        return;
    for (size_t i = kept; i < report->count; i++)
        if (report->findings[i]->state != CHECK_REPORT_PASS)
            report->findings[kept++] = report->findings[i];
    report->count = kept;
    check_report_add_unreadable(report, family->name);
}

void check_report_note(struct check_report *report, const char *id, const char *fix,
                       const char *text)
{
    const size_t position = report->count;

    check_report_add(report, id, CHECK_REPORT_PASS, NULL, "%s", text);
    if (position >= CHECK_REPORT_FINDINGS_MAX - 1)
        return;
    report->findings[position]->is_note = true;
    report->findings[position]->fix = arena_text(&report->arena, span_text(fix));
}

void check_report_add_endpoint(struct check_report *report,
                               struct check_report_endpoint endpoint)
{
    for (size_t i = 0; i < report->endpoint_count; i++) {
        const struct check_report_endpoint *known = &report->endpoints[i];
        if (known->port == endpoint.port && known->transport == endpoint.transport &&
            known->group == endpoint.group && strcmp(known->id, endpoint.id) == 0 &&
            strcmp(known->host, endpoint.host) == 0)
            return;
    }
    if (report->endpoint_count == CHECK_REPORT_ENDPOINTS_MAX) {
        if (!report->has_dropped_endpoints)
            check_report_add(report, endpoint.id, CHECK_REPORT_WARN, NULL,
                             "only the first %d servers were tried",
                             CHECK_REPORT_ENDPOINTS_MAX);
        report->has_dropped_endpoints = true;
        return;
    }
    endpoint.use = arena_text(&report->arena, span_text(endpoint.use));
    endpoint.host = arena_text(&report->arena, span_text(endpoint.host));
    report->endpoints[report->endpoint_count++] = endpoint;
}

void check_report_hold(struct check_report *report)
{
    report->hold_count++;
}

void check_report_release(struct check_report *report)
{
    if (--report->hold_count == 0)
        report->released(report);
}
