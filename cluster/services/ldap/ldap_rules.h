/* SPDX-License-Identifier: Apache-2.0 */
/* Stage hooks of the LDAP kinds: validation beyond their field rules. Threads: any. */
#pragma once

#include "cluster/services/object/object_edit.h"

bool ldap_rules_stage_directory(struct object_edit *edit);
bool ldap_rules_stage_authentication(struct object_edit *edit);
bool ldap_rules_stage_filter(struct object_edit *edit);
bool ldap_rules_stage_system(struct object_edit *edit);
