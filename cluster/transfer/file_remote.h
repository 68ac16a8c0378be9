/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking calls to another node's uploaded files (file_service.h), for background threads.
 *
 * Errors: ERR_NOT_FOUND (the node lacks the file), ERR_CORRUPT (its copy is damaged),
 * ERR_EXISTS (it has another file with that id), ERR_PROTOCOL, and ERR_CLOSED if the node gives
 * no other answer.
 *
 * Threads: any that runs no loop, while the cluster is open. */
#pragma once

#include "cluster/transfer/file_store.h"

struct file_service;

/* file_store_list() of that node. One of release 0.6.0 always lists all. */
int file_remote_list(struct file_service *service, uint64_t node, unsigned folder,
                     enum file_store_listing listing, struct strbuf *ret_entries);

/* Appends the next chunk of a file, which is not empty. id: NUL-terminated. */
int file_remote_read(struct file_service *service, uint64_t node, const char *id,
                     uint64_t offset, struct file_store_label *ret_label,
                     struct strbuf *ret_bytes);

/* Replaces a missing or damaged local file from any node. Errors: see file_pull.h. */
int file_remote_fetch(struct file_service *service, const char *id);

/* Makes that node fetch a copy of a local file. ERR_TIMEOUT: it may still be fetching. */
int file_remote_copy(struct file_service *service, uint64_t node, const char *id,
                     const struct file_store_label *label);
