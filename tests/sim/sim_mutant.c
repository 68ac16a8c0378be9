/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/sim/sim_mutant.h"

#include <string.h>

#include "tests/sim/sim_life.h"

const struct sim_mutant sim_mutant_table[] = {
    [SIM_MUTANT_NONE] = {"none", "nothing is broken", 0},
    [SIM_MUTANT_OLD_TERM] = {"old-term",
                             "entries of old terms are committed by counting replicas", 0},
    [SIM_MUTANT_ANY_COPY] = {"any-copy", "non-voters count toward the quorum", 0},
    [SIM_MUTANT_ANY_VOTE] = {"any-vote", "a candidate wins without an up-to-date log", 0},
    [SIM_MUTANT_EAGER_FLUSH] = {"eager-flush",
                                "the state is flushed before its entries are on disk", 0},
    [SIM_MUTANT_OLD_WRITE] = {"old-write",
                              "a write from before a truncation counts for the new log", 0},
    [SIM_MUTANT_TWO_AT_ONCE] = {"two-at-once", "one entry changes two voters", 0},
    [SIM_MUTANT_BLANK_VOTER] = {"blank-voter", "a node votes before it has caught up", 0},
    [SIM_MUTANT_UNSYNCED_LOG] = {"unsynced-log", "entries count as durable before they are", 0},
    [SIM_MUTANT_UNSYNCED_VOTE] = {"unsynced-vote", "a vote is sent before it is durable", 0},
    [SIM_MUTANT_FORGOTTEN_VOTE] = {"forgotten-vote", "a vote is not persisted", 0},
    [SIM_MUTANT_LATE_TERM] = {"late-term", "a vote is persisted before its term", 0},
    [SIM_MUTANT_FAILED_SYNC] = {"failed-sync", "a write that failed counts as done", 0},
    [SIM_MUTANT_KEPT_TAIL] = {"kept-tail", "a truncation does not reach the disk", 0},
    [SIM_MUTANT_LATE_CUT] = {"late-cut", "a truncation and the new entries are separate writes",
                             0},
    [SIM_MUTANT_EARLY_CUT] = {"early-cut",
                              "entries are compacted before their state is durable",
                              SIM_LIFE_SMALL_LOGS},
    [SIM_MUTANT_SPLIT_FLUSH] = {"split-flush",
                                "the applied index is in another write than the rows", 0},
    [SIM_MUTANT_LOST_RESULTS] = {"lost-results",
                                 "deduplication records are not flushed with their effects", 0},
    [SIM_MUTANT_GAPS] = {"gaps", "the leader accepts batches with gaps and duplicates", 0},
    [SIM_MUTANT_COPIES] = {"copies", "the applier does not deduplicate", 0},
    [SIM_MUTANT_RENUMBERED] = {"renumbered", "resent proposals get new sequence numbers", 0},
    [SIM_MUTANT_SURE_REFUSAL] = {"sure-refusal",
                                 "a stopping node refuses proposals that may be in the log", 0},
    [SIM_MUTANT_OWN_CLOCK] = {"own-clock", "the applier takes the time from its own clock", 0},
    [SIM_MUTANT_SURE_LEADER] = {"sure-leader",
                                "a leader serves reads without confirming its leadership", 0},
    [SIM_MUTANT_NEW_LEADER] = {"new-leader",
                               "a leader serves reads before committing in its term", 0},
    [SIM_MUTANT_EARLY_READ] = {"early-read", "a read does not wait for its index to be applied",
                               0},
    [SIM_MUTANT_FORGOTTEN_OFFER] = {"forgotten-offer",
                                    "a restart forgets that the vote was offered", 0},
    [SIM_MUTANT_NO_IDENTITY] = {"no-identity",
                                "terms and indexes identify a log, as at level 4", 0},
    [SIM_MUTANT_NO_WAIT] = {"no-wait", "the only voter starts without its partner", 0},
    {NULL, NULL, 0},
};

static struct {
    enum sim_mutant_bug alive;
    const char *dir;
} planted;

bool sim_mutant_plant(const char *name, const char *dir)
{
    planted.dir = dir;
    planted.alive = SIM_MUTANT_NONE;
    for (size_t i = 0; name && sim_mutant_table[i].name; i++)
        if (strcmp(sim_mutant_table[i].name, name) == 0) {
            planted.alive = (enum sim_mutant_bug)i;
            return true;
        }
    return name == NULL;
}

bool sim_mutant_is(enum sim_mutant_bug which)
{
    return planted.alive == which;
}

const char *sim_mutant_dir(void)
{
    return planted.dir;
}
