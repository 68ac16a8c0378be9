/* SPDX-License-Identifier: Apache-2.0 */
/* The AXL tags of lines and SIP trunks that hold lists (axl_tag.read and .write). */
#pragma once

#include "node/soap/axl/axl_entity.h"

/* destinations/destination, each with addressIpv4 or addressIpv6, port and sortOrder. */
void axl_phone_write_destinations(const struct axl_output *out, const struct axl_tag *tag);
bool axl_phone_read_destinations(struct axl_input *in, const struct axl_tag *tag,
                                 const struct xml_node *element);

/* associatedDevices/device and associatedUsers/user. */
void axl_phone_write_members(const struct axl_output *out, const struct axl_tag *tag);
bool axl_phone_read_members(struct axl_input *in, const struct axl_tag *tag,
                            const struct xml_node *element);
