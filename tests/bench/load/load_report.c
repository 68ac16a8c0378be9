/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_report.h"

#include <math.h>
#include <stdio.h>

#include "base/util/err.h"

/* ---- the window (declared in load_world.h) ---- */

void load_report_phase(const struct load_world *w, const char *word, uint64_t at_us)
{
    if (!w->options->phase_file)
        return;
    FILE *file = fopen(w->options->phase_file, "ae");
    if (!file)
        return; /* a missing mark shows by itself */
    (void)fprintf(file, "%s %.6f\n", word, (double)at_us / 1e6);
    (void)fclose(file);
}

void load_world_begin(struct load_world *w)
{
    load_gauge_read(w->options->pids, w->options->pid_count, &w->gauge_begin);
    w->own_begin_us = load_gauge_own_us();
    w->crowd.hub.now_us = w->begin_us = load_hub_clock_us();
    w->end_us = w->operations = 0;
    w->histogram = w->acks = (struct load_histogram){0};
    load_report_phase(w, "begin", w->begin_us);
}

void load_world_end(struct load_world *w)
{
    w->end_us = load_hub_clock_us();
    w->own_end_us = load_gauge_own_us();
    load_gauge_read(w->options->pids, w->options->pid_count, &w->gauge_end);
    load_report_phase(w, "end", w->end_us);
    w->crowd.hub.now_us = load_hub_clock_us();
}

void load_world_operation(struct load_world *w, uint64_t due_us)
{
    if (w->begin_us == 0)
        return;
    if (w->end_us == 0)
        w->operations++;
    if (due_us >= w->begin_us && (w->end_us == 0 || due_us < w->end_us)) {
        const uint64_t now_us = load_hub_clock_us();
        load_histogram_add(&w->histogram, now_us > due_us ? now_us - due_us : 0);
    }
}

/* ---- the report ---- */

static void report_set(json_t *report, const char *name, double value)
{
    const double rounded = round(value * 1000) / 1000;
    const bool is_whole = floor(rounded) == rounded && fabs(rounded) < 1e15;
    (void)json_object_set_new(
        report, name, is_whole ? json_integer((json_int_t)rounded) : json_real(rounded));
}

void load_report_number(struct load_world *w, const char *name, double value)
{
    report_set(w->extra, name, value);
}

void load_report_latency(json_t *report, const char *beginning, const struct load_histogram *h)
{
    static const struct {
        const char *name;
        double part;
    } points[] = {{"p50_ms", 0.5}, {"p99_ms", 0.99}, {"p999_ms", 0.999}};
    char name[64];
    for (size_t i = 0; i < COUNT_OF(points); i++) {
        (void)snprintf(name, sizeof(name), "%s%s", beginning, points[i].name);
        report_set(report, name, (double)load_histogram_at(h, points[i].part) / 1e3);
    }
    (void)snprintf(name, sizeof(name), "%smax_ms", beginning);
    report_set(report, name, (double)h->max / 1e3);
}

static void report_window(const struct load_world *w, json_t *report)
{
    const struct load_gauge *a = &w->gauge_begin, *b = &w->gauge_end;
    const double operations = (double)w->operations;
    const double elapsed_s = (double)(w->end_us - w->begin_us) / 1e6;
    const double user_us = (double)b->user_us - (double)a->user_us;
    const double sys_us = (double)b->sys_us - (double)a->sys_us;
    const double own_us = (double)(w->own_end_us - w->own_begin_us);
    report_set(report, "elapsed_s", elapsed_s);
    report_set(report, "operations", operations);
    report_set(report, "rate", load_report_each(operations, elapsed_s));
    report_set(report, "cpu_us",
               load_report_each((double)b->cpu_us - (double)a->cpu_us, operations));
    report_set(report, "cpu_user_us", load_report_each(user_us, operations));
    report_set(report, "cpu_sys_us", load_report_each(sys_us, operations));
    report_set(report, "load_cpu_us", load_report_each(own_us, operations));
    report_set(report, "loopback_bytes",
               load_report_each((double)(b->loopback_bytes - a->loopback_bytes), operations));
    report_set(report, "pss_before_kb", (double)a->pss_kb);
    report_set(report, "pss_after_kb", (double)b->pss_kb);
    load_report_latency(report, "", &w->histogram);
    if (w->acks.count > 0)
        load_report_latency(report, "ack_", &w->acks);
}

int load_report_print(struct load_world *w, int rc, FILE *out)
{
    json_t *report = json_object();
    const double lost = (double)load_tally_missing(&w->tally);
    (void)json_object_set_new(report, "scenario", json_string(w->options->scenario));
    if (rc < 0)
        (void)json_object_set_new(report, "error", json_string(err_name(rc)));
    if (w->crowd.hub.group)
        (void)json_object_set_new(report, "tls_group", json_string(w->crowd.hub.group));
    if (w->end_us > 0)
        report_window(w, report);
    report_set(report, "failed", (double)w->failed);
    report_set(report, "refused", (double)w->refused);
    report_set(report, "lost", lost);
    report_set(report, "doubled", (double)w->tally.doubled);
    report_set(report, "reordered", (double)w->tally.reordered);
    report_set(report, "strange", (double)w->strange);
    report_set(report, "keys_derived", w->crowd.keys.derived);
    report_set(report, "tls_resumed", w->crowd.hub.resumed_count);
    report_set(report, "fast_logins", w->crowd.fast_count);
    (void)json_object_update(report, w->extra);
    (void)json_dumpf(report, out, JSON_REAL_PRECISION(12));
    (void)fputc('\n', out);
    json_decref(report);
    if (rc < 0)
        return 3;
    return w->failed || lost > 0 || w->tally.doubled || w->tally.reordered ? 1 : 0;
}
