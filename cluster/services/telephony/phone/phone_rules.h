/* SPDX-License-Identifier: Apache-2.0 */
/* Object hooks (object_edit.h) of gateways, ACLs, TLS peer subjects, TLS contexts and SIP
 * trunks: the rules that field tables cannot state. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool phone_rules_stage_gateway(struct object_edit *edit);
bool phone_rules_stage_acl(struct object_edit *edit);
bool phone_rules_stage_subject(struct object_edit *edit);
bool phone_rules_stage_context(struct object_edit *edit);
bool phone_rules_stage_trunk(struct object_edit *edit);

/* The default TLS context exists before it is stored, and may be named "default". */
int phone_rules_read_context(const struct statedb_view *view, struct span name,
                             struct arena *arena, void *ret_object);
int phone_rules_list_contexts(const struct statedb_view *view, struct span after,
                              object_store_fn each, void *arg);
