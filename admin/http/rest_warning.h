/* SPDX-License-Identifier: Apache-2.0 */
/* Warnings for JSON requests that succeed, but may not do what the caller meant. They arise
 * because proto3 has one value for false, null and absent. Pure. */
#pragma once

#include <jansson.h>

#include "base/util/strbuf.h"
#include "proto/rpc/rpc_table.h"

/* Appends "SUBJECT TEXT" to the warnings, which are one line. */
void rest_warning_add(struct strbuf *warning, const char *subject, const char *text);

/* Appends the warnings for a request that rpc_json_input_pack() has accepted. */
void rest_warning_find(struct strbuf *warning, const struct rpc_method *method,
                       json_t *request);

/* Adds the warnings to the reply's `warning` or `notice`. Returns false if it has neither. */
bool rest_warning_put(const struct strbuf *warning, json_t *reply);
