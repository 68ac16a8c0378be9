/* SPDX-License-Identifier: Apache-2.0 */
#include "node/soap/epas/epas_operations.h"

#include "node/soap/epas/epas_config.h"
#include "node/soap/epas/epas_contacts.h"
#include "node/soap/epas/epas_preferences.h"
#include "node/soap/epas/epas_rules.h"
#include "node/soap/epas/epas_session.h"
#include "node/soap/epas/epas_status.h"

const struct epas_operation epas_operations_table[] = {
    {"login", epas_session_login, "Login", "LoginResult", EPAS_ACCESS_PUBLIC},
    {"logout", epas_session_logout, "Empty", "LogoutResult", EPAS_ACCESS_ANY},
    {"get-onetime-password", epas_session_one_time_password, "Empty", "PasswordResult",
     EPAS_ACCESS_USER},
    {"get-all-config", epas_config_get_all, "Sections", "AllConfig", EPAS_ACCESS_USER},
    {"get-system-config", epas_config_get_system, "Empty", "Properties", EPAS_ACCESS_USER},
    {"get-user-config", epas_config_get_user, "Empty", "Properties", EPAS_ACCESS_USER},
    {"set-user-config", epas_preferences_set, "Properties", "PropertyResults",
     EPAS_ACCESS_USER},
    {"get-im-domains", epas_config_get_domains, "Empty", "Domains", EPAS_ACCESS_ANY},
    {"get-contact-list", epas_contacts_list, "Empty", "Groups", EPAS_ACCESS_USER},
    {"add-contact", epas_contacts_add, "Groups", "Statuses", EPAS_ACCESS_USER},
    {"delete-contact", epas_contacts_delete, "Groups", "Statuses", EPAS_ACCESS_USER},
    {"lookup-contact", epas_contacts_lookup, "Group", "Statuses", EPAS_ACCESS_USER},
    {"set-contact-nickname", epas_contacts_set_nickname, "Nicknames", "Statuses",
     EPAS_ACCESS_USER},
    {"modify-group", epas_contacts_change_groups, "Renames", "Statuses", EPAS_ACCESS_USER},
    {"delete-group", epas_contacts_change_groups, "Names", "Statuses", EPAS_ACCESS_USER},
    {"get-acl", epas_rules_get, "Rules", "Rules", EPAS_ACCESS_USER},
    {"add-acl", epas_rules_change, "Rules", "Rules", EPAS_ACCESS_USER},
    {"delete-acl", epas_rules_change, "Rules", "Rules", EPAS_ACCESS_USER},
    {"get-privacy-policy", epas_rules_get_policy, "Empty", "Policy", EPAS_ACCESS_USER},
    {"set-privacy-policy", epas_status_set_privacy_policy, "Policy", "Statuses",
     EPAS_ACCESS_USER},
    {"get-phone-preference", epas_status_get_phone_preference, "Empty", "PhonePreference",
     EPAS_ACCESS_USER},
    {"set-phone-preference", epas_status_set_phone_preference, "PhonePreference", "Statuses",
     EPAS_ACCESS_USER},
    {"get-calendaring", epas_status_get_calendaring, "Empty", "Text", EPAS_ACCESS_USER},
    {"set-calendaring", epas_status_set_calendaring, "Text", "Text", EPAS_ACCESS_USER},
    {"get-cluster-info", epas_status_get_cluster, "Empty", "Nodes", EPAS_ACCESS_ANY},
    {"get-user-login-info", epas_status_get_logins, "Logins", "Logins", EPAS_ACCESS_ANY},
    {"get-federated-domains", epas_config_get_federated, "DomainFilter", "FederatedDomains",
     EPAS_ACCESS_ANY},
    {"search-profile", epas_preferences_search, "Profiles", "Profiles", EPAS_ACCESS_USER},
    {"get-non-presence-aware-contacts", epas_config_get_nothing, "Empty", "Groups",
     EPAS_ACCESS_USER},
    {"get-contact-info", epas_config_get_nothing, "Group", "Empty", EPAS_ACCESS_USER},
    {0},
};

#define STRING               "xs:string"
#define OPTIONAL(name, type) "<xs:element name='" name "' type='" type "' minOccurs='0'/>"
#define MANY(name, type)                                                                       \
    "<xs:element name='" name "' type='" type "' minOccurs='0' maxOccurs='unbounded'/>"
#define SEQUENCE(elements)    "<xs:sequence>" elements "</xs:sequence>"
#define ATTRIBUTE(name, type) "<xs:attribute name='" name "' type='" type "'/>"
#define TEXT_WITH(attributes)                                                                  \
    "<xs:simpleContent><xs:extension base='xs:string'>" attributes                             \
    "</xs:extension></xs:simpleContent>"
#define RESULT(success)                                                                        \
    SEQUENCE(OPTIONAL("success", success) OPTIONAL("failure", "epas:Failure"))

