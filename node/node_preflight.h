/* SPDX-License-Identifier: Apache-2.0 */
/* Finds what would keep a node with a valid node file from starting. Changes nothing.
 *
 * The functions append complete lines to out, and return false if one of them is an error.
 * Threads: blocking; the main thread, before the node starts. */
#pragma once

#include <stdbool.h>

#include "base/util/strbuf.h"

struct node_config;

/* Certificates, keys and CA files. A restart does not mend these. */
bool node_preflight_files(const struct node_config *config, struct strbuf *out);

/* Directories, addresses and ports. The ports of the running node itself are no error. */
bool node_preflight_machine(const struct node_config *config, struct strbuf *out);
