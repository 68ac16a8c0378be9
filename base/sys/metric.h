/* SPDX-License-Identifier: Apache-2.0 */
/* Metrics: counters, gauges and histograms of the process, for Prometheus.
 *
 *     struct metric *logins = metric_counter("session_logins_total", "Logins by result.",
 *                                            "protocol", "xmpp", "result", "ok");
 *     metric_add(logins, 1);
 *
 * Registering is slow and idempotent: the same name and labels give the same metric; keep
 * the pointer. Counting is a plain add in a cell of the calling thread; the renderer sums
 * the cells, those of ended threads included. Names get the prefix presenced_ unless they
 * begin with process_. Use base units (seconds, bytes), and end counter names in _total. Label
 * values must have bounded cardinality: never a user or an address. A metric beyond the limits
 * below can be updated, but is not exported.
 *
 * Threads: any. Metrics live as long as the process. */
#pragma once

#include <stdint.h>

#include "base/util/strbuf.h"

struct metric; /* opaque */
typedef double (*metric_read_fn)(void *arg);

enum { METRIC_LABELS_MAX = 4, METRIC_CELLS_MAX = 16384, METRIC_METRICS_MAX = 2048 };

/* Arguments: name, help, then label/value pairs. All strings are copied. */
#define metric_counter(...)   metric_counter_labeled(__VA_ARGS__, (const char *)NULL)
#define metric_gauge(...)     metric_gauge_labeled(__VA_ARGS__, (const char *)NULL)
#define metric_histogram(...) metric_histogram_labeled(__VA_ARGS__, (const char *)NULL)
/* Arguments: name, help, fn, arg, then label/value pairs. The rendering thread calls fn each
 * time; fn must not use this registry, except for metric_add(). Call metric_forget() before
 * freeing arg. */
#define metric_gauge_fn(...)   metric_gauge_fn_labeled(__VA_ARGS__, (const char *)NULL)
#define metric_counter_fn(...) metric_counter_fn_labeled(__VA_ARGS__, (const char *)NULL)

struct metric *metric_counter_labeled(const char *name, const char *help, ...)
    __attribute__((sentinel));
struct metric *metric_gauge_labeled(const char *name, const char *help, ...)
    __attribute__((sentinel));
/* Buckets for durations in seconds: 0.5 ms to 30 s. */
struct metric *metric_histogram_labeled(const char *name, const char *help, ...)
    __attribute__((sentinel));
struct metric *metric_gauge_fn_labeled(const char *name, const char *help, metric_read_fn fn,
                                       void *arg, ...) __attribute__((sentinel));
struct metric *metric_counter_fn_labeled(const char *name, const char *help, metric_read_fn fn,
                                         void *arg, ...) __attribute__((sentinel));

/* A counter only grows (n >= 0); a gauge may go down. */
void metric_add(struct metric *m, int64_t n);

/* Sets a gauge. A gauge is either set or added to, never both. */
void metric_set(struct metric *m, double value);

/* Histograms: one duration, in seconds. */
void metric_observe(struct metric *m, double seconds);

/* The sum over all threads: a counter's or gauge's value, a histogram's count. */
double metric_value(struct metric *m);

/* The sum of metric_value() over all labels of a full name ("presenced_stanzas_total"); 0 if
 * there is none. */
double metric_sum(const char *name);

/* Unregisters a function metric. fn is not called after this returns. */
void metric_forget(struct metric *m);

/* Text format 0.0.4, or OpenMetrics 1.0 (content types below). */
void metric_render(struct strbuf *out, bool is_openmetrics);
#define METRIC_TYPE_TEXT        "text/plain; version=0.0.4; charset=utf-8"
#define METRIC_TYPE_OPENMETRICS "application/openmetrics-text; version=1.0.0; charset=utf-8"
