/* SPDX-License-Identifier: Apache-2.0 */
/* Retention for a repository (repository.h). Summaries are deleted first, and then the objects
 * that no remaining backup lists, so a crash leaves only unused objects for the next time. Only
 * the repository's one writer may prune, and not while it takes a backup. */
#pragma once

#include "cluster/services/repository/repository_catalog.h"
#include "cluster/services/repository/repository_index.h"

struct repository_prune_policy {
    uint32_t count;     /* the newest readable backups to keep, at least 1 */
    uint64_t since_us;  /* later ones are kept too */
    uint64_t jump_us;   /* later ones displace no other, because the time has jumped; 0: none */
    const char *latest; /* kept too, in case the clock was set back; may be "" */
};

/* Whether the nth backup stays. The newest one without a warning always does. Pure. */
bool repository_prune_keeps(const struct repository_catalog *catalog, size_t n,
                            const struct repository_prune_policy *policy);

/* Deletes the other backups, from the catalog too. Returns their number, or an error. */
int repository_prune_backups(struct repository *r, struct repository_catalog *catalog,
                             const struct repository_prune_policy *policy);

/* Deletes unused objects and partial files. Deletes nothing if a summary or an index cannot be
 * read. The used objects are held in a Bloom filter of 16 MiB with a random salt, so among
 * millions a few unused ones stay until the next time. index: a temporary file to use. The
 * objects that it lists now, those of an unfinished backup, stay too. */
int repository_prune_objects(struct repository *r, const struct repository_catalog *catalog,
                             FILE *index);
