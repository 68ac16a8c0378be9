/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_telephony.h"

#include "proto/rpc/object/object_value.h"

/* ---- UC services ------------------------------------------------------------------------ */

static const struct object_field service_fields[] = {
    {"name", "A unique name; it need not be a host name.", .max = 50},
    {"host", "Host name or IP address of the server.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .format = OBJECT_FORMAT_HOST},
    {"service_type", "Decides in which part of a service profile it can be used.",
     .flags = OBJECT_COLUMN | OBJECT_CREATE_ONLY,
     .choices = "IM and Presence|Voicemail|MailStore|Conferencing|Directory|CTI|"
                "Video Conference Scheduling Portal",
     .fallback = "IM and Presence"},
    {"product_type", "The product; by default the usual one for the type.", .max = 100},
    {"port", "The port; 0: the usual one.", .max = 65535},
    {"protocol", "The protocol; empty: the usual one.",
     .choices = "HTTP|HTTPS|TCP|TCP + UDP|UDP|SSL|TLS|SIP|OWA|SOAP|EWS|XMPP"},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_telephony_service = {
    .id = KINDS_TELEPHONY_SERVICE,
    .noun = "ucservice",
    .title = "UC service",
    OBJECT_MESSAGES(kinds_telephony_service, UcService, uc_service),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(service_fields),
};

/* ---- Service profiles ------------------------------------------------------------------- */

#define PROFILE_SERVICES .count_max = KINDS_TELEPHONY_RANKS, .refers = KINDS_TELEPHONY_SERVICE

static const struct object_field profile_fields[] = {
    {"im_primary", "The UC service that clients try first for IM and presence.",
     .flags = OBJECT_COLUMN, .refers = KINDS_TELEPHONY_SERVICE, .section = "IM and presence"},
    {"im_secondary", "The UC service that they try next.", .flags = OBJECT_COLUMN,
     .refers = KINDS_TELEPHONY_SERVICE},
    {"im_tertiary", "The UC service that they try last.", .flags = OBJECT_COLUMN,
     .refers = KINDS_TELEPHONY_SERVICE},
    {"phone_only",
     "Whether it names no IM servers, instead of the default ones, if it has none.",
     .flags = 0},
    {"is_default", "Whether users without a profile get this one.", .flags = OBJECT_COLUMN,
     .option = "default", .section = "General"},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
    {"voicemail", "UC services for voicemail, in order.", PROFILE_SERVICES,
     .section = "Other services"},
    {"mail_store", "UC services for the mail store, in order.", PROFILE_SERVICES},
    {"conferencing", "UC services for conferencing, in order.", PROFILE_SERVICES},
    {"directory", "UC services for contact search, in order; none: UDS.", PROFILE_SERVICES},
    {"cti", "UC services for desk phone control, in order.", PROFILE_SERVICES},
    {"video_scheduling", "UC services for video conference scheduling, in order.",
     PROFILE_SERVICES},
};

const struct object_kind kinds_telephony_profile = {
    .id = KINDS_TELEPHONY_PROFILE,
    .noun = "profile",
    .title = "service profile",
    OBJECT_MESSAGES(kinds_telephony_profile, ServiceProfile, service_profile),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(profile_fields),
};

static const struct object_field central_profile_fields[] = {
    {"servers", "The IM servers, primary first.", .flags = OBJECT_REQUIRED | OBJECT_COLUMN,
     .format = OBJECT_FORMAT_HOST, .count_max = KINDS_TELEPHONY_RANKS, .option = "server"},
};

const struct object_kind kinds_telephony_central_profile = {
    .id = KINDS_TELEPHONY_CENTRAL_PROFILE,
    .noun = "centralprofile",
    .clusters = OBJECT_ON_TELEPHONY,
    .title = "central cluster profile",
    OBJECT_MESSAGES(kinds_telephony_central_profile, CentralProfile, central_profile),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(central_profile_fields),
};

static const struct object_field jabber_config_fields[] = {
    {"name", "The file name: jabber-config.xml, or that of a group configuration file.",
     .max = 128},
    {"content", "The XML file. Clients fetch it without a login.",
     .flags = OBJECT_REQUIRED | OBJECT_FILE, .max = 65536},
    {"description", "A note for administrators.", .flags = OBJECT_COLUMN},
};

const struct object_kind kinds_telephony_jabber_config = {
    .id = KINDS_TELEPHONY_JABBER_CONFIG,
    .noun = "jabberconfig",
    .title = "Jabber configuration file",
    OBJECT_MESSAGES(kinds_telephony_jabber_config, JabberConfig, jabber_config),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_OPERATOR,
    OBJECT_FIELDS(jabber_config_fields),
};

const struct kinds_telephony_section kinds_telephony_sections[] = {
    {"IM and Presence",
     "Unified CM (IM and Presence)",
     "IM and Presence Profile",
     "IMandPresence",
     {"im_primary", "im_secondary", "im_tertiary"}},
    {"Voicemail", "Unity Connection", "Voicemail Profile", "Voicemail", {"voicemail"}},
    {"MailStore", "Exchange", "MailStore Profile", "MailStore", {"mail_store"}},
    {"Conferencing",
     "WebEx (Conferencing)",
     "Conferencing Profile",
     "Conferencing",
     {"conferencing"}},
    {"Directory", "Directory", "Directory Profile", "Directory", {"directory"}},
    {"CTI", "CTI", "CTI Profile", "CTI", {"cti"}},
    {"Video Conference Scheduling Portal",
     "Telepresence Management System",
     "Video Conference Scheduling Portal Profile",
     "VideoConferenceSchedulingPortal",
     {"video_scheduling"}},
    {0},
};

size_t kinds_telephony_section_services(const Admin__ServiceProfile *profile,
                                        const struct kinds_telephony_section *section,
                                        const char *ret_names[KINDS_TELEPHONY_RANKS])
{
    const bool is_repeated = !section->fields[1];
    size_t count = 0;
    for (size_t rank = 0; rank < KINDS_TELEPHONY_RANKS; rank++) {
        const char *field = section->fields[is_repeated ? 0 : rank];
        const size_t n = is_repeated ? rank : 0;
        ret_names[rank] = n < object_value_count(profile, field)
                              ? object_value_text(profile, field, n, NULL)
                              : "";
        count += ret_names[rank][0] != '\0';
    }
    return count;
}

/* ---- Telephony clusters ----------------------------------------------------------------- */

static const struct object_field cluster_fields[] = {
    {"address", "FQDN, host name or IP address of its publisher.",
     .flags = OBJECT_REQUIRED | OBJECT_COLUMN | OBJECT_UNIQUE | OBJECT_DESTINATION,
     .format = OBJECT_FORMAT_HOST, .section = "Connection"},
    {"port", "The port of its AXL service.", .flags = OBJECT_DESTINATION, .min = 1,
     .max = 65535, .fallback = "8443"},
    {"axl_user", "An application user of that cluster with an AXL role.",
     .flags = OBJECT_REQUIRED},
    {"axl_password", "The password of that user.", .flags = OBJECT_REQUIRED | OBJECT_SECRET},
    {"ca_certificate", "The CA of its certificate, in PEM; by default the system's CAs.",
     .flags = OBJECT_FILE, .max = 65536},
    {"uds_tokens", "Verify its users' tokens through its UDS, as a Unified CM needs.",
     .section = "Tokens"},
    {"phone_presence",
     "Also set up its gateway, ACL and TLS peer subject here, and its publish trunk there.",
     .flags = OBJECT_INPUT_ONLY, .section = "Phone presence"},
    {"status", "The result of the last key sync.", .flags = OBJECT_READ_ONLY | OBJECT_COLUMN,
     .section = "Status"},
    {"key_count", "How many of its token keys are stored.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .option = "keys"},
    {"synchronized_us", "When its keys were last fetched.",
     .flags = OBJECT_READ_ONLY | OBJECT_TIME, .option = "last-sync"},
    {"cluster_id", "Its cluster ID.", .flags = OBJECT_READ_ONLY},
    {"remote_version", "The version that it runs.", .flags = OBJECT_READ_ONLY},
    {"servers", "The addresses of its nodes.", .flags = OBJECT_READ_ONLY},
    {"public_url", "Its public URL.", .flags = OBJECT_READ_ONLY},
    {"gets_profile", "Whether it is given this cluster's default profile.",
     .flags = OBJECT_READ_ONLY},
    {"ils_role", "Its role in an ILS network.", .flags = OBJECT_READ_ONLY},
    {"learned_from", "The ILS hub that passes on its keys.", .flags = OBJECT_READ_ONLY},
    {"reason", "Why it is not synchronized.", .flags = OBJECT_READ_ONLY | OBJECT_COLUMN},
};

const struct object_kind kinds_telephony_cluster = {
    .id = KINDS_TELEPHONY_CLUSTER,
    .noun = "telephony",
    .has_test = true,
    .clusters = OBJECT_ON_CENTRAL,
    .title = "telephony cluster",
    OBJECT_MESSAGES(kinds_telephony_cluster, TelephonyCluster, telephony_cluster),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(cluster_fields),
};

const struct object_kind kinds_telephony_group_description = {
    .id = KINDS_TELEPHONY_GROUP_DESCRIPTION,
    .title = "group description",
    OBJECT_TYPE(kinds_telephony_group_description, admin__group_description),
};

static const struct object_kind *const telephony_kinds[] = {
    &kinds_telephony_service,           &kinds_telephony_profile,
    &kinds_telephony_central_profile,   &kinds_telephony_cluster,
    &kinds_telephony_group_description, &kinds_telephony_jabber_config,
};

const struct object_kind_table kinds_telephony_table = OBJECT_KINDS(telephony_kinds);
