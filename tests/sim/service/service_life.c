/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/service/service_life.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "node/im/core/im_worker.h"
#include "node/im/schedule/output_batch.h"
#include "node/im/session/session.h"
#include "tests/sim/service/service_core.h"
#include "tests/sim/service/service_mutant.h"
#include "tests/sim/sim_rocksdb.h"

enum {
    SETUP_S = 20,
    TALK_MS = 1500,    /* devices keep chatting after the faults end */
    HEALING_S = 90,    /* deadline for recovery */
    SILENT_SEEDS = 16, /* one run in so many ends with a silent connection */
    LOOK_US = 100 * SIM_CLOCK_MS,
};

void service_user_name(size_t user, char *ret_name)
{
    (void)snprintf(ret_name, SERVICE_ADDRESS_SIZE, "u%zu@" SERVICE_DOMAIN, user);
}

static void life_begin(struct service *s)
{
    const struct sim_net_weather calm = {.delay_min_us = 50, .delay_max_us = 500};
    service_loop_begin(&s->clock, prng_next(&s->prng));
    sim_net_init(&s->net, &s->clock, prng_next(&s->prng), s->node_count, &calm,
                 service_node_arrived, s);
    s->links = service_links_new(&s->net, s->ids, prng_next(&s->prng), service_node_cluster, s);
    for (size_t i = 0; i < s->node_count; i++)
        s->ids[i] = i + 1;
    for (size_t i = 0; i < s->node_count; i++)
        service_node_install(s, i);
    service_log_begin(s);
    service_setup_begin(s);
}

/* Advances the simulation. Returns false if an invariant was violated. */
static bool life_run(struct service *s, uint64_t duration_us)
{
    const uint64_t until_us = s->clock.now_us + duration_us;
    while (s->history.violation.size == 0 && s->clock.now_us < until_us) {
        s->report->trace.steps++;
        s->report->trace.hash =
            (s->report->trace.hash ^ s->clock.now_us) * 0x9e3779b97f4a7c15ULL;
        if (!sim_clock_step(&s->clock))
            break;
    }
    return s->history.violation.size == 0;
}

static bool life_all_serve(const struct service *s)
{
    for (size_t i = 0; i < s->node_count; i++)
        if (!s->nodes[i].im)
            return false;
    return true;
}

static bool life_set_up(struct service *s)
{
    const uint64_t deadline_us = s->clock.now_us + SETUP_S * SERVICE_SECOND_US;
    while (!life_all_serve(s) && s->clock.now_us < deadline_us)
        if (!life_run(s, LOOK_US))
            return false;
    if (!life_all_serve(s))
        sim_history_broken(&s->history, "the cluster had not formed after %d s", SETUP_S);
    return life_all_serve(s);
}

/* The final invariants must hold within HEALING_S after began_us. */
static void life_settle(struct service *s, uint64_t began_us)
{
    struct strbuf why = {0};
    bool is_good = s->history.violation.size == 0;
    while (is_good && !service_judge_is_settled(s, &why) &&
           s->clock.now_us < began_us + HEALING_S * SERVICE_SECOND_US)
        is_good = life_run(s, LOOK_US);
    if (why.size > 0)
        sim_history_broken(&s->history, "%d s after the faults ended: %s", HEALING_S, why.data);
    const uint64_t took_ms = (s->clock.now_us - began_us) / SIM_CLOCK_MS;
    if (took_ms > s->report->settled_ms)
        s->report->settled_ms = took_ms;
    strbuf_done(&why);
}

static void life_heal(struct service *s)
{
    SERVICE_TRACE(s, "the faults end");
    service_fault_end(s);
    s->is_healing = true;
    const uint64_t began_us = s->clock.now_us;
    (void)life_run(s, (uint64_t)TALK_MS * SIM_CLOCK_MS);
    s->is_quiet = true;
    life_settle(s, began_us);
}

/* A device misses a status, and its node notices that as late as the XMPP front end can: the
 * status waits in a batch, the request for an acknowledgement is late, and its answer is
 * awaited. The device then resumes on any node, and must get the status. */
static void life_miss_status(struct service *s)
{
    const size_t number = service_below(s, SERVICE_DEVICES);
    const struct im_worker *w = im_worker_of(s->nodes[0].im, SPAN(SERVICE_DOMAIN));
    const uint64_t silence_us =
        (OUTPUT_BATCH_WAIT_MAX_MS + SESSION_ACK_DELAY_MS + w->settings.answer_within_ms) *
        SIM_CLOCK_MS;

    service_device_miss_status(&s->devices[number], &s->devices[(number + 1) % SERVICE_DEVICES],
                               silence_us);
    (void)life_run(s, silence_us);
    life_settle(s, s->clock.now_us);
}

static void life_end(struct service *s)
{
    if (s->history.violation.size > 0)
        SERVICE_TRACE(s, "%s", s->history.violation.data);
    for (size_t i = 0; i < SERVICE_DEVICES; i++)
        service_device_done(&s->devices[i]);
    for (size_t i = 0; i < s->node_count; i++)
        service_node_done(&s->nodes[i]);
    service_stream_done(s);
    service_links_free(s->links);
    sim_net_done(&s->net);
    sim_clock_done(&s->clock);
    free(s->messages);
    sim_rocksdb_reset();
}

int service_life_run(const struct sim_config *config, struct service_report *ret_report,
                     struct strbuf *why)
{
    struct service *s = mem_zeroed(1, sizeof(*s));
    s->config = config;
    s->report = ret_report;
    *ret_report = (struct service_report){0};
    service_mutant_begin_run(config->seed);
    prng_seed(&s->prng, config->seed);
    s->faults = config->faults & (uint32_t)prng_next(&s->prng);
    const size_t larger = service_below(s, 5) == 0 ? 5 : 3;
    const size_t drawn = config->seed % 4 == 0 ? 2 : larger;
    s->node_count = config->node_count ? config->node_count : drawn;
    if (s->node_count != 2)
        s->faults &= ~(uint32_t)SERVICE_FAULT_STOPS;
    const uint64_t seconds = config->seconds ? config->seconds : 3 + service_below(s, 10);
    if (service_below(s, 5) == 0)
        s->faults &= ~(uint32_t)SERVICE_FAULT_ROUGH;
    s->crashes_max = service_below(s, 3) == 0 ? 1 : UINT64_MAX;
    SERVICE_TRACE(s, "seed %" PRIu64 ": %zu nodes, faults %#x, %" PRIu64 " s", config->seed,
                  s->node_count, s->faults, seconds);
    life_begin(s);
    if (life_set_up(s)) {
        service_device_begin(s);
        service_fault_begin(s);
        service_pair_begin(s);
        if (life_run(s, seconds * SERVICE_SECOND_US))
            life_heal(s);
        if (s->history.violation.size == 0 && config->seed % SILENT_SEEDS == 1)
            life_miss_status(s);
    }
    life_end(s);
    const int rc = s->history.violation.size > 0 ? ERR_CORRUPT : 0;
    strbuf_add(why, strbuf_span(&s->history.violation));
    sim_history_done(&s->history);
    free(s);
    return rc;
}
