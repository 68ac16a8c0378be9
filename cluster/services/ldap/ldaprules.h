/* SPDX-License-Identifier: Apache-2.0 */
/* The stage hooks of the LDAP kinds: what their field rules cannot check. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool ldaprules_stage_directory(struct object_edit *edit);
bool ldaprules_stage_authentication(struct object_edit *edit);
bool ldaprules_stage_filter(struct object_edit *edit);
bool ldaprules_stage_system(struct object_edit *edit);
