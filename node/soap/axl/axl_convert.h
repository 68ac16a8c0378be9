/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL tags whose shape differs from the fields behind them (axl_tag.read and .write). */
#pragma once

#include "node/soap/axl/axl_entity.h"

/* A user's status: 1 active, 2 disabled. */
void axl_convert_write_status(const struct axl_output *out, const struct axl_tag *tag);

/* ldapDirectoryName and convertUserAccount: in an update, an empty one makes the user local. So
 * does convertUserAccount with true, or with the name of the user's directory. */
bool axl_convert_read_directory(struct axl_input *in, const struct axl_tag *tag,
                                const struct xml_node *element);

/* passwordCredentials: refuses a lock and the rules for changing a password. */
bool axl_convert_read_policy(struct axl_input *in, const struct axl_tag *tag,
                             const struct xml_node *element);

/* nextExecTime, also with a year of two digits. */
bool axl_convert_read_time(struct axl_input *in, const struct axl_tag *tag,
                           const struct xml_node *element);

/* repeatable and intervalValue share one field, in which 0 means no repetition. */
void axl_convert_write_repeatable(const struct axl_output *out, const struct axl_tag *tag);
bool axl_convert_read_repeatable(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element);
bool axl_convert_read_interval(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element);

/* LDAP URIs as host name, port and TLS flag. owner: the object that has the URI. */
struct axl_convert_server {
    const char *host, *port;
    bool has_tls;
};
struct axl_convert_server axl_convert_server(const void *owner, const char *uri,
                                             struct arena *arena);
void axl_convert_write_servers(const struct axl_output *out, const struct axl_tag *tag);
bool axl_convert_read_servers(struct axl_input *in, const struct axl_tag *tag,
                              const struct xml_node *element);

/* One entry of an LDAP directory's attribute map; tag->field is the user's field. */
void axl_convert_write_attribute(const struct axl_output *out, const struct axl_tag *tag);
bool axl_convert_read_attribute(struct axl_input *in, const struct axl_tag *tag,
                                const struct xml_node *element);

/* The sections of a service profile. */
void axl_convert_write_sections(const struct axl_output *out, const struct axl_tag *tag);
bool axl_convert_read_sections(struct axl_input *in, const struct axl_tag *tag,
                               const struct xml_node *element);
