/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_status.h"

#include "base/util/mem.h"
#include "tests/bench/load/load_report.h"

void load_status_init(struct load_status *status, const struct load_world *w)
{
    *status = (struct load_status){0};
    if (w->options->status)
        status->is_seen = mem_zeroed((size_t)w->client_count * w->options->group, sizeof(bool));
}

void load_status_done(struct load_status *status)
{
    free(status->is_seen);
    status->is_seen = NULL;
}

void load_status_presence(struct load_status *status, const struct load_client *client,
                          struct span stanza)
{
    if (!status->is_seen)
        return;
    const struct load_world *w = load_world_of(client);
    const uint32_t group = w->options->group;
    const struct span from = load_scan_attribute(stanza, "from");
    uint32_t contact = 0;
    if (load_scan_number(span_from(span_first(from, span_index(from, '@')), 1), &contact) !=
            0 ||
        contact == client->account || contact / group != client->account / group)
        return;
    const struct span element = load_scan_inner(stanza, "status");
    const bool is_shown = !span_is_none(element) &&
                          span_equal(load_scan_text(element), span_text(w->options->status));
    bool *is_seen = &status->is_seen[(size_t)client->index * group + contact % group];
    status->seen = status->seen + is_shown - *is_seen;
    *is_seen = is_shown;
    if (status->was_complete || status->seen < (uint64_t)w->client_count * (group - 1))
        return;
    status->was_complete = true;
    load_report_phase(w, "status", load_hub_clock_us());
}
