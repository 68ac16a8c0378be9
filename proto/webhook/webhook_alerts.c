/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/webhook/webhook_alerts.h"

#include <stdlib.h>
#include <strings.h>

#include "base/util/cleanup.h"
#include "base/util/decimal.h"
#include "base/util/mem.h"
#include "proto/webhook/webhook_text.h"

/* Bytes of the parts of a text that cannot have everything. */
enum {
    ALERTS_COUNTS_MAX = 2500,
    ALERTS_NAME_MAX = 200,
    ALERTS_MESSAGE_MAX = 2500,
    ALERTS_LINE_MAX = 600,
    ALERTS_END_MAX = 200,
};

struct alerts_item {
    json_t *alert;
    const char *name, *start;
    size_t position;
    bool is_resolved;
};

struct alerts_count {
    const char *name;
    size_t firing, resolved;
};

struct alerts_group {
    struct alerts_item *items;
    size_t count;
    uint32_t truncated; /* by the sender */
    json_t *common;     /* the labels that several alerts all have */
};

/* ---- Counts ----------------------------------------------------------------------------- */

static int alerts_by_name(const void *a, const void *b)
{
    const struct alerts_item *one = a, *other = b;
    return strcmp(one->name, other->name);
}

static int alerts_by_count(const void *a, const void *b)
{
    const struct alerts_count *one = a, *other = b;

    if (one->firing != other->firing)
        return one->firing > other->firing ? -1 : 1;
    if (one->resolved != other->resolved)
        return one->resolved > other->resolved ? -1 : 1;
    return strcmp(one->name, other->name);
}

static void alerts_add_states(struct strbuf *out, struct alerts_count count)
{
    strbuf_add_text(out, ": ");
    if (count.firing)
        strbuf_printf(out, "%zu firing%s", count.firing, count.resolved ? ", " : "");
    if (count.resolved)
        strbuf_printf(out, "%zu resolved", count.resolved);
    strbuf_add_byte(out, '\n');
}

static void alerts_add_counts(struct strbuf *out, struct alerts_group *g)
{
    CLEANUP(mem_release) struct alerts_count *counts = mem_zeroed(g->count, sizeof(*counts));
    struct alerts_count others = {0};
    size_t name_count = 0, shown = 0;

    qsort(g->items, g->count, sizeof(*g->items), alerts_by_name);
    for (size_t i = 0; i < g->count; i++) {
        if (i == 0 || alerts_by_name(&g->items[i - 1], &g->items[i]) != 0)
            counts[name_count++].name = g->items[i].name;
        counts[name_count - 1].firing += !g->items[i].is_resolved;
        counts[name_count - 1].resolved += g->items[i].is_resolved;
    }
    qsort(counts, name_count, sizeof(*counts), alerts_by_count);
    strbuf_printf(out, "%zu alerts\n", g->count + g->truncated);
    for (; shown < name_count && out->size < ALERTS_COUNTS_MAX; shown++) {
        webhook_text_add_within(out, span_text(counts[shown].name), ALERTS_NAME_MAX);
        alerts_add_states(out, counts[shown]);
    }
    for (size_t i = shown; i < name_count; i++) {
        others.firing += counts[i].firing;
        others.resolved += counts[i].resolved;
    }
    if (shown < name_count) {
        strbuf_printf(out, "Other names (%zu)", name_count - shown);
        alerts_add_states(out, others);
    }
    if (g->truncated)
        strbuf_printf(out, "Left out by the sender: %u\n", (unsigned)g->truncated);
}

/* ---- Labels and details ----------------------------------------------------------------- */

static json_t *alerts_common_labels(const struct alerts_group *g)
{
    json_t *first = json_object_get(g->items[0].alert, "labels"), *common = json_object();

    for (void *at = g->count > 1 ? json_object_iter(first) : NULL; at;
         at = json_object_iter_next(first, at)) {
        const char *key = json_object_iter_key(at);
        json_t *value = json_object_iter_value(at);
        size_t i = 1;
        while (i < g->count &&
               json_equal(value,
                          json_object_get(json_object_get(g->items[i].alert, "labels"), key)))
            i++;
        if (i == g->count && strcmp(key, "alertname") != 0)
            (void)json_object_set(common, key, value);
    }
    return common;
}

