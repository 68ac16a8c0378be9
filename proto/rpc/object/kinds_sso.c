/* SPDX-License-Identifier: Apache-2.0 */
#include "proto/rpc/object/kinds_sso.h"

static const struct object_field provider_fields[] = {
    {"protocol", "saml if it has metadata, oidc if it has an issuer.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
    {"metadata", "SAML: the provider's metadata.", .flags = OBJECT_FILE, .max = 200000,
     .section = "SAML"},
    {"metadata_url", "SAML: an https URL from which the metadata is fetched and refreshed.",
     .format = OBJECT_FORMAT_URI, .max = 1024},
    {"entity_id", "The provider's SAML entity ID or OpenID Connect issuer.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .max = 1024, .section = "Status"},
    {"issuer", "OpenID Connect: the issuer's URL.", .flags = OBJECT_DESTINATION,
     .format = OBJECT_FORMAT_URI, .max = 1024, .section = "OpenID Connect"},
    {"client_id", "OpenID Connect: this cluster's client ID.", .max = 1024},
    {"client_secret", "OpenID Connect: the client secret; a public client has none.",
     .flags = OBJECT_SECRET, .max = 1024},
    {"ca_certificate", "The CA of the issuer or metadata URL, in PEM; by default the system's.",
     .flags = OBJECT_FILE, .max = 65536},
    {"scopes", "OpenID Connect: the scopes to ask for.", .fallback = "openid email profile"},
    {"user_attribute",
     "The attribute or claim that names the user; by default uid for SAML, else email.",
     .max = OBJECT_TEXT_MAX, .section = "Users"},
    {"user_field", "Which field of the user it must equal.",
     .choices = "any|user-id|directory-uri|user-principal-name|mail", .fallback = "any"},
    /* No fallbacks: an update would apply them to a provider of an earlier release. */
    {"unverified_email",
     "OpenID Connect: refuse (the default) or trust an email claim that is not verified.",
     .choices = "refuse|trust", .section = "Advanced"},
    {"hosted_domains", "OpenID Connect: accept only these Google Workspace domains (claim hd).",
     .format = OBJECT_FORMAT_DOMAIN, .option = "hosted-domain"},
    {"key_transport", "SAML: rsa-oaep (the default), or any to accept the unsafe rsa-1_5 too.",
     .choices = "rsa-oaep|any"},
    {"last_test", "The result of the last test login.",
     .flags = OBJECT_READ_ONLY | OBJECT_COLUMN, .section = "Status"},
};

const struct object_kind kinds_sso_provider = {
    .id = KINDS_SSO_PROVIDER,
    .noun = "idp",
    .title = "identity provider",
    OBJECT_MESSAGES(kinds_sso_provider, IdentityProvider, identity_provider),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(provider_fields),
};

static const struct object_field sso_fields[] = {
    {"provider", "The identity provider of OAuth logins; empty turns single sign-on off.",
     .refers = KINDS_SSO_PROVIDER, .section = "Provider"},
    {"console", "Whether administrators also log in to the console at the provider.",
     .fallback = "false"},
    {"recovery_login", "Whether an admin with a local password can still use it there.",
     .fallback = "true"},
    {"clock_skew_seconds", "How far the provider's clock may differ.", .max = 300,
     .fallback = "60"},
    {"entity_id", "This cluster's SAML entity ID; by default a URN with the cluster ID.",
     .max = 1024},
    {"base_urls", "Further URLs of port 8443 that browsers use, such as a load balancer's.",
     .format = OBJECT_FORMAT_URI, .option = "base-url"},
    {"console_urls", "Further URLs of the console.", .format = OBJECT_FORMAT_URI,
     .option = "console-url"},
    {"only", "Whether users' own and directory passwords are refused everywhere.",
     .fallback = "false", .section = "Single sign-on only"},
    {"recovery_users", "The users whose passwords still work then.", .option = "recovery-user"},
    {"sip_passwords", "Whether SIP passwords, as of desk phones, still work then.",
     .fallback = "false"},
    {"accept_lockouts", "Turn it on although users lose a way to log in.", .fallback = "false"},
};

const struct object_kind kinds_sso_settings = {
    .id = KINDS_SSO_SETTINGS,
    .noun = "sso",
    .title = "single sign-on configuration",
    OBJECT_SINGLETON_MESSAGES(kinds_sso_settings, SingleSignOn, single_sign_on),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(sso_fields),
};

const struct object_kind kinds_sso_test = {
    .id = KINDS_SSO_TEST,
    .title = "test login",
    OBJECT_TYPE(kinds_sso_test, admin__sso_test),
};

const struct object_kind kinds_sso_key = {
    .id = KINDS_SSO_KEY,
    .title = "SAML key",
    OBJECT_TYPE(kinds_sso_key, admin__saml_key),
};

const struct object_kind kinds_sso_refresh = {
    .id = KINDS_SSO_REFRESH,
    .title = "metadata refresh",
    OBJECT_TYPE(kinds_sso_refresh, admin__saml_refresh),
};

static const struct object_field edge_fields[] = {
    {"enabled", "Whether clients may log in through the edge proxy.", .fallback = "false",
     .section = "Edge proxy"},
    {"host", "The edge proxy's public host name.", .format = OBJECT_FORMAT_HOST},
    {"https_port", "Its port for the web services.", .min = 1, .max = 65535,
     .fallback = "8443"},
    {"xmpp_port", "Its port for XMPP.", .min = 1, .max = 65535, .fallback = "5222"},
    {"proxies", "The addresses or networks from which edge proxies connect.",
     .count_max = KINDS_SSO_NETWORKS_MAX, .option = "proxy", .section = "Proxies"},
    {"load_balancers", "The same for proxies whose clients are inside.",
     .count_max = KINDS_SSO_NETWORKS_MAX, .option = "load-balancer"},
    {"proxy_protocol", "The ports on which proxies must send a PROXY header.",
     .choices = "all|xmpp|none", .fallback = "all"},
    {"forwarded_for", "Whether proxies set X-Forwarded-For where they send no PROXY header.",
     .fallback = "false"},
    {"forwarded", "The same with the header Forwarded (RFC 7239).", .fallback = "false"},
    {"authentication_path", "saml refuses every password from outside.",
     .choices = "ldap|saml|both", .fallback = "ldap", .section = "Login"},
    {"oauth_refresh", "Authorize by OAuth token with refresh.", .fallback = "true"},
    {"oauth_token", "Authorize by OAuth token, without refresh.", .fallback = "false"},
    {"user_credentials", "Authorize by user credentials: passwords on UDS, SOAP and XMPP.",
     .fallback = "false"},
    {"device_passwords", "Accept device passwords on XMPP, also where passwords are refused.",
     .fallback = "false"},
    {"embedded_safari", "Tell iOS clients that they may use embedded Safari.",
     .fallback = "false", .section = "Advanced"},
    {"check_internal_authentication", "Offer OAuth only while a cluster has it enabled.",
     .fallback = "false"},
};

const struct object_kind kinds_sso_edge = {
    .id = KINDS_SSO_EDGE,
    .noun = "edge",
    .title = "remote access configuration",
    OBJECT_SINGLETON_MESSAGES(kinds_sso_edge, RemoteAccess, remote_access),
    .read_role = RPC_ROLE_VIEWER,
    .write_role = RPC_ROLE_ADMIN,
    OBJECT_FIELDS(edge_fields),
};

static const struct object_kind *const sso_kinds[] = {
    &kinds_sso_provider, &kinds_sso_settings, &kinds_sso_test,
    &kinds_sso_key,      &kinds_sso_refresh,  &kinds_sso_edge,
};

const struct object_kind_table kinds_sso_table = OBJECT_KINDS(sso_kinds);
