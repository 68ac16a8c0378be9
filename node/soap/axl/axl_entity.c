/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/axl/axl_entity.h"

#include "node/soap/axl/axl_access.h"
#include "node/soap/axl/axl_convert.h"
#include "node/soap/axl/axl_line.h"
#include "node/soap/axl/axl_phone.h"
#include "proto/rpc/object/kinds_directory.h"
#include "proto/rpc/object/kinds_ldap.h"
#include "proto/rpc/object/kinds_phone.h"
#include "proto/rpc/object/kinds_telephony.h"
#include "proto/rpc/object/object_value.h"

#define TAG(name_, field_)    .name = (name_), .field = (field_)
#define CONVERT(what)         .write = axl_convert_write_##what, .read = axl_convert_read_##what
#define PRESENCE_GROUP(name_) .name = (name_), .read = axl_access_read_presence_group
#define CREDENTIAL_POLICY                                                                      \
    .name = "passwordCredentials", .is_input_only = true, .read = axl_convert_read_policy

static const struct axl_tag axl_user_tags[] = {
    {TAG("firstName", "first_name")},
    {TAG("displayName", "display_name"), .is_get_only = true},
    {TAG("middleName", "middle_name")},
    {TAG("lastName", "last_name")},
    {TAG("userid", "name")},
    {TAG("password", "password"), .is_get_only = true},
    {TAG("mailid", "mail")},
    {TAG("department", "department")},
    {TAG("manager", "manager")},
    {.name = "associatedDevices", .is_get_only = true},
    {.name = "primaryExtension"},
    {.name = "associatedGroups",
     .is_get_only = true,
     .write = axl_access_write_user_groups,
     .read = axl_access_read_user_groups},
    {TAG("digestCredentials", "sip_password"), .is_get_only = true},
    {PRESENCE_GROUP("presenceGroupName"), .is_get_only = true},
    {CREDENTIAL_POLICY},
    {TAG("status", "disabled"), .write = axl_convert_write_status},
    {TAG("homeCluster", "home_cluster")},
    {TAG("imAndPresenceEnable", "im_enabled"), .add_default = "false"},
    {TAG("serviceProfile", "service_profile")},
    {.name = AXL_LINE_APPEARANCES,
     .is_get_only = true,
     .write = axl_line_write_appearances,
     .read = axl_line_read_appearances},
    {TAG("directoryUri", "directory_uri")},
    {TAG("telephoneNumber", "telephone_number")},
    {TAG("title", "title")},
    {TAG("mobileNumber", "mobile_number")},
    {TAG("homeNumber", "home_number")},
    {TAG("pagerNumber", "pager_number")},
    {TAG("calendarPresence", "calendar_presence")},
    {TAG("ldapDirectoryName", "ldap_directory"), .is_get_only = true,
     .read = axl_convert_read_directory},
    {TAG("userIdentity", "user_principal_name")},
    {TAG("convertUserAccount", "convert_to_local"), .is_input_only = true,
     .read = axl_convert_read_directory},
    {TAG("publishPhonePresence", "publish_phone_presence"), .is_input_only = true},
    {0},
};

static const struct axl_tag axl_app_user_tags[] = {
    {TAG("userid", "name")},
    {TAG("password", "password"), .is_get_only = true},
    {CREDENTIAL_POLICY},
    {PRESENCE_GROUP("presenceGroupName")},
    {TAG("associatedGroups", "roles"), .is_get_only = true, .write = axl_access_write_roles,
     .read = axl_access_read_roles},
    {0},
};

static const struct axl_tag axl_template_tags[] = {
    {TAG("name", "name")},
    {TAG("description", "description")},
    {TAG("homeCluster", "home_cluster")},
    {TAG("imAndUcPresenceEnable", "im_enabled")},
    {TAG("serviceProfile", "service_profile")},
    {PRESENCE_GROUP("BLFPresenceGp")},
    {TAG("meetingInformation", "calendar_presence")},
    {0},
};

static const char *const axl_schedule_units[] = {
    "MINUTE", "minute", "HOUR", "hour", "DAY", "day", "WEEK", "week", "MONTH", "month", NULL};

