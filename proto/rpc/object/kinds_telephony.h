/* SPDX-License-Identifier: Apache-2.0 */
/* Kinds of configuration objects: UC services, service profiles and telephony clusters. */
#pragma once

#include "presenced/admin/v1/telephony.pb-c.h"
#include "proto/rpc/object/object_kind.h"

enum {
    KINDS_TELEPHONY_SERVICE = 20,
    KINDS_TELEPHONY_PROFILE = 21,
    KINDS_TELEPHONY_CLUSTER = 22,
    KINDS_TELEPHONY_GROUP_DESCRIPTION = 23,
    KINDS_TELEPHONY_CENTRAL_PROFILE = 24,
    KINDS_TELEPHONY_JABBER_CONFIG = 25,
};

enum { KINDS_TELEPHONY_RANKS = 3 }; /* primary, secondary, tertiary */

/* The part of a service profile that names the UC services of one type. */
struct kinds_telephony_section {
    const char *type;                          /* UcService.service_type; NULL ends the table */
    const char *product;                       /* the default UcService.product_type */
    const char *axl_name;                      /* profileName in AXL */
    const char *file_name;                     /* the element in the service profile file */
    const char *fields[KINDS_TELEPHONY_RANKS]; /* one for each rank, or one repeated field */
};

/* IM and Presence comes first. */
extern const struct kinds_telephony_section kinds_telephony_sections[];

/* The names of a section's services by rank, "" where there is none. Returns how many there
 * are. */
size_t kinds_telephony_section_services(const Admin__ServiceProfile *profile,
                                        const struct kinds_telephony_section *section,
                                        const char *ret_names[KINDS_TELEPHONY_RANKS]);

OBJECT_KIND_DECLARE(kinds_telephony_service, Admin__UcService);
OBJECT_KIND_DECLARE(kinds_telephony_profile, Admin__ServiceProfile);
OBJECT_KIND_DECLARE(kinds_telephony_central_profile, Admin__CentralProfile);
OBJECT_KIND_DECLARE(kinds_telephony_jabber_config, Admin__JabberConfig);
OBJECT_KIND_DECLARE(kinds_telephony_cluster, Admin__TelephonyCluster);
OBJECT_KIND_DECLARE(kinds_telephony_group_description, Admin__GroupDescription);

extern const struct object_kind_table kinds_telephony_table;
