/* SPDX-License-Identifier: Apache-2.0 */
/* The table of the node file's keys, and what is printed from it. node_config.h reads the file.
 *
 * Pure. */
#pragma once

#include "base/sys/settings.h"
#include "base/util/strbuf.h"

struct node_config;

/* All keys but the lists, addresses and seeds. */
extern const struct settings_table node_keys_table;

/* Prints the effective configuration as YAML that parses back to the same values. */
void node_keys_print(const struct node_config *config, struct strbuf *out);

/* Writes the key table for the manual page, one scdoc paragraph per key. */
void node_keys_manual(struct strbuf *out);
