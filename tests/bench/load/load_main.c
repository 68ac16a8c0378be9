/* SPDX-License-Identifier: Apache-2.0 */
/* xmpp_load: puts load on an XMPP server and says what it did, as one JSON object.
 *
 *   xmpp_load SCENARIO [--option value]...
 *
 * Ends with 0: all went well; 1: something failed, was lost, doubled or reordered; 2: usage;
 * 3: it could not run to its end. */
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>

#include "base/util/err.h"
#include "base/util/mem.h"
#include "tests/bench/load/load_scenarios.h"

struct scenario {
    const char *name;
    int (*run)(struct load_world *w, const struct load_options *o);
    const char *help;
};

static const struct scenario scenarios[] = {
    {"signin", load_signin_run, "sign-ins, --inflight in flight at once"},
    {"idle", load_idle_run, "silent sessions: memory"},
    {"chat", load_chat_run, "pairs write to each other"},
    {"fanout", load_fanout_run, "one user with many resources is written to"},
    {"befriend", load_befriend_run, "groups subscribe to each other; presence needs it"},
    {"presence", load_presence_run, "changes of presence go to contacts"},
    {"queue", load_queue_run, "messages for who is away, then they sign in"},
    {"churn", load_churn_run, "connections break and are resumed (--sm on, implied)"},
    {"archive", load_archive_run, "pages out of a long conversation"},
    {"office", load_office_run, "messages as real clients send them, to fill the archives"},
    {"workday", load_workday_run,
     "clients with contacts, PEP items and rooms; five operations"},
    {"bursts", load_bursts_run, "the same clients all at once; reads commands from stdin"},
    {"room", load_room_run, "one large room fills, and gets messages"},
    {"refuge", load_refuge_run, "who loses his node comes back at another (--sm on, implied)"},
};

enum { SCENARIO_COUNT = COUNT_OF(scenarios) };

static const struct scenario *scenario_named(const char *name)
{
    for (size_t i = 0; i < SCENARIO_COUNT; i++)
        if (strcmp(scenarios[i].name, name) == 0)
            return &scenarios[i];
    return NULL;
}

static int usage(FILE *out)
{
    (void)fputs("usage: xmpp_load SCENARIO [--option value]...\n", out);
    for (size_t i = 0; i < SCENARIO_COUNT; i++)
        (void)fprintf(out, "  %-13s %s\n", scenarios[i].name, scenarios[i].help);
    load_options_help(out);
    return 2;
}

/* As many connections as the system lets us have. */
static void raise_limits(void)
{
    struct rlimit files;
    if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
        files.rlim_cur = files.rlim_max;
        (void)setrlimit(RLIMIT_NOFILE, &files);
    }
}

static int run(const struct scenario *scenario, const struct load_options *options)
{
    struct load_world *w = mem_zeroed(1, sizeof(*w));
    w->crowd.hub.epoll = -1;
    raise_limits();
    int rc = scenario->run(w, options);
    if (rc < 0)
        (void)fprintf(stderr, "xmpp_load: %s: %s\n", scenario->name, err_name(rc));
    if (options->keys_file && w->crowd.keys.derived > 0 &&
        load_keys_write(&w->crowd.keys, options->keys_file) < 0)
        (void)fprintf(stderr, "xmpp_load: %s cannot be written\n", options->keys_file);
    rc = load_report_print(w, rc, stdout);
    load_world_done(w);
    free(w);
    return rc;
}

int main(int argc, char **argv)
{
    struct load_options options;
    if (argc > 1 && strcmp(argv[1], "--help") == 0)
        return usage(stdout) * 0;
    if (load_options_parse(argc, argv, &options, stderr) != 0)
        return usage(stderr);
    const struct scenario *scenario = scenario_named(options.scenario);
    if (scenario && (scenario->run == load_churn_run || scenario->run == load_refuge_run))
        options.has_sm = LOAD_OPTIONS_SM; /* nothing to resume without */
    return scenario ? run(scenario, &options) : usage(stderr);
}