static const struct axl_tag axl_ldap_directory_tags[] = {
    {TAG("name", "name")},
    {TAG("ldapDn", "bind_dn")},
    {TAG("ldapPassword", "bind_password"), .is_get_only = true},
    {TAG("userSearchBase", "search_base")},
    {TAG("repeatable", "sync_interval"), CONVERT(repeatable)},
    {TAG("intervalValue", "sync_interval"), .read = axl_convert_read_interval},
    {TAG("scheduleUnit", "sync_unit"), .choices = axl_schedule_units},
    {TAG("nextExecTime", "first_sync_time"), .read = axl_convert_read_time},
    {TAG("servers", "servers"), .is_get_only = true, CONVERT(servers)},
    {TAG("middleName", "middle_name"), .is_get_only = true, CONVERT(attribute)},
    {TAG("phoneNumber", "telephone_number"), .is_get_only = true, CONVERT(attribute)},
    {TAG("mailId", "mail_attribute"), .is_get_only = true},
    {TAG("userId", "user_id_attribute"), .is_get_only = true},
    {TAG("ldapFilter", "filter"), .is_get_only = true},
    {TAG("synchronize", "sync_groups"), .is_get_only = true},
    {TAG("ldapFilterForGroups", "group_filter"), .is_get_only = true},
    {TAG("directoryUri", "directory_uri_attribute"), .is_get_only = true},
    {TAG("featureGroupTemplate", "feature_group_template"), .is_get_only = true},
    {0},
};

static const struct axl_tag axl_ldap_filter_tags[] = {
    {TAG("name", "name")},
    {TAG("filter", "filter")},
    {0},
};

static const struct axl_tag axl_ldap_authentication_tags[] = {
    {TAG("authenticateEndUsers", "enabled")},      {TAG("distinguishedName", "bind_dn")},
    {TAG("ldapPassword", "bind_password")},        {TAG("userSearchBase", "search_base")},
    {TAG("servers", "servers"), CONVERT(servers)}, {0},
};

/* clang-format off */
static const char *const axl_ldap_server_types[] = {
    "Microsoft Active Directory", "active-directory",
    "OpenLDAP", "openldap",
    "Other LDAPv3 Compliant Directory", "auto",
    "Sun or Oracle Directory Server", "openldap",
    "Microsoft ADAM or Lightweight Directory Services", "active-directory",
    NULL};
/* clang-format on */

static const struct axl_tag axl_ldap_system_tags[] = {
    {TAG("syncEnabled", "sync_enabled")},
    {TAG("ldapServer", "server_type"), .choices = axl_ldap_server_types},
    {TAG("userIdAttribute", "user_id_attribute")},
    {0},
};

static const struct axl_tag axl_uc_service_tags[] = {
    {TAG("serviceType", "service_type")},
    {TAG("productType", "product_type")},
    {TAG("name", "name")},
    {TAG("description", "description")},
    {TAG("hostnameorip", "host")},
    {TAG("port", "port")},
    {TAG("protocol", "protocol")},
    {0},
};

static const struct axl_tag axl_service_profile_tags[] = {
    {TAG("name", "name")},
    {TAG("description", "description")},
    {TAG("isDefault", "is_default")},
    {TAG("serviceProfileInfos", NULL), .is_get_only = true, CONVERT(sections)},
    {0},
};

#define MEMBERS .write = axl_phone_write_members, .read = axl_phone_read_members

static const struct axl_tag axl_line_tags[] = {
    {TAG("pattern", "number"), .write = axl_line_write_pattern, .read = axl_line_read_key},
    {TAG("newPattern", "number"), .is_input_only = true, .read = axl_line_read_key},
    {TAG("description", "description")},
    {.name = "usage"},
    {TAG("routePartitionName", "partition"), .read = axl_line_read_key},
    {TAG("newRoutePartitionName", "partition"), .is_input_only = true,
     .read = axl_line_read_key},
    {TAG("associatedDevices", "devices"), .is_get_only = true, MEMBERS},
    {TAG("associatedUsers", "users"), .is_input_only = true, MEMBERS},
    {0},
};

static const struct axl_tag axl_sip_trunk_tags[] = {
    {TAG("name", "name")},
    {TAG("description", "description")},
    {TAG("destinations", "destinations"), .is_get_only = true,
     .write = axl_phone_write_destinations, .read = axl_phone_read_destinations},
    {TAG("transport", "transport"), .is_input_only = true},
    {TAG("caCertificate", "ca_certificate"), .is_input_only = true},
    {TAG("isPublishTrunk", "is_publish_trunk"), .is_input_only = true},
    {0},
};

