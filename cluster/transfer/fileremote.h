/* SPDX-License-Identifier: Apache-2.0 */
/* Blocking calls to another node's uploaded files (fileservice.h), for background threads.
 *
 * Errors: ERR_NOT_FOUND (the node lacks the file), ERR_CORRUPT (its copy is damaged),
 * ERR_EXISTS (it has another file with that id), ERR_PROTOCOL, and ERR_CLOSED if the node gives
 * no other answer.
 *
 * Threads: any that runs no loop, while the cluster is open. */
#pragma once

#include "cluster/transfer/filestore.h"

struct fileservice;

/* filestore_list() of that node. */
int fileremote_list(struct fileservice *service, uint64_t node, unsigned folder,
                    struct strbuf *ret_entries);

/* Appends the next chunk of a file, which is not empty. id: NUL-terminated. */
int fileremote_read(struct fileservice *service, uint64_t node, const char *id, uint64_t offset,
                    struct filestore_label *ret_label, struct strbuf *ret_bytes);

/* Makes that node fetch a copy of a local file. */
int fileremote_copy(struct fileservice *service, uint64_t node, const char *id,
                    const struct filestore_label *label);