/* clang-format off */
const struct epas_type epas_operations_types[] = {
    {"Empty", ""},
    {"Login", SEQUENCE(OPTIONAL("username", STRING)
                       OPTIONAL("password", STRING)
                       OPTIONAL("oauth-token", STRING)
                       OPTIONAL("app-session-id", STRING))
              ATTRIBUTE("client-type", STRING) ATTRIBUTE("client-version", STRING)
              ATTRIBUTE("force", "xs:boolean") ATTRIBUTE("auth-type", STRING)},
    {"LoginResult", RESULT("epas:Session") ATTRIBUTE("cup-version", STRING)},
    {"Session", SEQUENCE(OPTIONAL("session-key", STRING)
                         OPTIONAL("service-versions", "epas:Versions"))},
    {"Versions", SEQUENCE(MANY("version", STRING))},
    {"Failure", SEQUENCE(OPTIONAL("reason", STRING))
                ATTRIBUTE("server.primary", STRING) ATTRIBUTE("server.backup", STRING)},
    {"LogoutResult", RESULT("epas:Empty") ATTRIBUTE("ret-code", "xs:int")},
    {"PasswordResult", RESULT("epas:Password")},
    {"Password", SEQUENCE(OPTIONAL("password", STRING))},
    {"Sections", SEQUENCE(OPTIONAL("system-config", "epas:Empty")
                          OPTIONAL("user-config", "epas:Empty")
                          OPTIONAL("federated-domains", "epas:DomainFilter")
                          OPTIONAL("non-presence-aware-contacts", "epas:Empty")
                          OPTIONAL("contact-info", "epas:Empty")
                          OPTIONAL("im-domains", "epas:Empty"))},
    {"DomainFilter", ATTRIBUTE("auth-policy", STRING)},
    {"AllConfig", SEQUENCE(OPTIONAL("get-system-config-resp", "epas:Properties")
                           OPTIONAL("get-user-config-resp", "epas:Properties")
                           OPTIONAL("get-federated-domains-resp", "epas:FederatedDomains")
                           OPTIONAL("get-non-presence-aware-contacts-resp", "epas:Groups")
                           OPTIONAL("get-contact-info-resp", "epas:Empty")
                           OPTIONAL("get-im-domains-resp", "epas:Domains"))},
    {"Properties", SEQUENCE(MANY("property", "epas:Property"))},
    {"Property", TEXT_WITH(ATTRIBUTE("name", STRING) ATTRIBUTE("is-public", "xs:boolean"))},
    {"PropertyResults", SEQUENCE(MANY("property", "epas:PropertyResult"))},
    {"PropertyResult", ATTRIBUTE("name", STRING) ATTRIBUTE("status-code", "xs:int")},
    {"Domains", SEQUENCE(MANY("domain", "epas:Domain"))},
    {"Domain", TEXT_WITH(ATTRIBUTE("name", STRING))},
    {"Groups", SEQUENCE(MANY("group", "epas:Group"))},
    {"Group", SEQUENCE(MANY("persona-id", "epas:Persona")) ATTRIBUTE("name", STRING)},
    {"Persona", TEXT_WITH(ATTRIBUTE("domain", STRING) ATTRIBUTE("nickname", STRING)
                          ATTRIBUTE("subscription", STRING))},
    {"Nicknames", SEQUENCE(MANY("nickname", "epas:Nickname"))},
    {"Nickname", TEXT_WITH(ATTRIBUTE("persona-id", STRING) ATTRIBUTE("domain", STRING))},
    {"Renames", SEQUENCE(MANY("group", "epas:Rename"))},
    {"Rename", ATTRIBUTE("old-name", STRING) ATTRIBUTE("new-name", STRING)},
    {"Names", SEQUENCE(MANY("group", "epas:Name"))},
    {"Name", ATTRIBUTE("name", STRING)},
    {"Statuses", SEQUENCE(MANY("status", "epas:Status"))},
    {"Status", TEXT_WITH(ATTRIBUTE("ret-code", "xs:int") ATTRIBUTE("persona-id", STRING)
                         ATTRIBUTE("domain", STRING) ATTRIBUTE("group", STRING)
                         ATTRIBUTE("watcher", STRING) ATTRIBUTE("name", STRING)
                         ATTRIBUTE("old-name", STRING) ATTRIBUTE("new-name", STRING))},
    {"Rules", SEQUENCE(MANY("rule", "epas:Rule"))},
    {"Rule", SEQUENCE(MANY("watcher", STRING) MANY("acl", STRING) MANY("status", "epas:Status"))
             ATTRIBUTE("name", STRING)},
    {"PhonePreference", SEQUENCE(OPTIONAL("include-phone-presence", STRING))},
    {"Text", TEXT_WITH("")},
    {"Nodes", SEQUENCE(MANY("Node", "epas:Node"))},
    {"Node", SEQUENCE(MANY("Realm", "epas:Realm")) ATTRIBUTE("Name", STRING)
             ATTRIBUTE("isPub", "xs:boolean") ATTRIBUTE("subclusterName", STRING)},
    {"Realm", TEXT_WITH(ATTRIBUTE("isActive", "xs:boolean"))},
    {"Logins", SEQUENCE(OPTIONAL("users", "epas:Users"))},
    {"Users", SEQUENCE(MANY("user", "epas:User"))},
    {"User", SEQUENCE(MANY("info", "epas:Client")) ATTRIBUTE("id", STRING)},
    {"Client", ATTRIBUTE("type", STRING) ATTRIBUTE("version", STRING)},
    {"FederatedDomains", SEQUENCE(MANY("domain", "epas:FederatedDomain"))},
    {"FederatedDomain", ATTRIBUTE("name", STRING) ATTRIBUTE("auth-policy", STRING)},
    {"Profiles", SEQUENCE(MANY("persona", "epas:Profile") MANY("property", "epas:Property"))},
    {"Profile", SEQUENCE(MANY("property", "epas:Property")) ATTRIBUTE("id", STRING)},
    {"Policy", SEQUENCE(OPTIONAL("default-policy", STRING))},
    {0},
};
/* clang-format on */
