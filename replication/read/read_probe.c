/* SPDX-License-Identifier: Apache-2.0 */
#include "replication/read/read_probe.h"

#include "base/util/cleanup.h"
#include "replication/state/keyspace.h"
#include "replication/state/statedb.h"
#include "replication/state/statedb_scan.h"

static int probe_read(const struct statedb_view *view, enum keyspace_probe what,
                      const char *key, struct strbuf *ret_value)
{
    CLEANUP(strbuf_done) struct strbuf row = {0};
    keyspace_probe(&row, KEYSPACE_GROUP, what, span_text(key));
    return statedb_get(view, KEYSPACE_PROBES, strbuf_span(&row), ret_value);
}

int read_probe_register(const struct statedb_view *view, const char *key,
                        struct strbuf *ret_value)
{
    return probe_read(view, KEYSPACE_PROBE_REGISTER, key, ret_value);
}

int read_probe_counter(const struct statedb_view *view, const char *key, uint64_t *ret_sum)
{
    CLEANUP(strbuf_done) struct strbuf value = {0};
    const int rc = probe_read(view, KEYSPACE_PROBE_COUNTER, key, &value);
    if (rc >= 0)
        *ret_sum = keyspace_tail_u64(strbuf_span(&value), sizeof(uint64_t));
    return rc;
}

int read_probe_list(const struct statedb_view *view, const char *key, read_probe_fn each,
                    void *arg)
{
    CLEANUP(strbuf_done) struct strbuf lower = {0};
    CLEANUP(strbuf_done) struct strbuf upper = {0};
    struct statedb_scan *scan = NULL;
    struct span row, value;
    keyspace_probe(&lower, KEYSPACE_GROUP, KEYSPACE_PROBE_VALUE, span_text(key));
    strbuf_add(&upper, strbuf_span(&lower));
    keyspace_after_prefix(&upper);
    const int rc = statedb_scan_open(view, KEYSPACE_PROBES, strbuf_span(&lower),
                                     strbuf_span(&upper), false, &scan);
    if (rc < 0)
        return rc;
    while (statedb_scan_next(scan, &row, &value))
        each(value, arg);
    return statedb_scan_close(scan);
}
