/* SPDX-License-Identifier: Apache-2.0 */
/* Process and store metrics: build, uptime, open files, memory, Raft, disk and certificate.
 * Values are read at render time, on the rendering thread. */
#pragma once

struct services_context;
struct admin_metrics;
struct tls_context;

/* tls may be NULL. Both borrowed until admin_metrics_free(). */
struct admin_metrics *admin_metrics_new(struct services_context *services,
                                        struct tls_context *tls);
void admin_metrics_free(struct admin_metrics *m);