/* Appends " KEY=VALUE" for each member that `except` lacks. */
static void alerts_add_pairs(struct strbuf *out, json_t *pairs, const json_t *except)
{
    for (void *at = json_object_iter(pairs); at; at = json_object_iter_next(pairs, at)) {
        const char *key = json_object_iter_key(at);
        if (strcmp(key, "alertname") == 0 || json_object_get(except, key))
            continue;
        strbuf_printf(out, " %s=", key);
        webhook_text_add_value(out, json_object_iter_value(at));
    }
}

static void alerts_add_title(struct strbuf *out, const struct alerts_group *g,
                             const struct alerts_item *item)
{
    if (!json_is_object(json_object_get(item->alert, "labels")) &&
        !json_is_object(json_object_get(item->alert, "annotations"))) {
        webhook_text_add_value(out, item->alert); /* another sender's format */
        return;
    }
    strbuf_printf(out, "[%s] %s", item->is_resolved ? "RESOLVED" : "FIRING", item->name);
    alerts_add_pairs(out, json_object_get(item->alert, "labels"), g->common);
}

/* The annotations that are shown first, and without their names. */
static const char *const alerts_texts[] = {"summary", "description", "message"};

static bool alerts_is_text(const json_t *annotations, const char *key)
{
    for (size_t i = 0; i < COUNT_OF(alerts_texts); i++)
        if (strcmp(key, alerts_texts[i]) == 0)
            return json_is_string(json_object_get(annotations, key));
    return false;
}

static void alerts_add_details(struct strbuf *out, const json_t *alert)
{
    static const struct {
        const char *key, *title;
    } links[] = {{"generatorURL", "Source"},
                 {"dashboardURL", "Dashboard"},
                 {"panelURL", "Panel"},
                 {"imageURL", "Image"},
                 {"silenceURL", "Silence"}};
    json_t *annotations = json_object_get(alert, "annotations");
    json_t *values = json_object_get(alert, "values");

    for (size_t i = 0; i < COUNT_OF(alerts_texts); i++)
        if (alerts_is_text(annotations, alerts_texts[i]))
            webhook_text_line(out, webhook_text_of(annotations, alerts_texts[i]));
    for (void *at = json_object_iter(annotations); at;
         at = json_object_iter_next(annotations, at)) {
        if (alerts_is_text(annotations, json_object_iter_key(at)))
            continue;
        strbuf_printf(out, "%s: ", json_object_iter_key(at));
        webhook_text_add_value(out, json_object_iter_value(at));
        webhook_text_line(out, "");
    }
    if (json_object_size(values) > 0) {
        strbuf_add_text(out, "Values:");
        alerts_add_pairs(out, values, NULL);
        webhook_text_line(out, "");
    } else {
        webhook_text_line(out, webhook_text_of(alert, "valueString"));
    }
    for (size_t i = 0; i < COUNT_OF(links); i++)
        if (webhook_text_of(alert, links[i].key)[0])
            strbuf_printf(out, "%s: %s\n", links[i].title,
                          webhook_text_of(alert, links[i].key));
}

/* ---- The list --------------------------------------------------------------------------- */

/* A sender writes all its times in one zone, so their texts sort like the times. */
static int alerts_by_urgency(const void *a, const void *b)
{
    const struct alerts_item *one = a, *other = b;
    const int order = strcmp(other->start, one->start);

    if (one->is_resolved != other->is_resolved)
        return one->is_resolved ? 1 : -1;
    return order ? order
                 : (one->position > other->position) - (one->position < other->position);
}

/* Appends all alerts with their details, and stops beyond max bytes of output. */
static void alerts_add_whole(struct strbuf *out, const struct alerts_group *g, size_t max)
{
    for (size_t i = 0; i < g->count && out->size <= max; i++) {
        alerts_add_title(out, g, &g->items[i]);
        webhook_text_line(out, "");
        alerts_add_details(out, g->items[i].alert);
    }
}

