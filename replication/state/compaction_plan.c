/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/state/compaction_plan.h"

#include <stdlib.h>

#include "base/util/mem.h"

enum {
    /* A merged file is a small share of the family, because the next backup copies it. */
    MERGED_SHARE = 64,
    MERGED_SIZE_MIN = 8 << 20,
    MERGED_SIZE_MAX = 256 << 20,
    SMALL_SHARE = 8, /* of a merged file */
    SMALL_SIZE_MIN = 4 << 20,
    CONVERTED_SIZE = 256 << 20, /* uncompressed bytes of one step */
    DELETED_SHARE = 4,          /* rows are rewritten once a quarter of them is deleted */
    DELETIONS_MIN = 1000,
    ROW_SIZE_MAX = 1024, /* assumed if a file's number of rows is unknown */
};

static uint64_t plan_live_rows(const struct compaction_plan_file *f)
{
    return f->rows ? f->rows - f->deletions : f->size / ROW_SIZE_MAX;
}

static bool plan_overlaps(const struct compaction_plan_file *f, struct span first,
                          struct span last)
{
    return span_compare(f->first, last) <= 0 && span_compare(first, f->last) <= 0;
}

static int plan_compare_files(const void *a, const void *b)
{
    const struct compaction_plan_file *x = a, *y = b;
    return x->level != y->level ? y->level - x->level : span_compare(x->first, y->first);
}

static bool plan_conversion(const struct compaction_plan_file *files, size_t count,
                            struct compaction_plan *ret_plan)
{
    size_t from = 0;
    while (from < count && !files[from].is_uncompressed)
        from++;
    uint64_t size = 0;
    for (size_t i = from; i < count && size < CONVERTED_SIZE && files[i].is_uncompressed &&
                          files[i].level == files[from].level;
         i++) {
        size += files[i].size;
        *ret_plan = (struct compaction_plan){.first = files[from].first, .last = files[i].last};
    }
    return from < count;
}

/* The rows of a file that the deletions of another may be for. */
static uint64_t plan_rows_below(const struct compaction_plan_file *f,
                                const struct compaction_plan_file *upper)
{
    const bool is_below = f->level > upper->level || (upper->level == 0 && f != upper);
    return is_below && plan_overlaps(f, upper->first, upper->last) ? plan_live_rows(f) : 0;
}

/* Divides a file's deletions among the files below it, in proportion to their rows. */
static void plan_spread_deletions(const struct compaction_plan_file *files, size_t count,
                                  const struct compaction_plan_file *upper, double *deleted)
{
    uint64_t rows = 1;
    for (size_t i = 0; i < count; i++)
        rows += plan_rows_below(&files[i], upper);
    for (size_t i = 0; i < count; i++)
        deleted[i] +=
            (double)upper->deletions * (double)plan_rows_below(&files[i], upper) / (double)rows;
}

static bool plan_deletion(const struct compaction_plan_file *files, size_t count,
                          struct compaction_plan *ret_plan)
{
    double *deleted = mem_zeroed(count + 1, sizeof(double));
    for (size_t i = 0; i < count; i++)
        if (files[i].deletions >= DELETIONS_MIN)
            plan_spread_deletions(files, count, &files[i], deleted);
    size_t at = 0;
    while (at < count &&
           deleted[at] * (double)DELETED_SHARE <= (double)plan_live_rows(&files[at]))
        at++;
    free(deleted);
    if (at < count)
        *ret_plan = (struct compaction_plan){.first = files[at].first, .last = files[at].last};
    return at < count;
}

/* Bytes of the files that a compaction of these keys would read. */
static uint64_t plan_cost(const struct compaction_plan_file *files, size_t count,
                          const struct compaction_plan *plan)
{
    uint64_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += plan_overlaps(&files[i], plan->first, plan->last) ? files[i].size : 0;
    return size;
}

/* RocksDB moves files with ascending keys down its levels without merging them. */
static bool plan_merge(const struct compaction_plan_file *files, size_t count,
                       struct compaction_plan *ret_plan)
{
    uint64_t total = 0, size = 0;
    for (size_t i = 0; i < count; i++)
        total += files[i].size;
    uint64_t goal = MAX(total / MERGED_SHARE, MERGED_SIZE_MIN);
    goal = MIN(goal, MERGED_SIZE_MAX);
    const uint64_t small = MAX(goal / SMALL_SHARE, SMALL_SIZE_MIN);

    for (size_t i = 0; i < count && files[i].level > 0; i++) {
        /* Files of deletions span the keys of others. */
        const bool is_small = files[i].size < small && files[i].deletions * 2 <= files[i].rows;
        if (!is_small || (i > 0 && files[i].level != files[i - 1].level))
            size = 0;
        if (!is_small)
            continue;
        if (size == 0)
            ret_plan->first = files[i].first;
        ret_plan->last = files[i].last;
        size += files[i].size;
        if (size < goal)
            continue;
        if (plan_cost(files, count, ret_plan) <= 2 * size)
            return true;
        size = 0;
    }
    return false;
}

bool compaction_plan_messages(struct compaction_plan_file *files, size_t count,
                              struct compaction_plan *ret_plan)
{
    if (count == 0)
        return false;
    qsort(files, count, sizeof(*files), plan_compare_files);
    return plan_deletion(files, count, ret_plan) || plan_conversion(files, count, ret_plan) ||
           plan_merge(files, count, ret_plan);
}

bool compaction_plan_is_index_due(const struct compaction_plan_file *files, size_t count,
                                  uint64_t capacity)
{
    uint64_t rows = 0, deletions = 0, size = 0;
    bool has_uncompressed = false;
    for (size_t i = 0; i < count; i++) {
        has_uncompressed |= files[i].is_uncompressed;
        rows += plan_live_rows(&files[i]);
        deletions += files[i].deletions;
        size += files[i].is_uncompressed ? files[i].size / 2 : files[i].size;
    }
    const double kept = deletions < rows ? 1 - (double)deletions / (double)rows : 0;
    if ((double)size * kept > (double)capacity)
        return false;
    return has_uncompressed || (deletions >= DELETIONS_MIN && deletions * DELETED_SHARE > rows);
}
