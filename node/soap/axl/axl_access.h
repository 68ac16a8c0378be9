/* SPDX-License-Identifier: Apache-2.0 */
/* Cisco's user groups (access control groups) and presence groups. Both are fixed here. A user
 * group stands for a role of application users, or for all end users. The standard groups for
 * call control are known by name and grant nothing.
 *
 * Threads: the services loop; the table and axl_access_find() any. */
#pragma once

#include "node/soap/axl/axl_entity.h"

#define AXL_ACCESS_END_USERS "Standard CCM End Users"
#define AXL_ACCESS_UUID_TYPE "user group" /* for axl_call_derive_uuid() */

struct axl_access_group {
    const char *name; /* NULL ends the table */
    const char *role; /* NULL: the group of all end users */
};

/* The first group of a role is the one that a user's record shows. */
extern const struct axl_access_group axl_access_groups[];

/* By the name of the group or of its role; NULL if there is none. */
const struct axl_access_group *axl_access_find(const char *name);

/* associatedGroups of an application user, and of an end user (axl_tag.read and .write). */
void axl_access_write_roles(const struct axl_output *out, const struct axl_tag *tag);
bool axl_access_read_roles(struct axl_input *in, const struct axl_tag *tag,
                           const struct xml_node *element);
void axl_access_write_user_groups(const struct axl_output *out, const struct axl_tag *tag);
bool axl_access_read_user_groups(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element);

/* Refuses any presence group but the standard one. */
bool axl_access_read_presence_group(struct axl_input *in, const struct axl_tag *tag,
                                    const struct xml_node *element);

extern const struct axl_operation axl_access_operations[];