/* Appends one line for each alert that fits, and returns their number. */
static size_t alerts_add_brief(struct strbuf *out, const struct alerts_group *g, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf line = {0};
    size_t shown = 0;

    for (; shown < g->count; shown++) {
        const json_t *annotations = json_object_get(g->items[shown].alert, "annotations");
        const char *text = "";
        for (size_t i = 0; i < COUNT_OF(alerts_texts) && !text[0]; i++)
            text = webhook_text_of(annotations, alerts_texts[i]);
        strbuf_clear(&line);
        alerts_add_title(&line, g, &g->items[shown]);
        if (text[0])
            strbuf_printf(&line, ": %.*s", (int)strcspn(text, "\r\n"), text);
        if (out->size + MIN(line.size, ALERTS_LINE_MAX) >= max)
            break;
        webhook_text_add_within(out, strbuf_span(&line), ALERTS_LINE_MAX);
        strbuf_add_byte(out, '\n');
    }
    return shown;
}

/* Appends the sender's message, the common labels and the alerts. Returns the number of alerts
 * that are shown. */
static size_t alerts_add_list(struct strbuf *out, const struct alerts_group *g,
                              struct span message, size_t max)
{
    CLEANUP(strbuf_done) struct strbuf common = {0}, whole = {0};
    const size_t capacity = max - out->size;

    if (json_object_size(g->common) > 0) {
        strbuf_add_text(&common, "Common labels:");
        alerts_add_pairs(&common, g->common, NULL);
        webhook_text_line(&common, "");
    }
    strbuf_add(&whole, message);
    strbuf_add(&whole, strbuf_span(&common));
    alerts_add_whole(&whole, g, capacity);
    if (whole.size <= capacity || (g->count == 1 && message.size <= ALERTS_MESSAGE_MAX)) {
        webhook_text_add_within(out, strbuf_span(&whole), capacity - 1);
        webhook_text_line(out, "");
        return g->count;
    }
    webhook_text_add_within(out, message, ALERTS_MESSAGE_MAX);
    webhook_text_line(out, "");
    webhook_text_add_within(out, strbuf_span(&common), ALERTS_LINE_MAX);
    webhook_text_line(out, "");
    const size_t shown = alerts_add_brief(out, g, max);
    strbuf_add_text(out, "[The alerts' details are not shown]\n");
    return shown;
}

/* Grafana's default template lists each alert with its details. */
static bool alerts_are_in_message(const json_t *group)
{
    const struct span message = span_text(webhook_text_of(group, "message"));
    return span_has_prefix(message, SPAN("**Firing**\n")) ||
           span_has_prefix(message, SPAN("**Resolved**\n"));
}

void webhook_alerts_text(const json_t *group, struct span message, size_t max,
                         struct strbuf *out)
{
    const json_t *alerts = json_object_get(group, "alerts");
    struct alerts_group g = {.count = json_array_size(alerts)};
    CLEANUP(mem_release) struct alerts_item *items = mem_zeroed(g.count, sizeof(*items));
    size_t shown = g.count;

    for (size_t i = 0; i < g.count; i++) {
        json_t *alert = json_array_get(alerts, i);
        const char *name = webhook_text_of(json_object_get(alert, "labels"), "alertname");
        items[i] = (struct alerts_item){
            .alert = alert,
            .name = name[0] ? name : "(no name)",
            .start = webhook_text_of(alert, "startsAt"),
            .position = i,
            .is_resolved = strcasecmp(webhook_text_of(alert, "status"), "resolved") == 0};
    }
    g.items = items;
    g.common = alerts_common_labels(&g);
    const struct span truncated = span_text(webhook_text_of(group, "truncatedAlerts"));
    (void)decimal_u32(span_first(truncated, span_index(truncated, '.')),
                      &g.truncated); /* 2.0 */
    if (g.count + g.truncated > 1)
        alerts_add_counts(out, &g);
    qsort(items, g.count, sizeof(*items), alerts_by_urgency);
    max -= ALERTS_END_MAX;
    if (alerts_are_in_message(group) && out->size + message.size <= max)
        strbuf_add(out, message);
    else
        shown = alerts_add_list(out, &g, message, max);
    const size_t missing = g.count + g.truncated - shown;
    if (missing > 0)
        strbuf_printf(out, "[%zu of %zu alerts %s not shown]", missing, g.count + g.truncated,
                      missing == 1 ? "is" : "are");
    json_decref(g.common);
}
