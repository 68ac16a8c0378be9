/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/bench/load/load_status.h"

#include "base/util/hashmap.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_report.h"

void load_status_init(struct load_status *status, const struct load_world *w)
{
    *status = (struct load_status){0};
    if (w->options->status)
        status->shown_by =
            mem_zeroed((size_t)w->client_count * w->options->group, sizeof(uint64_t));
}

void load_status_done(struct load_status *status)
{
    free(status->shown_by);
    status->shown_by = NULL;
}

void load_status_presence(struct load_status *status, const struct load_client *client,
                          struct span stanza)
{
    if (!status->shown_by)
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
    uint64_t *shown_by = &status->shown_by[(size_t)client->index * group + contact % group];
    const uint64_t resource = hashmap_hash(from) | 1;
    if (!is_shown && *shown_by != resource)
        return; /* another resource of the contact */
    status->seen = status->seen + is_shown - (*shown_by != 0);
    *shown_by = is_shown ? resource : 0;
    if (status->was_complete || status->seen < (uint64_t)w->client_count * (group - 1))
        return;
    status->was_complete = true;
    load_report_phase(w, "status", load_hub_clock_us());
}