const struct axl_entity axl_entity_table[] = {
    {"User", "user", "userid", "newUserid", &kinds_directory_user, axl_user_tags,
     .ignored = "emMaxLoginTime pin userLocale associatedPc enableCti phoneProfiles "
                "defaultProfile subscribeCallingSearchSpaceName enableMobility "
                "enableMobileVoiceAccess maxDeskPickupWaitTime remoteDestinationLimit "
                "pinCredentials enableEmcc ctiControlledDeviceProfiles patternPrecedence "
                "numericUserId mlppPassword extensionsInfo addExtensionsInfo "
                "removeExtensionsInfo selfService userProfile nameDialing ipccExtension "
                "ipccRoutePartition enableUserToHostConferenceNow attendeesAccessCode zeroHop "
                "customerName associatedHeadsets addAssociatedHeadsets "
                "removeAssociatedHeadsets",
     .saved = axl_line_save_appearances},
    {"AppUser", "appUser", "userid", "newUserid", &kinds_directory_app_user, axl_app_user_tags,
     .ignored = "digestCredentials acceptPresenceSubscription acceptOutOfDialogRefer "
                "acceptUnsolicitedNotification allowReplaceHeader associatedDevices "
                "ctiControlledDeviceProfiles"},
    {"FeatureGroupTemplate", "featureGroupTemplate", "name", "newName",
     &kinds_directory_template, axl_template_tags,
     .ignored = "enableUserToHostConferenceNow allowCTIControl enableEMCC enableMobility "
                "enableMobileVoiceAccess maxDeskPickupWait remoteDestinationLimit "
                "subscribeCallingSearch userLocale userProfile"},
    {"LdapDirectory", "ldapDirectory", "name", "newName", &kinds_ldap_directory,
     axl_ldap_directory_tags,
     .ignored = "accessControlGroupInfo addAccessControlGroupInfo "
                "removeAccessControlGroupInfo applyMask mask applyPoolList addDns"},
    {"LdapFilter", "ldapFilter", "name", "newName", &kinds_ldap_filter, axl_ldap_filter_tags,
     .ignored = ""},
    {"LdapAuthentication", "ldapAuthentication", NULL, NULL, &kinds_ldap_authentication,
     axl_ldap_authentication_tags, .ignored = ""},
    {"LdapSystem", "ldapSystem", NULL, NULL, &kinds_ldap_system, axl_ldap_system_tags,
     .ignored = ""},
    {"UcService", "ucService", "name", "newName", &kinds_telephony_service, axl_uc_service_tags,
     .ignored = ""},
    {"ServiceProfile", "serviceProfile", "name", "newName", &kinds_telephony_profile,
     axl_service_profile_tags, .ignored = ""},
    {"Line", "line", "pattern", "", &kinds_phone_line, axl_line_tags, .ignored = "*",
     .is_device = true, .target = axl_line_target, .complete = axl_line_complete},
    {"SipTrunk", "sipTrunk", "name", "newName", &kinds_phone_trunk, axl_sip_trunk_tags,
     .ignored = "*", .is_device = true},
    {0},
};

bool axl_entity_has_value(const struct xml_node *element)
{
    if (!element)
        return false;
    for (const struct xml_node *child = element->first_child; child; child = child->next)
        if (child->kind == XML_NODE_TEXT ? strspn(child->text.ptr, " \t\r\n") < child->text.size
                                         : axl_entity_has_value(child))
            return true;
    return xml_node_attr(element, "uuid").size > 0;
}

bool axl_entity_set(struct axl_input *in, const char *tag, const char *field, const char *text)
{
    struct axl_call *call = in->call;
    struct object_error error;
    size_t at = 0;
    while (at < in->field_count && strcmp(in->fields[at], field) != 0)
        at++;
    if (at == in->field_count)
        in->fields[in->field_count++] = arena_text(call->arena, span_text(field));
    if (object_value_field(in->object, field)->label == PROTOBUF_C_LABEL_REPEATED &&
        object_value_count(in->object, field) == OBJECT_LIST_MAX)
        return axl_call_fail(call, AXL_INVALID_VALUE, "%s: too many values", tag);
    return object_value_parse(in->object, field, span_text(text), call->arena, &error) ||
           axl_call_fail(call, AXL_INVALID_VALUE, "%s: %s", tag, error.text);
}
