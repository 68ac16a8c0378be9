/* SPDX-License-Identifier: Apache-2.0 */
/* The thread that writes log entries to disk.
 *
 * Group commit without a timer: everything queued during one sync goes into the next, and is
 * reported once durable. After a failed write nothing more is reported as written.
 *
 * Threads: all calls on the owning loop's thread, before or while it runs. */
#pragma once

#include <stddef.h>
#include <stdint.h>

#include "replication/log/log_record.h"

struct log_writer;
struct loop;
struct raftdb;

/* Called on the owning loop with its owner. rc 0: the log is durable up to index, as written by
 * the request of this generation. Otherwise the write failed (ERR_STORAGE, ERR_CORRUPT). */
typedef void (*log_writer_written_fn)(int rc, uint64_t generation, uint64_t index, void *owner);

/* Starts the thread. raftdb is borrowed, and only the writer may use its batch until the writer
 * is freed. */
int log_writer_open(struct raftdb *raftdb, struct loop *home, log_writer_written_fn written,
                    struct log_writer **ret_writer);

/* A write request: truncates the log from truncate_from on (0: no truncation), then appends
 * entries from index on. Fill it with log_writer_request_add() and submit it with
 * log_writer_append(). */
struct log_writer_request;
struct log_writer_request *log_writer_request_new(uint64_t generation, uint64_t truncate_from,
                                                  uint64_t index);
/* Copies the next entry into the request. */
void log_writer_request_add(struct log_writer_request *request,
                            const struct log_record *record);
/* Empties the log before the entries are appended, as raftdb_batch_install() does. */
void log_writer_request_install(struct log_writer_request *request,
                                const struct log_record_snapshot *snapshot);

/* Also replaces the record of raftdb_read_positions(); the bytes are copied. */
void log_writer_request_positions(struct log_writer_request *request, struct span positions);

/* Adds the request to the log's open batch and frees it. Returns the generation and index that
 * the batch reaches. */
void log_writer_request_put(struct log_writer_request *request, struct raftdb *raftdb,
                            uint64_t *ret_generation, uint64_t *ret_index);
void log_writer_request_free(struct log_writer_request *request);

/* Queues the request. Never refuses: the caller limits the requests in flight. */
void log_writer_append(struct log_writer *w, struct log_writer_request *request);

/* The writing thread's loop, for loop_beat(); borrowed. */
struct loop *log_writer_loop(const struct log_writer *w);

/* Writes the queued requests, then joins the thread. Reports not delivered before the owning
 * loop stopped are discarded. NULL is fine. */
void log_writer_close(struct log_writer *w);
